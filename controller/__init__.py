"""A Kubernetes operator for lldap, a light LDAP server, and the operator's command line.

People apply LldapUser, LldapGroup, LldapMembership and LldapAttributeSchema objects, and the
operator makes lldap match them. Two terms are used throughout:

- An *entry* is an account or a group in lldap. An *object* is always a Kubernetes object.
- The *mirror* is the operator's in-memory copy of lldap. lldap has no watch API, so the operator
  polls lldap to keep the mirror current.

For example, a person applies the LldapUser alice. An informer sees the new object, and an event
handler in `watching` enqueues its key. A worker gives the key to `dispatch`, which finds the object
and runs `harness`, the lifecycle that all kinds share. The harness adds the finalizer and calls the
user reconciler in `reconcilers`. That reconciler finds no account alice in the mirror, and creates
the account in lldap. The harness then writes the Ready condition.

Read `operator.py` first, which connects these parts. `manager.py` runs them in threads.
`ProcessBuilder` in `commands/run.py` builds the whole process from the configuration.
docs/architecture.md lists all packages.
"""

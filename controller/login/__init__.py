"""Decides when an account's password is set, and when the account is locked out.

lldap does not report whether an account has a password, and the operator must not accidentally
overwrite a password that a person chose. So the operator keeps track of what it has done. This
package does no I/O. `controller.reconcilers.login` carries out its decisions.

- The *password record* is the lldap attribute `kubernetes-password-state`. Its *stage* says what
  the operator last did to the password, or is about to do.
- The *password date* is the time of the last password change. lldap reports it from 0.6.3 on.
- A *lock-out* replaces the password and the e-mail address of a disabled account.

For example, the LldapUser alice has the policy GenerateOnce. Her account is created with the stage
DUE, so `decide_by_policy` returns SetFirst. The reconciler writes the stage SETTING, sets the
generated password, verifies it and writes FIRST. Later alice chooses her own password. The password
date no longer matches the record, so `LoginFacts.stage` is OWN. The decision is now CheckGenerated,
which finds that the generated password has stopped working and deletes its Secret.

Read `record.py` first, and then `decision.py` for passwords or `lock.py` for lock-outs.
"""

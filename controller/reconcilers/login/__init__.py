"""Sets passwords, writes generated Secrets and locks accounts out.

`controller.login` decides what an account needs, and this package makes the calls to lldap and the
API server. The operator can crash between any two calls, so it stores its progress in the *password
record*, the lldap attribute `kubernetes-password-state`. A *first password* is set once under the
policy InitialOnly or GenerateOnce, and the person may then change it. A *lock-out* replaces the
password and the e-mail address of a disabled account, and revokes its tokens.

For example, the LldapUser alice is created with the policy GenerateOnce. The user reconciler calls
`Logins.apply_password`. `LoginObserver` gathers the facts, and the decision is SetFirst.
`FirstPasswords` has `GeneratedSecrets` write a new password into a Secret. It then records the
stage SETTING, has `SecretPasswords` set and verify the password, and records FIRST. After a crash
in between, the next reconcile finds SETTING and first checks whether the Secret's password already
works.

Read `logins.py` first. It dispatches each action to the module that carries it out.
"""

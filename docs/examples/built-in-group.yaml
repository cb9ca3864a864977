# Permissions in lldap come from its built-in groups: lldap_admin, lldap_password_manager and
# lldap_strict_readonly. The operator keeps an LldapGroup for each in its own namespace:
#
#   kubectl --namespace lldap-operator get lldapgroups
#
# This role account of the help desk may set other people's passwords. It is in the operator's
# namespace, where a user can join a built-in group without further steps.
#
# People and applications belong in other namespaces. They can join a built-in group once its
# LldapGroup lists their namespace in spec.allowedNamespaces: see docs/guides/admins.md.
apiVersion: lldap-operator.lukidoescode.com/v1alpha1
kind: LldapUser
metadata:
  name: helpdesk
  namespace: lldap-operator
spec:
  username: helpdesk
  email: helpdesk@example.org
  displayName: Help desk
  groups: [lldap_password_manager]
  passwordPolicy: GenerateOnce
  passwordSecretRef:
    name: helpdesk-password
    key: password

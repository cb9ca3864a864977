# Rights in lldap come from its built-in groups: lldap_admin, lldap_password_manager and
# lldap_strict_readonly. Only objects in one namespace can give them, by default the operator's own:
#
#   kubectl --namespace lldap-operator get lldapgroups
#
# Here the help desk may set other people's passwords.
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

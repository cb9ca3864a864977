# An account that may set other people's passwords. Needs built-in-group.yaml, so read that file
# first. Then run this in the checkout:
#
#   kubectl apply --server-side -f docs/examples/built-in-group.yaml -f docs/examples/help-desk.yaml
#   kubectl -n default wait --for=condition=GroupsReady lldapuser/helpdesk
apiVersion: lldap-operator.lukidoescode.com/v1alpha1
kind: LldapUser
metadata:
  name: helpdesk
  namespace: default
spec:
  username: helpdesk
  email: helpdesk@example.org
  displayName: Help desk
  groups: [lldap_password_manager]
  # The operator sets no password, so the account cannot log in until you set one in lldap's web UI.
  passwordPolicy: Ignore

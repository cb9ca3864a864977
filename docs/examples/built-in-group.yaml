# One of lldap's built-in groups. help-desk.yaml adds a member. Run this in the checkout:
#
#   kubectl apply --server-side -f docs/examples/built-in-group.yaml
#
# Permissions in lldap come from its built-in groups: lldap_admin, lldap_password_manager and
# lldap_strict_readonly. The operator keeps an LldapGroup for each, by default in its own namespace.
# With the setup for one admin, write people in place of the namespace lldap-operator below.
#
# A user can join a built-in group once that LldapGroup allows the user's namespace: see
# docs/guides/admins.md.
apiVersion: lldap-operator.lukidoescode.com/v1alpha1
kind: LldapGroup
metadata:
  name: default--lldap-password-manager
  namespace: lldap-operator
spec:
  displayName: lldap_password_manager
  # Whoever may write LldapUsers in these namespaces can set the password of everybody who is not
  # an admin. Replace default, here and in help-desk.yaml, with a namespace that you trust. Keep the
  # namespaces that the list in your cluster has already, or their accounts leave the group.
  allowedNamespaces: [default]

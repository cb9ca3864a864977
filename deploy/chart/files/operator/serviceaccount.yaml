apiVersion: v1
kind: ServiceAccount
metadata:
  name: lldap-operator
  namespace: lldap-operator
# The operator's Deployment overrides this, so other Pods do not get the token by default.
automountServiceAccountToken: false

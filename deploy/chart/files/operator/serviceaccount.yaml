apiVersion: v1
kind: ServiceAccount
metadata:
  name: lldap-operator
  namespace: lldap-operator
automountServiceAccountToken: false # the Deployment asks for it

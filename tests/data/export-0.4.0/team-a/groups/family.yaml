---
apiVersion: lldap-operator.lukidoescode.com/v1alpha1
kind: LldapGroup
metadata:
  name: family
  namespace: team-a
spec:
  displayName: family

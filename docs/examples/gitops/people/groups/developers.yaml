apiVersion: lldap-operator.lukidoescode.com/v1alpha1
kind: LldapGroup
metadata:
  name: developers
  namespace: people
spec:
  displayName: developers
  deletionPolicy: Retain # the group stays in lldap if this file is removed

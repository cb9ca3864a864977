---
apiVersion: lldap-operator.lukidoescode.com/v1alpha1
kind: LldapAttributeSchema
metadata:
  name: user-sshkey
  namespace: team-a
spec:
  attributeName: sshkey
  attributeType: String
  target: User
  isList: true
  isVisible: true
  isEditable: true

---
apiVersion: lldap-operator.lukidoescode.com/v1alpha1
kind: LldapAttributeSchema
metadata:
  name: user-uidnumber
  namespace: team-a
spec:
  attributeName: uidnumber
  attributeType: Integer
  target: User
  isList: false
  isVisible: false
  isEditable: false

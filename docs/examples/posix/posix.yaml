# The attributes that Linux and NAS systems need: see docs/guides/posix.md.
apiVersion: lldap-operator.lukidoescode.com/v1alpha1
kind: LldapAttributeSchema
metadata:
  name: user-uidnumber
  namespace: people
spec:
  attributeName: uidnumber
  attributeType: Integer
  target: User
---
apiVersion: lldap-operator.lukidoescode.com/v1alpha1
kind: LldapAttributeSchema
metadata:
  name: user-gidnumber
  namespace: people
spec:
  attributeName: gidnumber
  attributeType: Integer
  target: User
---
apiVersion: lldap-operator.lukidoescode.com/v1alpha1
kind: LldapAttributeSchema
metadata:
  name: user-homedirectory
  namespace: people
spec:
  attributeName: homedirectory
  attributeType: String
  target: User
---
apiVersion: lldap-operator.lukidoescode.com/v1alpha1
kind: LldapAttributeSchema
metadata:
  name: user-loginshell
  namespace: people
spec:
  attributeName: loginshell
  attributeType: String
  target: User
---
apiVersion: lldap-operator.lukidoescode.com/v1alpha1
kind: LldapAttributeSchema
metadata:
  name: user-sshpublickey
  namespace: people
spec:
  attributeName: sshpublickey
  attributeType: String
  target: User
  isList: true
---
apiVersion: lldap-operator.lukidoescode.com/v1alpha1
kind: LldapAttributeSchema
metadata:
  name: group-gidnumber
  namespace: people
spec:
  attributeName: gidnumber
  attributeType: Integer
  target: Group

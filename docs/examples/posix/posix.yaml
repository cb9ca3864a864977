# An account that Linux and NAS systems know: see docs/guides/posix.md.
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
---
apiVersion: lldap-operator.lukidoescode.com/v1alpha1
kind: LldapUser
metadata:
  name: mia
  namespace: people
spec:
  username: mia
  email: mia@example.org
  displayName: Mia Example
  passwordPolicy: Ignore # she logs in with her SSH key
  attributes:
    - name: uidnumber
      value: ["5001"]
    - name: gidnumber # her primary group
      value: ["5000"]
    - name: homedirectory
      value: [/home/mia]
    - name: loginshell
      value: [/bin/bash]
    - name: sshpublickey # one entry for each key, as in authorized_keys
      value: ["ssh-ed25519 HER-PUBLIC-KEY mia@laptop"]
---
apiVersion: lldap-operator.lukidoescode.com/v1alpha1
kind: LldapMembership
metadata:
  name: mia-family
  namespace: people
spec:
  userName: mia
  groupName: family

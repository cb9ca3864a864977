---
apiVersion: lldap-operator.lukidoescode.com/v1alpha1
kind: LldapUser
metadata:
  name: ben
  namespace: team-a
spec:
  username: ben
  email: ben@example.org
  displayName: Ben
  lastName: Example
  attributes:
    - name: sshkey
      value:
        - old
    - name: uidnumber
      value:
        - "5001"
  passwordPolicy: Ignore
  groups:
    - family

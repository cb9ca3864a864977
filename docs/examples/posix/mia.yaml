# An account that Linux and NAS systems know. Needs posix.yaml: see docs/guides/posix.md.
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

apiVersion: lldap-operator.lukidoescode.com/v1alpha1
kind: LldapUser
metadata:
  name: svc-authelia
  namespace: auth
spec:
  username: svc-authelia
  email: svc-authelia@example.org
  passwordPolicy: Generate
  deletionPolicy: Retain # all logins to the application depend on it
  secretTemplate:
    annotations:
      reloader.stakater.com/match: "true"
  groups:
    - lldap_password_manager

# External Secrets makes a new password every 24 hours, and the operator sets it in lldap.
# The application that logs in mounts the same Secret.
apiVersion: generators.external-secrets.io/v1alpha1
kind: Password
metadata:
  name: grafana-lldap-login
  namespace: default
spec:
  length: 32
  symbols: 0
  noUpper: false
  allowRepeat: true
---
apiVersion: external-secrets.io/v1
kind: ExternalSecret
metadata:
  name: grafana-lldap-login
  namespace: default
spec:
  refreshInterval: 24h
  target:
    name: grafana-lldap-login
    template:
      data:
        username: grafana
        password: "{{ .password }}"
  dataFrom:
    - sourceRef:
        generatorRef:
          apiVersion: generators.external-secrets.io/v1alpha1
          kind: Password
          name: grafana-lldap-login
---
apiVersion: lldap-operator.lukidoescode.com/v1alpha1
kind: LldapUser
metadata:
  name: grafana
  namespace: default
  labels:
    app.kubernetes.io/name: grafana
spec:
  username: grafana
  email: grafana@example.org
  displayName: Grafana
  passwordPolicy: Manage
  passwordSecretRef:
    name: grafana-lldap-login
    key: password

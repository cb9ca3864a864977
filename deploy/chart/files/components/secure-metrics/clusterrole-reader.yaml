apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: lldap-operator-metrics-reader
  labels:
    app.kubernetes.io/part-of: lldap-operator
rules:
  - nonResourceURLs: [/metrics]
    verbs: [get]

apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: lldap-operator
  namespace: lldap-operator
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: lldap-operator
  endpoints:
    - port: metrics
      path: /metrics

apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: lldap-operator
  namespace: lldap-operator
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: lldap-operator
  podMetricsEndpoints:
    - port: metrics
      path: /metrics

apiVersion: v1
kind: Service
metadata:
  name: lldap-operator-metrics
  namespace: lldap-operator
  labels:
    app.kubernetes.io/name: lldap-operator
spec:
  clusterIP: None
  # Also scrape replicas that are not ready, because their metrics help to find the cause.
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: lldap-operator
  ports:
    - name: metrics
      port: 8080
      targetPort: metrics

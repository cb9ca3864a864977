apiVersion: v1
kind: Service
metadata:
  name: lldap-operator-metrics
  namespace: lldap-operator
  labels:
    app.kubernetes.io/name: lldap-operator
spec:
  clusterIP: None
  publishNotReadyAddresses: true # a replica that is not ready is the one to look at
  selector:
    app.kubernetes.io/name: lldap-operator
  ports:
    - name: metrics
      port: 8080
      targetPort: metrics

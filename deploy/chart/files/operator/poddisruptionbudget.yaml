apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: lldap-operator
  namespace: lldap-operator
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      app.kubernetes.io/name: lldap-operator

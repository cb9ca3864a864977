# Puts the dashboard into a ConfigMap for Grafana's sidecar. You can also import dashboard.json by
# hand.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
labels:
  - pairs:
      app.kubernetes.io/part-of: lldap-operator
configMapGenerator:
  - name: lldap-operator-dashboard
    namespace: lldap-operator
    files:
      - lldap-operator.json=dashboard.json
    options:
      disableNameSuffixHash: true
      annotations:
        # Otherwise Flux's postBuild would try to substitute the dashboard's variables, and fail.
        kustomize.toolkit.fluxcd.io/substitute: disabled
      labels:
        grafana_dashboard: "1"

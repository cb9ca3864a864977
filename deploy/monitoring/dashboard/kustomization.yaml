# A Grafana dashboard in a ConfigMap, as Grafana's sidecar takes it up; dashboard.json can also be
# imported by hand.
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
        # Flux would take the dashboard's own variables for those of postBuild, and fail.
        kustomize.toolkit.fluxcd.io/substitute: disabled
      labels:
        grafana_dashboard: "1"

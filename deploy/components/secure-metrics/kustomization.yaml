# Serves /metrics over TLS, and only to clients with the RBAC permission to `get` that path. The
# certificate is in the Secret lldap-operator-metrics (keys tls.crt, tls.key), which cert-manager
# can create. A renewed certificate needs no restart. Put this into an overlay of ../../operator:
#   components: [../deploy/components/secure-metrics]
# Then bind the ClusterRole lldap-operator-metrics-reader to the service account of Prometheus.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - clusterrole.yaml
  - clusterrolebinding.yaml
  - clusterrole-reader.yaml
patches:
  - path: deployment.yaml
configMapGenerator:
  - name: lldap-operator-config
    namespace: lldap-operator
    behavior: merge
    literals:
      - METRICS_AUTH=true
      - METRICS_TLS_CERT_FILE=/etc/lldap-operator-metrics/tls.crt
      - METRICS_TLS_KEY_FILE=/etc/lldap-operator-metrics/tls.key

apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: lldap-operator
  namespace: lldap-operator
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: lldap-operator
  # Egress is not restricted, because the API server and lldap can have any address and port.
  policyTypes: [Ingress]
  ingress:
    # Allow probes from any source, because they come from the node, which no selector can match.
    - ports:
        - port: health
    # Allow Prometheus to scrape from any namespace.
    - from:
        - namespaceSelector: {}
          podSelector:
            matchLabels:
              app.kubernetes.io/name: prometheus
      ports:
        - port: metrics

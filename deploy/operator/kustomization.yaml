# The operator for all namespaces. Set LLDAP_URL and the rest in an overlay:
#   configMapGenerator:
#     - name: lldap-operator-config
#       namespace: lldap-operator
#       behavior: merge
#       literals: [LLDAP_URL=https://lldap.example.org]
# The Secret lldap-operator (keys password, hash-key) is made by hand: see docs/start.md.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
labels:
  - pairs:
      app.kubernetes.io/part-of: lldap-operator
resources:
  - namespace.yaml
  - serviceaccount.yaml
  - clusterrole.yaml
  - clusterrolebinding.yaml
  - clusterrole-reads.yaml
  - clusterrolebinding-reads.yaml
  - role.yaml
  - rolebinding.yaml
  - deployment.yaml
  - poddisruptionbudget.yaml
  - networkpolicy.yaml
# Its name is no other object's: kustomize would write its hash into resourceNames of the Roles too.
configMapGenerator:
  - name: lldap-operator-config
    namespace: lldap-operator
    envs:
      - config.env

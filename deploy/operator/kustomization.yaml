# The operator for all namespaces. Set LLDAP_URL and the rest in an overlay:
#   configMapGenerator:
#     - name: lldap-operator-config
#       namespace: lldap-operator
#       behavior: merge
#       literals: [LLDAP_URL=https://lldap.example.org]
# The Secret lldap-operator (keys password, hash-key) is made by hand: see docs/run/install.md.
# The values of your own ConfigMap lldap-operator-settings, if it exists, win over these.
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
  - settings-name.yaml
configurations:
  - kustomizeconfig.yaml
# The ConfigMap's name must differ from the names of all other objects. Otherwise Kustomize would
# also append the ConfigMap's hash to that name in the resourceNames of the Roles.
configMapGenerator:
  - name: lldap-operator-config
    namespace: lldap-operator
    envs:
      - config.env

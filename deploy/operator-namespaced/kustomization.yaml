# Installs the operator with permission to read Secrets and objects only in selected namespaces. It
# watches its own namespace. To add another, list it in WATCH_NAMESPACES and run:
#   kubectl apply -n team-a -k deploy/watched-namespace
# An overlay with another `namespace` must set WATCH_NAMESPACES too.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../operator
  - rolebinding.yaml
# Keep the ClusterRoleBinding, but without subjects. If it were left out, the binding from an
# earlier cluster-wide install would remain and give access to all namespaces.
patches:
  - target:
      kind: ClusterRoleBinding
      name: lldap-operator
    patch: |
      - op: replace
        path: /subjects
        value: []
configMapGenerator:
  - name: lldap-operator-config
    namespace: lldap-operator
    behavior: merge
    literals:
      - WATCH_NAMESPACES=lldap-operator

# The operator for some namespaces: no right to read Secrets or objects of any other. It looks at
# its own namespace; each further one is named in WATCH_NAMESPACES and gets ../watched-namespace:
#   kubectl apply -n team-a -k deploy/watched-namespace
# An overlay with another `namespace` must set WATCH_NAMESPACES too.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../operator
  - rolebinding.yaml
# The binding stays, with nobody in it: one that an earlier install made would grant everything.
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

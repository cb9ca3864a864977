# For LldapUsers with passwordPolicy Generate: the operator may write Secrets, wherever it may read
# them. The policy beside this file keeps it to the Secrets that it made. Put this into an
# overlay of ../../operator, and say where programs reach lldap:
#   components: [../deploy/components/generated-passwords]
#   configMapGenerator: … literals: [LLDAP_LDAP_URL=ldap://…, LLDAP_BASE_DN=dc=…]
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - policy.yaml
patches:
  - target:
      kind: ClusterRole
      name: lldap-operator
    path: right.yaml

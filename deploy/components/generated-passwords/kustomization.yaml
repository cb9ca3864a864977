# Lets the operator write Secrets in the namespaces that it watches, which the password policies
# Generate and GenerateOnce need. policy.yaml limits that permission to generated Secrets. Put this
# into an overlay of ../../operator, with the address at which applications reach lldap:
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

# Only for earlier releases: see ../README.md.
# ../one-admin, and an lldap with PostgreSQL to try it with.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../one-admin
  - ../lldap
configMapGenerator:
  - name: lldap-operator-config
    namespace: lldap-operator
    behavior: merge
    literals:
      - LLDAP_LDAP_URL=ldap://lldap.lldap.svc:3890
      - LLDAP_BASE_DN=dc=example,dc=org

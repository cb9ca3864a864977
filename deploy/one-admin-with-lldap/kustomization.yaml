# Kept for installations from earlier releases. See ../README.md.
# Installs ../one-admin together with a sample lldap and PostgreSQL.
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

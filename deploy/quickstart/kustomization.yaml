# Kept for installations from earlier releases. See ../README.md.
# Installs ../all-in-one with generated passwords switched on.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../all-in-one
components:
  - ../components/generated-passwords
configMapGenerator:
  - name: lldap-operator-config
    namespace: lldap-operator
    behavior: merge
    literals:
      - LLDAP_LDAP_URL=ldap://lldap.lldap.svc:3890
      - LLDAP_BASE_DN=dc=example,dc=org

# Only for earlier releases: see ../README.md.
# The operator, the policies, the roles, and an lldap with PostgreSQL.
# The CRDs are apart (../crds); the two Secrets are made by hand. ../quickstart builds on this.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../policies
  - ../user-roles
  - ../operator
  - ../lldap

# Kept for installations from earlier releases. See ../README.md.
# Installs the operator, the admission policies, the user roles, and an lldap with PostgreSQL. Apply
# ../crds and create the Secrets lldap and lldap-operator yourself.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../policies
  - ../user-roles
  - ../operator
  - ../lldap

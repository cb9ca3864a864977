# Extends the Kubernetes roles admin, edit and view to the operator's kinds, without permission to
# write the status. Anyone who may write LldapMemberships in the namespace of the built-in groups
# (by default the operator's) can create lldap admins, so grant edit there only to your admins.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
labels:
  - pairs:
      app.kubernetes.io/part-of: lldap-operator
resources:
  - lldapattributeschema.yaml
  - lldapgroup.yaml
  - lldapmembership.yaml
  - lldapuser.yaml

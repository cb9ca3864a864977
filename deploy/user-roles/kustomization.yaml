# ClusterRoles for people. The viewer roles extend the Kubernetes roles admin, edit and view. To let
# a team write, bind the editor roles in its namespace: see docs/guides/tenants.md. Anyone who may
# write LldapMemberships in the namespace of the built-in groups (by default the operator's) can
# create lldap admins, so bind an editor role there only to your admins.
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

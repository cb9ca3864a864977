# The folder accounts/ of docs/start.md, with an optional kustomization. It sets no `namespace`,
# which would move Authelia's account and its Secret out of `auth`.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
labels:
  - pairs: {app: people} # for kubectl lldap plan --prune --selector app=people
components:
  - secret-names # for secretGenerator and namePrefix
resources:
  - auth/users/svc-authelia.yaml
  - people/namespace.yaml
  - people/groups/default--lldap-password-manager.yaml
  - people/groups/developers.yaml
  - people/users/alice.yaml
  - people/users/bob.yaml

# A folder for Git, with one file for each person and each group. Run the operator with
#   LLDAP_DELETION_DELAY_SECONDS=120
#   LLDAP_RECYCLE_BIN_SECONDS=7d
# as the samples in deploy/gitops do. Otherwise, removing a file deletes the account at once.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: people
labels:
  - pairs: {app: people} # for kubectl lldap plan --prune --selector app=people
components:
  - secret-names # for secretGenerator and namePrefix
resources:
  - namespace.yaml
  - people/alice.yaml
  - people/bob.yaml
  - groups/developers.yaml

# For one admin whose people go on using lldap's web UI: see docs/start.md. Set the image,
# the cluster's id and lldap's addresses in an overlay, as docs/run/install-options.md shows.
# The chart's value `setup: one-admin` is the same for Helm.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../../one-admin
configMapGenerator:
  - name: lldap-operator-config
    namespace: lldap-operator
    behavior: merge
    literals:
      # An account that was deleted in the web UI stays deleted, unless its passwordPolicy is Manage
      # or Generate.
      - LLDAP_RECREATE_DELETED_ACCOUNTS=false
      # Wait for a confirmation if three users or three groups are deleted within the deletion
      # delay, or if the last admin is deleted.
      - LLDAP_MASS_DELETION_THRESHOLD=3

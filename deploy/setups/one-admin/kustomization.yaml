# For one admin whose people go on using lldap's web UI: see docs/start.md. Set the image,
# the cluster's id and lldap's addresses in an overlay, as docs/run/install-options.md shows.
# The chart's value `setup: one-admin` is the same for Helm.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../../policies
  - ../../user-roles
  - ../../operator
components:
  - ../../components/generated-passwords
replicas:
  - name: lldap-operator
    count: 1
configMapGenerator:
  - name: lldap-operator-config
    namespace: lldap-operator
    behavior: merge
    literals:
      # Objects in this namespace may manage every account and group, and can make admins.
      - LLDAP_VIRTUAL_GROUP_NAMESPACE=people
      # Objects take over the accounts and groups that were made in lldap's web UI.
      - LLDAP_ADOPTION=IfUnprivileged
      # Memberships may name people and groups that were made in lldap's web UI.
      - LLDAP_ALLOW_UNMANAGED_REFERENCES=true
      # A deleted account works for five more minutes, and can be restored for a week.
      - LLDAP_DELETION_DELAY_SECONDS=5m
      - LLDAP_RECYCLE_BIN_SECONDS=7d
      # Wait for a confirmation if three users or three groups are deleted within the deletion
      # delay, or if the last admin is deleted.
      - LLDAP_MASS_DELETION_THRESHOLD=3
# The permission to create the objects of the built-in groups moves to the ClusterRole, because a
# Role in `people` would be deleted with that namespace.
patches:
  - target:
      kind: Role
      name: lldap-operator
    patch: |
      - {op: test, path: /rules/2/resources, value: [lldapgroups]}
      - {op: remove, path: /rules/2}
  - target:
      kind: ClusterRole
      name: lldap-operator
    patch: |
      - op: add
        path: /rules/-
        value:
          apiGroups: [lldap-operator.lukidoescode.com]
          resources: [lldapgroups]
          verbs: [create]

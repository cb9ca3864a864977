# The chart's defaults with `setup: one-admin`. For Kustomize, use deploy/setups/one-admin.
lldap:
  existingSecret: lldap-operator

# Objects in this namespace may manage every account and group, and can make admins.
virtualGroupNamespace: people

generatedPasswords:
  enabled: true

settings:
  # Objects take over the accounts and groups that were made in lldap's web UI.
  LLDAP_ADOPTION: IfUnprivileged
  # Memberships may name people and groups that were made in lldap's web UI.
  LLDAP_ALLOW_UNMANAGED_REFERENCES: "true"
  # A deleted account works for five more minutes, and can be restored for a week.
  LLDAP_DELETION_DELAY_SECONDS: 5m
  LLDAP_RECYCLE_BIN_SECONDS: 7d
  # Wait for a confirmation if three users or three groups are deleted within the deletion delay, or
  # if the last admin is deleted.
  LLDAP_MASS_DELETION_THRESHOLD: "3"

replicaCount: 1

# Prefer the value `setup: one-admin`, which also sets LLDAP_MASS_DELETION_THRESHOLD and
# LLDAP_RECREATE_DELETED_ACCOUNTS. If you use this file, pass it to Helm before your own values. For
# Kustomize, use deploy/one-admin.
lldap:
  existingSecret: lldap-operator

# Objects in this namespace may manage every account and group, and can make admins.
virtualGroupNamespace: people

generatedPasswords:
  enabled: true

settings:
  # Memberships may name people and groups that were made in lldap's web UI.
  LLDAP_ALLOW_UNMANAGED_REFERENCES: "true"
  # A deleted account works for five more minutes, and can be restored for a week.
  LLDAP_DELETION_DELAY_SECONDS: 5m
  LLDAP_RECYCLE_BIN_SECONDS: 7d

replicaCount: 1

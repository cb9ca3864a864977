apiVersion: external-secrets.io/v1
kind: ExternalSecret
metadata:
  name: wiki
  namespace: team-a
spec:
  secretStoreRef: {kind: ClusterSecretStore, name: vault}
  target: {name: wiki-ldap}
  dataFrom: [{extract: {key: wiki}}]

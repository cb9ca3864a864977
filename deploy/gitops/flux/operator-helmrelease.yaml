# Installs the operator from the chart. Use either this file or operator-kustomization.yaml.
# Create the namespace and the Secret lldap-operator first: see docs/guides/gitops.md.
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: lldap-operator
  namespace: flux-system
spec:
  releaseName: lldap-operator
  targetNamespace: lldap-operator
  storageNamespace: lldap-operator
  interval: 10m
  chart:
    spec:
      chart: ./deploy/chart
      sourceRef:
        kind: GitRepository
        name: people
  install:
    remediation:
      retries: 3
  values:
    image:
      repository: registry.example.org/lldap-operator
    lldap:
      url: https://lldap.example.org
      username: kubernetes
      existingSecret: lldap-operator
    generatedPasswords:
      enabled: true
    settings:
      LLDAP_DELETION_DELAY_SECONDS: 300
      LLDAP_RECYCLE_BIN_SECONDS: 7d

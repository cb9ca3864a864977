# Installs the operator from the chart. Use either this file or operator-kustomization.yaml.
# Create the namespaces and the Secret first: see docs/guides/gitops.md.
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
    # Replace these values with your values.yaml from docs/start.md.
    setup: one-admin
    # If the operator runs already, keep its cluster id. See docs/run/upgrade.md.
    clusterId: home
    image:
      repository: registry.example.org/lldap-operator
    lldap:
      url: http://lldap.lldap.svc:17170
      username: kubernetes
    generatedPasswords:
      ldapUrl: ldap://lldap.lldap.svc:3890
      baseDn: dc=example,dc=org

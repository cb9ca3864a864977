# Installs the operator from the raw manifests. Use either this file or operator-helmrelease.yaml.
# The folder lldap-operator/ is your overlay: see docs/guides/gitops.md.
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata:
  name: lldap-operator
  namespace: flux-system
spec:
  sourceRef:
    kind: GitRepository
    name: people
  path: ./lldap-operator
  prune: true
  interval: 10m
  retryInterval: 1m
  wait: true
  timeout: 2m

apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata:
  name: wiki
  namespace: flux-system
spec:
  interval: 10m
  path: ./apps/wiki/app
  prune: true
  targetNamespace: team-a
  sourceRef: {kind: GitRepository, name: home}
  postBuild:
    substituteFrom: [{kind: Secret, name: settings}]

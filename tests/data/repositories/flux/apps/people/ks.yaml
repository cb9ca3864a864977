apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata:
  name: people
  namespace: flux-system
spec:
  interval: 10m
  path: ./apps/people/app
  prune: true
  targetNamespace: team-a
  sourceRef: {kind: GitRepository, name: home}
  postBuild:
    substituteFrom: [{kind: Secret, name: settings}]

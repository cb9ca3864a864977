apiVersion: v1
kind: Namespace
metadata:
  name: people
  # Deleting the namespace would delete every object in it, and the generated passwords.
  annotations:
    argocd.argoproj.io/sync-options: Delete=false,Prune=false
    kustomize.toolkit.fluxcd.io/prune: disabled

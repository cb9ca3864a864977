apiVersion: lldap-operator.lukidoescode.com/v1alpha1
kind: LldapGroup
metadata:
  name: default--lldap-password-manager
  namespace: people
  annotations:
    argocd.argoproj.io/sync-options: Delete=false,Prune=false
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  displayName: lldap_password_manager
  allowedNamespaces: [auth] # all applications share this list

# Installs the operator from the chart in your repository's copy of deploy/.
# Create the namespace and the Secret lldap-operator first: see docs/guides/gitops.md.
apiVersion: argoproj.io/v1alpha1
kind: Application
metadata:
  name: lldap-operator
  namespace: argocd
spec:
  project: default
  source:
    repoURL: https://git.example.org/cluster.git
    targetRevision: main
    path: deploy/chart
    helm:
      valuesObject:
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
  destination:
    server: https://kubernetes.default.svc
    namespace: lldap-operator
  syncPolicy:
    automated:
      prune: true
      selfHeal: true
    syncOptions:
      - ServerSideApply=true

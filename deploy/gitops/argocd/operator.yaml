# Installs the operator from the chart in your repository's copy of deploy/.
# Create the namespaces and the Secret first: see docs/guides/gitops.md.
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
  destination:
    server: https://kubernetes.default.svc
    namespace: lldap-operator
  syncPolicy:
    automated:
      prune: true
      selfHeal: true
    syncOptions:
      - ServerSideApply=true

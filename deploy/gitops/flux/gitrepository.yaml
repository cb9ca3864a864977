# Your repository, with a copy of deploy/ and the folder accounts/. The other samples refer to it.
apiVersion: source.toolkit.fluxcd.io/v1
kind: GitRepository
metadata:
  name: people
  namespace: flux-system
spec:
  url: https://git.example.org/cluster.git
  ref:
    branch: main
  interval: 1m

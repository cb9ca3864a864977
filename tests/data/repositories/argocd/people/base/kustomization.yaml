apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
labels:
  - pairs: {app: people}
resources:
  - groups.yaml
  - alice.yaml
  - bob.yaml

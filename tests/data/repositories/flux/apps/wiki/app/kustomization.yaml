apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [bind.yaml, password.yaml, deployment.yaml]
patches:
  - target: {kind: Deployment}
    patch: '[{"op": "replace", "path": "/spec/replicas", "value": 2}]'

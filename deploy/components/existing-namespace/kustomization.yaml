# Installs the operator into a namespace that it shares with other workloads. The manifests then do
# not create, label or delete the namespace. Put this into an overlay of ../../operator:
#   namespace: security
#   components: [../deploy/components/existing-namespace]
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - target:
      kind: Namespace
      labelSelector: app.kubernetes.io/part-of=lldap-operator
    patch: |
      $patch: delete
      apiVersion: v1
      kind: Namespace
      metadata:
        name: lldap-operator

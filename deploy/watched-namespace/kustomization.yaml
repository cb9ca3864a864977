# Gives the operator from ../operator-namespaced access to the namespace that you pass with -n. Also
# add that namespace to WATCH_NAMESPACES. Before you remove the access, see docs/run/uninstall.md.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
labels:
  - pairs:
      app.kubernetes.io/part-of: lldap-operator
resources:
  - rolebinding.yaml

# Installs scraping, alerts and the dashboard. Needs the CRDs of the Prometheus operator.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
labels:
  - pairs:
      # Set this to the name of your Helm release of kube-prometheus-stack, which selects monitors
      # and rules by this label.
      release: kube-prometheus-stack
resources:
  - podmonitor
  - rules
  - dashboard

# one-admin: the defaults of setups/one-admin.yaml, for an lldap whose people go on using its web UI.
# Your own values win over them. Empty: the defaults for a cluster with several teams.
setup: ""

# This cluster's name in lldap, by which a rebuilt cluster gets its accounts back. No other running
# cluster with the same lldap may have it. Empty: the uid of the namespace kube-system. If the
# operator runs already, use the id that `kubectl lldap doctor` prints.
clusterId: ""

lldap:
  # Required: the address of lldap's web page, such as http://lldap.lldap.svc:17170.
  url: ""
  # The operator's account in lldap, a member of lldap_admin.
  username: admin
  # Required: a Secret in the release's namespace, with that account's password and a key of at
  # least 32 random bytes. With setup: one-admin it is lldap-operator.
  existingSecret: ""
  secretKeys:
    password: password
    hashKey: hash-key
  # The certificates of a private CA, from a ConfigMap or from a Secret.
  ca:
    configMap: ""
    secret: ""
    key: ca.crt

image:
  repository: lldap-operator
  # Empty: the chart's appVersion.
  tag: ""
  digest: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

# Each operator of a cluster needs its own. Objects choose it by the instance label.
instance: default
# Empty: all. Otherwise the operator has permissions only there and in virtualGroupNamespace.
# The namespaces must exist.
watchNamespaces: []
# Where the objects of lldap's built-in groups live. Empty: the release's namespace.
virtualGroupNamespace: ""

# For Generate and GenerateOnce: the permission to write Secrets, and the policy that limits it.
generatedPasswords:
  # Unset: false, or true with setup: one-admin.
  enabled: null
  # For those Secrets, such as ldap://lldap.lldap.svc:3890 and dc=example,dc=org.
  ldapUrl: ""
  baseDn: ""

# All other variables of the operator, such as LLDAP_ADOPTION or LLDAP_DELETION_DELAY_SECONDS.
settings:
  LOG_LEVEL: info

# A cluster has these three once: switch them off in every release but one.
crds:
  enabled: true
policies:
  enabled: true
userRoles:
  enabled: true

monitoring:
  # What your Prometheus selects by, such as release: kube-prometheus-stack.
  labels: {}
  # One of the two.
  podMonitor: false
  serviceMonitor: false
  # More fields of the monitor's endpoint, such as interval, tlsConfig and authorization.
  endpoint: {}
  # Alerts and dashboard cover all instances: switch them on in one release.
  rules: false
  dashboard: false
  # Where your copy of the repository can be browsed. It makes each alert's runbook a link.
  runbookBaseUrl: ""
  # A Secret with tls.crt and tls.key. /metrics is then served over TLS, and only to accounts that
  # are bound to the ClusterRole NAME-metrics-reader.
  tlsSecret: ""

networkPolicy:
  enabled: true
  # Who may reach /metrics.
  metricsFrom:
    - namespaceSelector: {}
      podSelector:
        matchLabels:
          app.kubernetes.io/name: prometheus

podDisruptionBudget:
  enabled: true

serviceAccount:
  annotations: {}

# One replica works, the others wait for its Lease. Unset: 2, or 1 with setup: one-admin.
replicaCount: null
resources:
  requests:
    cpu: 50m
    memory: 192Mi
  limits:
    memory: 512Mi

nodeSelector: {}
tolerations: []
affinity: {}
# Empty: over nodes and zones, where possible.
topologySpreadConstraints: []
priorityClassName: ""

podSecurityContext:
  runAsNonRoot: true
  seccompProfile:
    type: RuntimeDefault
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities:
    drop: [ALL]

# The name of the release's objects. Empty: the release's name, with -lldap-operator unless it
# contains that.
fullnameOverride: ""
commonLabels: {}
deploymentAnnotations: {}
podLabels: {}
podAnnotations: {}

extraEnv: []
extraEnvFrom: []
extraVolumes: []
extraVolumeMounts: []

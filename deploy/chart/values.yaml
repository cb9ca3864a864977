# Selects a set of defaults, which your own values override. Use one-admin (setups/one-admin.yaml)
# if people go on using lldap's web UI. Leave it empty for a cluster with several teams.
setup: ""

# Identifies this cluster in lldap. A rebuilt cluster with the same id gets its accounts back. Two
# running clusters that share an lldap need different ids. If empty, the id is the uid of the
# namespace kube-system. Once you have chosen an id, keep it.
clusterId: ""

lldap:
  # Required: the address of lldap's web page, such as http://lldap.lldap.svc:17170.
  url: ""
  # The operator's account in lldap, a member of lldap_admin.
  username: admin
  # Required: a Secret in the release's namespace, with that account's password and a hash key of at
  # least 32 random bytes. With setup: one-admin, the default is lldap-operator.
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
  # If empty, the tag is the chart's appVersion.
  tag: ""
  digest: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

# The name of this operator, unique in the cluster. Objects select an operator by this name in the
# label lldap-operator.lukidoescode.com/lldap-instance.
instance: default
# The namespaces to watch, which must exist. The operator gets permissions for objects only there
# and in virtualGroupNamespace. If empty, it watches all namespaces.
watchNamespaces: []
# The namespace for the LldapGroups of lldap's built-in groups. If empty, the release's namespace.
virtualGroupNamespace: ""

# Lets the operator write Secrets, which the password policies Generate and GenerateOnce need. An
# admission policy limits that permission to generated Secrets.
generatedPasswords:
  # The default is false, or true with setup: one-admin.
  enabled: null
  # The LDAP address and base DN to write into generated Secrets, such as
  # ldap://lldap.lldap.svc:3890 and dc=example,dc=org.
  ldapUrl: ""
  baseDn: ""

# All other variables of the operator, such as LLDAP_RECYCLE_BIN_SECONDS.
settings:
  LOG_LEVEL: info

# The CRDs, admission policies and user roles are cluster-wide. If you install the chart several
# times, enable them in only one release.
crds:
  enabled: true
policies:
  enabled: true
userRoles:
  enabled: true

monitoring:
  # The labels by which your Prometheus selects monitors and rules, such as release:
  # kube-prometheus-stack.
  labels: {}
  # Enable either podMonitor or serviceMonitor, not both.
  podMonitor: false
  serviceMonitor: false
  # More fields of the monitor's endpoint, such as interval, tlsConfig and authorization.
  endpoint: {}
  # The alerts and the dashboard cover all operators in the cluster, so enable them in one release.
  rules: false
  dashboard: false
  # The URL at which your copy of the repository can be browsed. Alerts then link to their runbooks,
  # in the annotations runbook and runbook_url.
  runbookBaseUrl: ""
  # A Secret with tls.crt and tls.key. /metrics is then served over TLS, and only to accounts that
  # are bound to the ClusterRole NAME-metrics-reader.
  tlsSecret: ""

networkPolicy:
  enabled: true
  # The NetworkPolicy peers that may reach /metrics.
  metricsFrom:
    - namespaceSelector: {}
      podSelector:
        matchLabels:
          app.kubernetes.io/name: prometheus

podDisruptionBudget:
  enabled: true

serviceAccount:
  # Set this to false to use an existing service account. No other workload should use that account,
  # because it gets the operator's permissions, and may then write only generated Secrets.
  create: true
  # Required if create is false. If empty, it is the name of the release's other objects.
  name: ""
  annotations: {}

# Only the leader works, and the other replicas stand by. The default is 2, or 1 with setup:
# one-admin.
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
# If empty, the Pods are spread over nodes and zones where possible.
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

# The name of the release's objects. If empty, it is the release's name, with -lldap-operator
# appended unless the name already contains lldap-operator.
fullnameOverride: ""
commonLabels: {}
deploymentAnnotations: {}
podLabels: {}
podAnnotations: {}

extraEnv: []
extraEnvFrom: []
extraVolumes: []
extraVolumeMounts: []

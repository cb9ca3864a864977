# What `kubectl lldap` needs. docs/run/plugin.md says how to bind these roles.
# Bind this one with a ClusterRoleBinding.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: lldap-operator-plugin
rules:
  # The plugin finds the operator's namespace in the operator's ClusterRoleBinding.
  - apiGroups: [rbac.authorization.k8s.io]
    resources: [clusterrolebindings]
    verbs: [list]
  # The plugin checks whether the host in LLDAP_URL is a Service.
  - apiGroups: [""]
    resources: [services]
    verbs: [get]
  - apiGroups: [lldap-operator.lukidoescode.com]
    resources: [lldapusers, lldapgroups, lldapmemberships, lldapattributeschemas]
    verbs: [list]
  # The uid of kube-system identifies the cluster that owns an account in lldap. `plan` also asks
  # whether the manifests' namespaces exist.
  - apiGroups: [""]
    resources: [namespaces]
    verbs: [get]
  # The rest is for `doctor`, which checks the install and the operator's permissions.
  - apiGroups: [apiextensions.k8s.io]
    resources: [customresourcedefinitions]
    verbs: [get]
  - apiGroups: [admissionregistration.k8s.io]
    resources: [validatingadmissionpolicies, validatingadmissionpolicybindings]
    verbs: [get]
  - apiGroups: [authorization.k8s.io]
    resources: [subjectaccessreviews]
    verbs: [create]
  - apiGroups: [rbac.authorization.k8s.io]
    resources: [rolebindings]
    verbs: [list]
---
# Bind this one with a RoleBinding in the operator's namespace. The Secret holds the password of an
# admin of lldap.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: lldap-operator-plugin-settings
rules:
  - apiGroups: [apps]
    resources: [deployments]
    verbs: [list]
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [get]
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [lldap-operator]
    verbs: [get]
  # `doctor` and `plan` read when the operator's Pods started, and why a new Pod does not start.
  - apiGroups: [""]
    resources: [pods]
    verbs: [list]
---
# Bind this one with a RoleBinding in lldap's namespace, if LLDAP_URL names a Service.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: lldap-operator-plugin-forward
rules:
  - apiGroups: [""]
    resources: [pods]
    verbs: [get, list]
  - apiGroups: [""]
    resources: [pods/portforward]
    verbs: [get, create]
---
# For `password`, `reset-password`, `disable` and `enable`, which need none of the roles above if the
# account has an LldapUser. Bind it with a RoleBinding in the namespace of your people, and never in
# the operator's. Its holder can take over every account of that namespace, an admin's too.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: lldap-operator-help-desk
rules:
  - apiGroups: [lldap-operator.lukidoescode.com]
    resources: [lldapusers]
    verbs: [get, list, patch]
  - apiGroups: [""]
    resources: [secrets]
    verbs: [get]

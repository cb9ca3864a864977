# Withdraws the cluster-wide permissions of an operator from install.yaml. First apply
# watched-namespace.yaml in each namespace that the operator watches, and set WATCH_NAMESPACES.
#
# install.yaml and generated-passwords.yaml each contain a ClusterRoleBinding, so the next upgrade
# would grant those permissions again. This policy refuses that.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: lldap-operator-some-namespaces
  labels:
    app.kubernetes.io/part-of: lldap-operator
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [rbac.authorization.k8s.io]
        apiVersions: [v1]
        operations: [CREATE, UPDATE]
        resources: [clusterrolebindings]
        resourceNames: [lldap-operator, lldap-operator-generated-passwords]
  validations:
    - expression: size(object.?subjects.orValue([])) == 0
      reason: Forbidden
      message: >-
        the operator is restricted to some namespaces by deploy/some-namespaces.yaml, and does not
        need this binding. kubectl still applies the other objects of the file. To skip the
        binding, add -l '!lldap-operator.lukidoescode.com/all-namespaces' to the command, unless
        the command has --prune. To lift the restriction, delete the objects of
        deploy/some-namespaces.yaml
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: lldap-operator-some-namespaces
  labels:
    app.kubernetes.io/part-of: lldap-operator
spec:
  policyName: lldap-operator-some-namespaces
  validationActions: [Deny]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: lldap-operator
  labels:
    app.kubernetes.io/part-of: lldap-operator
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: lldap-operator
subjects: []
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: lldap-operator-generated-passwords
  labels:
    app.kubernetes.io/part-of: lldap-operator
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: lldap-operator-generated-passwords
subjects: []

# Warns when a namespace leaves allowedNamespaces of a built-in group, because the applications there
# then lose their access to lldap. It refuses nothing.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: lldap-operator-built-in-namespaces
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [lldap-operator.lukidoescode.com]
        apiVersions: ["*"]
        operations: [UPDATE]
        resources: [lldapgroups]
        scope: Namespaced
  matchConditions:
    - name: is-built-in
      expression: >-
        oldObject.metadata.?annotations[?'lldap-resources-operator.lukidoescode.com/built-in']
        .hasValue()
  variables:
    - name: before
      expression: dyn(oldObject).spec.?allowedNamespaces.orValue(null)
    - name: after
      expression: dyn(object).spec.?allowedNamespaces.orValue(null)
    - name: leaving
      expression: >-
        variables.before == null ? [] : variables.before.filter(each,
        each != request.namespace &&
        (variables.after == null || !(each in variables.after || '*' in variables.after)))
  validations:
    - expression: size(variables.leaving) == 0
      messageExpression: >-
        'the accounts of namespace ' + variables.leaving.join(', ') + ' lose the group ' +
        string(dyn(object).spec.displayName) + '. To keep them in it, list every namespace in ' +
        'spec.allowedNamespaces, in one file'
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: lldap-operator-built-in-namespaces
spec:
  policyName: lldap-operator-built-in-namespaces
  validationActions: [Warn]

# Only an operator may write the status, because it relies on the status after a restart. Other
# callers may write conditions of types that the operator does not use. The policy also covers
# objects that are being deleted, because their status affects what is deleted in lldap. A caller
# counts as an operator if it has the RBAC verb `operate` for the kind in the namespace.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: lldap-operator-status
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [lldap-operator.lukidoescode.com]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
        resources:
          - lldapusers/status
          - lldapgroups/status
          - lldapmemberships/status
          - lldapattributeschemas/status
        scope: Namespaced
  variables:
    # dyn() is needed, because CEL's type checker rejects iterating over a typed object's fields.
    - name: status
      expression: dyn(object).?status.orValue({})
    - name: before
      expression: "oldObject == null ? {} : dyn(oldObject).?status.orValue({})"
    - name: sameFields
      expression: >-
        variables.status.all(field, field == 'conditions' ||
        (field in variables.before && variables.status[field] == variables.before[field])) &&
        variables.before.all(field, field == 'conditions' || field in variables.status)
    - name: types
      expression: "['Ready', 'Reconciling', 'Stalled', 'GroupsReady', 'Pending']"
    - name: sameConditions
      expression: >-
        variables.status.?conditions.orValue([])
        .filter(condition, condition.type in variables.types) ==
        variables.before.?conditions.orValue([])
        .filter(condition, condition.type in variables.types)
    - name: operator
      expression: >-
        authorizer.group('lldap-operator.lukidoescode.com').resource(request.resource.resource)
        .namespace(request.namespace).check('operate').allowed()
  validations:
    - expression: (variables.sameFields && variables.sameConditions) || variables.operator
      reason: Forbidden
      message: >-
        status is written by the operator only, conditions of types other than Ready, Reconciling,
        Stalled, GroupsReady and Pending excepted: leave the rest of the status as it is
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: lldap-operator-status
spec:
  policyName: lldap-operator-status
  validationActions: [Deny]

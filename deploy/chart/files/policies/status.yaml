# The status says what the operator did and is what it reads after a restart: only operators
# write it. Conditions of other types than the operator's are everybody's who may write /status.
# This holds for objects that are being deleted too: their status decides what is deleted.
# An operator is who may `operate` the kind in the namespace, a verb of the operators' Roles.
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
    # dyn: the type checker would not go through the fields of a typed object.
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

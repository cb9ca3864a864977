# Writing spec.groups of an LldapUser requires the permission to create LldapMemberships in the
# namespace, because the operator generates an LldapMembership for each name. This includes an
# LldapUser that is being deleted, because its last spec is applied to a retained account.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: lldap-operator-user-groups
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [lldap-operator.lukidoescode.com]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
        resources: [lldapusers]
        scope: Namespaced
  variables:
    # An explicit null is the same as no field.
    - name: groups
      expression: >-
        dyn(object).spec.?groups.orValue(null) == null ? [] : dyn(object).spec.groups
    - name: before
      expression: >-
        oldObject == null || dyn(oldObject).spec.?groups.orValue(null) == null ? [] :
        dyn(oldObject).spec.groups
  validations:
    - expression: >-
        variables.groups == variables.before ||
        authorizer.group('lldap-operator.lukidoescode.com').resource('lldapmemberships')
        .namespace(request.namespace).check('create').allowed()
      reason: Forbidden
      message: >-
        spec.groups makes LldapMemberships, which you may not create in this namespace:
        leave the field as it is, or ask for that permission
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: lldap-operator-user-groups
spec:
  policyName: lldap-operator-user-groups
  validationActions: [Deny]

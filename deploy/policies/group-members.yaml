# Writing includeGroups or allowedNamespaces of an LldapGroup requires the permission to create
# LldapMemberships in the namespace, because these fields also let users into the group. This
# includes an LldapGroup that is being deleted, because its group and members may stay in lldap.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: lldap-operator-group-members
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [lldap-operator.lukidoescode.com]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
        resources: [lldapgroups]
        scope: Namespaced
  variables:
    - name: spec
      expression: dyn(object).spec
    - name: before
      expression: "oldObject == null ? {} : dyn(oldObject).spec"
    # An explicit null is the same as no field.
    - name: unchanged
      expression: >-
        ['includeGroups', 'allowedNamespaces'].all(field,
        (field in variables.spec && variables.spec[field] != null ? variables.spec[field] : []) ==
        (field in variables.before && variables.before[field] != null ? variables.before[field] : []))
  validations:
    - expression: >-
        variables.unchanged ||
        authorizer.group('lldap-operator.lukidoescode.com').resource('lldapmemberships')
        .namespace(request.namespace).check('create').allowed()
      reason: Forbidden
      message: >-
        spec.includeGroups and spec.allowedNamespaces decide who is in the group, and you may not
        create LldapMemberships in this namespace: leave both as they are, or ask for that permission
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: lldap-operator-group-members
spec:
  policyName: lldap-operator-group-members
  validationActions: [Deny]

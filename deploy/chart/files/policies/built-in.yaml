# An LldapGroup with the built-in annotation represents a built-in group, such as lldap_admin. Only
# an operator may write that annotation or such an object's spec, except for exactMembers and
# allowedNamespaces. A caller counts as an operator if it has the RBAC verb `operate` for the kind
# in the namespace.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: lldap-operator-built-in
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [lldap-operator.lukidoescode.com]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
        resources: [lldapusers, lldapgroups, lldapmemberships, lldapattributeschemas]
        scope: Namespaced
  matchConditions:
    - name: is-not-being-deleted
      expression: "!has(object.metadata.deletionTimestamp)"
  variables:
    - name: annotation
      expression: >-
        object.metadata.?annotations[?'lldap-resources-operator.lukidoescode.com/built-in']
    - name: before
      expression: >-
        oldObject == null ? optional.none() :
        oldObject.metadata.?annotations[?'lldap-resources-operator.lukidoescode.com/built-in']
    - name: operator
      expression: >-
        authorizer.group('lldap-operator.lukidoescode.com').resource(request.resource.resource)
        .namespace(request.namespace).check('operate').allowed()
    # dyn() is needed, because CEL's type checker rejects iterating over a typed object's fields.
    - name: spec
      expression: dyn(object).spec
    - name: specBefore
      expression: "oldObject == null ? {} : dyn(oldObject).spec"
    - name: open
      expression: "['exactMembers', 'allowedNamespaces']"
    - name: sameSpec
      expression: >-
        variables.spec.all(field, field in variables.open ||
        (field in variables.specBefore && variables.spec[field] == variables.specBefore[field])) &&
        variables.specBefore.all(field, field in variables.open || field in variables.spec)
  validations:
    - expression: variables.annotation == variables.before || variables.operator
      reason: Forbidden
      message: >-
        annotation lldap-resources-operator.lukidoescode.com/built-in is written by the operator
        only: leave it as it is
    - expression: >-
        !variables.before.hasValue() || variables.sameSpec || variables.operator
      reason: Forbidden
      message: >-
        the spec of a built-in group follows lldap and is written by the operator only, exactMembers
        and allowedNamespaces excepted: leave the rest as it is; an LldapMembership puts somebody
        into the group
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: lldap-operator-built-in
spec:
  policyName: lldap-operator-built-in
  validationActions: [Deny]

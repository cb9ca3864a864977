# The instance label selects the operator, and so the lldap, that an object belongs to. Without the
# label, the instance is `default`. This policy requires a valid instance name, and forbids changing
# it once an operator has added its finalizer. A CRD's validation rules cannot read labels.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: lldap-operator-instance-label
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
    - name: label
      expression: >-
        object.metadata.?labels[?'lldap-operator.lukidoescode.com/lldap-instance'].orValue('')
    - name: labelBefore
      expression: >-
        oldObject == null ? '' :
        oldObject.metadata.?labels[?'lldap-operator.lukidoescode.com/lldap-instance'].orValue('')
    - name: instance
      expression: "variables.label == '' ? 'default' : variables.label"
    - name: before
      expression: "variables.labelBefore == '' ? 'default' : variables.labelBefore"
    - name: served
      expression: >-
        oldObject != null && oldObject.metadata.?finalizers.orValue([])
        .exists(name, name.startsWith('lldap-operator.lukidoescode.com/'))
  validations:
    - expression: variables.instance == variables.before || !variables.served
      reason: Forbidden
      message: >-
        label lldap-operator.lukidoescode.com/lldap-instance cannot be changed once an operator
        serves the object: put it back, and create a new object for the other instance
    - expression: >-
        variables.instance.matches('^[a-z0-9]([a-z0-9-]{0,38}[a-z0-9])?$') ||
        (request.operation == 'UPDATE' && variables.instance == variables.before)
      reason: Invalid
      message: >-
        label lldap-operator.lukidoescode.com/lldap-instance must be the name of an instance,
        at most 40 lower-case letters, digits and dashes, with a letter or digit at both ends;
        without the label the object belongs to the instance default
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: lldap-operator-instance-label
spec:
  policyName: lldap-operator-instance-label
  validationActions: [Deny]

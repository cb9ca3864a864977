# Requires that a new username or group name begins with the object's namespace and a dot, such as
# team-a.admins. A namespace's name cannot contain a dot, so `team` cannot use the names of `team-a`.
# In your copy, edit the exempt namespaces under namespaceSelector, and the variable `exceptions`.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: lldap-name-prefixes
spec:
  failurePolicy: Fail
  matchConstraints:
    namespaceSelector:
      matchExpressions:
        - key: kubernetes.io/metadata.name
          operator: NotIn
          values: [lldap-operator, people] # these may use any name, so give them to no team
    resourceRules:
      # A username cannot change, so the policy sees no update of an LldapUser.
      - apiGroups: [lldap-operator.lukidoescode.com]
        apiVersions: ["*"]
        operations: [CREATE]
        resources: [lldapusers]
      - apiGroups: [lldap-operator.lukidoescode.com]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
        resources: [lldapgroups]
  matchConditions:
    - name: created-or-renamed
      expression: >-
        request.operation == 'CREATE' ||
        dyn(object).spec.displayName != dyn(oldObject).spec.displayName
  variables:
    # Names without a prefix that a team may keep, in lower case, such as
    # ['LldapUser team-a/grafana', 'LldapGroup team-a/admins'].
    - name: exceptions
      expression: >-
        []
    - name: builtIn # the operator creates these objects
      expression: >-
        ['lldap_admin', 'lldap_password_manager', 'lldap_strict_readonly']
    - name: isGroup
      expression: request.kind.kind == 'LldapGroup'
    - name: name # lldap ignores letter case
      expression: >-
        (variables.isGroup ? dyn(object).spec.displayName : dyn(object).spec.username).lowerAscii()
  validations:
    - expression: >-
        variables.name.startsWith(request.namespace + '.') ||
        (variables.isGroup && variables.name in variables.builtIn) ||
        request.kind.kind + ' ' + request.namespace + '/' + variables.name in variables.exceptions
      messageExpression: >-
        (variables.isGroup ? 'spec.displayName' : 'spec.username') +
        ' must begin with "' + request.namespace + '." in this namespace'
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: lldap-name-prefixes
spec:
  policyName: lldap-name-prefixes
  validationActions: [Deny]

# Who may create any Secret can have the token of any service account made. The operator needs less:
# it creates, changes and deletes only Secrets that have its type and its label.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: lldap-operator-secrets
  labels:
    app.kubernetes.io/part-of: lldap-operator
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [CREATE, UPDATE, DELETE]
        resources: [secrets]
        scope: Namespaced
  matchConditions:
    # An operator is a service account, of any name, whose Role spells out the verb `operate`.
    # Admins, Argo CD and Flux have that verb through a wildcard.
    - name: is-by-an-operator
      expression: >-
        request.userInfo.username.startsWith('system:serviceaccount:') &&
        authorizer.group('lldap-operator.lukidoescode.com').resource('lldapusers')
        .namespace(request.namespace).check('operate').allowed() &&
        !authorizer.group('lldap-operator.lukidoescode.com').resource('lldapusers')
        .namespace(request.namespace).check('*').allowed()
  variables:
    - name: own
      expression: >-
        [dyn(object), dyn(oldObject)].all(secret, secret == null ||
        (secret.type == 'servicebinding.io/ldap' &&
        secret.metadata.?labels[?'app.kubernetes.io/managed-by'].orValue('') == 'lldap-operator'))
    # RBAC makes whoever installs the operator hold its verbs. They could switch this policy off.
    - name: installer
      expression: >-
        authorizer.group('admissionregistration.k8s.io')
        .resource('validatingadmissionpolicybindings').check('patch').allowed()
  validations:
    - expression: variables.own || variables.installer
      reason: Forbidden
      message: >-
        an lldap-operator writes and deletes only Secrets of type servicebinding.io/ldap with the
        label app.kubernetes.io/managed-by=lldap-operator
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: lldap-operator-secrets
  labels:
    app.kubernetes.io/part-of: lldap-operator
spec:
  policyName: lldap-operator-secrets
  validationActions: [Deny]

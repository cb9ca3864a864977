# Allows the operator to create, change and delete only Secrets with the type and label of a
# generated Secret. Otherwise it could create a token Secret for any service account.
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
    # Match a service account of any name whose role explicitly lists the verb `operate`. An operator
    # has that verb in all namespaces, also in those that it does not watch. Admins, Argo CD and
    # Flux have it through a wildcard, and do not match.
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
    # Exempt a tool that installs the operator or this policy. Such a tool may have `operate` too,
    # because RBAC lets it grant only permissions that it holds.
    - name: installer
      expression: >-
        authorizer.group('admissionregistration.k8s.io')
        .resource('validatingadmissionpolicybindings').check('patch').allowed() ||
        authorizer.group('rbac.authorization.k8s.io')
        .resource('clusterrolebindings').check('patch').allowed()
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

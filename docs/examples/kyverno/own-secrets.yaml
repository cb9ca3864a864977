# Where several applications share a namespace, an LldapUser with the label
# `app.kubernetes.io/name: grafana` may only use Secrets whose names begin with `grafana-lldap-`.
# It compares names, so that Kyverno needs no permission to read Secrets.
#
# A new LldapUser that names a Secret is denied without that label. The accounts in
# docs/guides/applications.md name no Secret, so they need no change. If you name the Secret, add the
# label and a name such as authelia-lldap-login.
#
# The policy checks a user only when passwordSecretRef is set or changed. A generated Secret without
# that field is named after the LldapUser, and is not checked. Anyone who can change the label can
# bypass the policy, so it protects only against mistakes.
apiVersion: policies.kyverno.io/v1
kind: ValidatingPolicy
metadata:
  name: lldap-own-secrets
spec:
  validationActions: [Deny]
  failurePolicy: Fail
  matchConstraints:
    # People belong to no application, so their namespace is left out.
    namespaceSelector:
      matchExpressions:
        - key: kubernetes.io/metadata.name
          operator: NotIn
          values: [people]
    resourceRules:
      - apiGroups: [lldap-operator.lukidoescode.com]
        apiVersions: [v1alpha1]
        operations: [CREATE, UPDATE]
        resources: [lldapusers]
  matchConditions:
    # Only a new reference to a Secret is checked. Every other update passes without a call to
    # Kyverno, so that an account can always be disabled.
    - name: names-a-new-secret
      expression: >-
        has(object.spec.passwordSecretRef) && object.spec.passwordSecretRef != null &&
        (request.operation == 'CREATE' || !has(oldObject.spec.passwordSecretRef) ||
        object.spec.passwordSecretRef != oldObject.spec.passwordSecretRef)
  variables:
    - name: app
      expression: >-
        has(object.metadata.labels) && 'app.kubernetes.io/name' in object.metadata.labels
        ? object.metadata.labels['app.kubernetes.io/name'] : ''
  validations:
    - expression: variables.app != ''
      message: the LldapUser needs the label app.kubernetes.io/name
    # Otherwise the app `a` could use the Secrets of an app `a-lldap`.
    - expression: "!variables.app.contains('-lldap')"
      message: app.kubernetes.io/name must not have "-lldap" in it
    - expression: object.spec.passwordSecretRef.name.startsWith(variables.app + '-lldap-')
      messageExpression: >-
        "passwordSecretRef.name must begin with " + variables.app + "-lldap-"

# Which groups an LldapGroup or an LldapMembership may name:
# - a group in `keepers`: only if the person is in one of the Kubernetes groups beside it;
# - any other group: if its name begins with the namespace and a dot (`team-x.admins` in `team-x`),
#   or if the namespace is in `shared`.
# The operator's namespace is left out, since it creates the objects of the built-in groups there.
apiVersion: policies.kyverno.io/v1
kind: ValidatingPolicy
metadata:
  name: lldap-group-names
spec:
  validationActions: [Deny]
  evaluation:
    background:
      enabled: false # a background scan does not know who wrote an object
  failurePolicy: Fail
  matchConstraints:
    namespaceSelector:
      matchExpressions:
        - key: kubernetes.io/metadata.name
          operator: NotIn
          values: [lldap-operator]
    resourceRules:
      - apiGroups: [lldap-operator.lukidoescode.com]
        apiVersions: [v1alpha1]
        operations: [CREATE, UPDATE]
        resources: [lldapgroups, lldapmemberships]
  matchConditions:
    # The operator's own updates and deletions pass.
    - name: spec-changes
      expression: >-
        !has(object.metadata.deletionTimestamp) &&
        (request.operation == 'CREATE' || object.spec != oldObject.spec)
  variables:
    - name: keepers
      expression: >-
        {
          "payroll": ["hr-admins"],
          "vpn": ["hr-admins", "network-team"]
        }
    - name: shared
      expression: '["people"]'
    - name: written
      expression: >-
        object.kind == 'LldapGroup' ? object.spec.displayName : object.spec.groupName
    - name: group
      expression: variables.written.lowerAscii()
  validations:
    # lldap ignores letter case in Unicode too, where the Kelvin sign is a k: allow ASCII only.
    - expression: variables.written.matches('^[ -~]+$')
      message: the group's name may have only letters, digits and signs of ASCII
    - expression: >-
        !(variables.group in variables.keepers) ||
        request.userInfo.groups.exists(g, g in variables.keepers[variables.group])
      messageExpression: >-
        "the group " + variables.group + " may be named only by: " +
        variables.keepers[variables.group].join(", ")
    - expression: >-
        variables.group in variables.keepers ||
        object.metadata.namespace in variables.shared ||
        variables.group.startsWith(object.metadata.namespace + '.')
      messageExpression: >-
        "groups named in this namespace must begin with " + object.metadata.namespace + "."

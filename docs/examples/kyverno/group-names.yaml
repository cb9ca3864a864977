# Limits which groups an LldapGroup or an LldapMembership may name:
# - A group in `keepers` may be used or renamed only by members of its Kubernetes groups.
# - A membership may name a built-in group. The group's allowedNamespaces decides who gets in.
# - Any other name must begin with the namespace and a dot (`team-x.admins` in `team-x`), unless the
#   namespace is in `shared`.
# The operator's namespace is left out, because it holds the objects of the built-in groups.
#
# To add a user to a group in `keepers`, write an LldapMembership. If you use spec.groups instead, the
# user reports Forbidden, because the operator creates that membership and is not one of the keepers.
#
# With GitOps, Kyverno sees the tool's service account instead of the author of the commit. For Flux,
# add system:serviceaccounts:flux-system to the keepers of each group that is in Git. Everybody who
# may commit is then a keeper of that group, so protect its file in Git.
#
# If you keep groups in an application's namespace, add that namespace to `shared`.
#
# The policy does not check deletions. Use RBAC to limit who may delete an LldapGroup.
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
    # An update that only shortens a membership passes without a call to Kyverno, so that access
    # can always be taken away. `ends` holds the new and the old expiry.
    - name: may-give-access
      expression: >-
        request.operation == 'CREATE' || object.kind == 'LldapGroup' ||
        (object.spec.?deletionPolicy.orValue('') == 'Retain' &&
        oldObject.spec.?deletionPolicy.orValue('') != 'Retain') ||
        [[object.spec, oldObject.spec]
        .map(s, has(s.expiresAt) && s.expiresAt != null ? string(s.expiresAt) : '9999-12-31')
        .map(e, timestamp(e.size() == 10 ? e + 'T00:00:00Z' : e.upperAscii().replace(' ', 'T')))]
        .exists(ends, ends[0] > ends[1])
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
    - name: formerGroup
      expression: >-
        request.operation == 'UPDATE' && object.kind == 'LldapGroup'
        ? oldObject.spec.displayName.lowerAscii() : ''
    - name: builtIn
      expression: '["lldap_admin", "lldap_password_manager", "lldap_strict_readonly"]'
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
        !(variables.formerGroup in variables.keepers) ||
        request.userInfo.groups.exists(g, g in variables.keepers[variables.formerGroup])
      messageExpression: >-
        "the group " + variables.formerGroup + " may be renamed only by: " +
        variables.keepers[variables.formerGroup].join(", ")
    - expression: >-
        variables.group in variables.keepers ||
        (object.kind == 'LldapMembership' && variables.group in variables.builtIn) ||
        object.metadata.namespace in variables.shared ||
        variables.group.startsWith(object.metadata.namespace + '.')
      messageExpression: >-
        "groups named in this namespace must begin with " + object.metadata.namespace + "."

# Warns when an LldapUser is deleted whose person can still log in afterwards. It refuses nothing.
# It sees only the object, so it knows nothing of the deletion delay, of a mass deletion or of a
# built-in group that protects the account.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: lldap-operator-remaining-login
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [lldap-operator.lukidoescode.com]
        apiVersions: ["*"]
        operations: [DELETE]
        resources: [lldapusers]
        scope: Namespaced
  variables:
    - name: user
      expression: dyn(oldObject)
    - name: reasons
      expression: >-
        variables.user.?status.?conditions.orValue([]).filter(each, each.type == 'Ready')
        .map(each, each.reason)
    # Skip accounts with the password policy Generate, because they belong to applications.
    - name: canLogIn
      expression: >-
        variables.user.spec.?passwordPolicy.orValue('') != 'Generate' &&
        variables.user.?status.?uuid.hasValue() &&
        variables.user.?status.?passwordState.orValue('') != 'Revoked' &&
        !variables.reasons.exists(each, each in ['Disabled', 'Expired', 'DeletedInLldap', 'Conflict'])
    - name: policy
      expression: variables.user.spec.?deletionPolicy.orValue('')
    - name: isRetained
      expression: >-
        variables.policy == 'Retain' ||
        (variables.policy != 'Delete' && variables.user.?status.?origin.orValue('') == 'Adopted')
    - name: waitsFor
      expression: >-
        'Paused' in variables.reasons ? 'paused' :
        'DryRun' in variables.reasons && !variables.isRetained ? 'dry-run' : ''
    - name: username
      expression: string(variables.user.spec.username)
    - name: instance
      expression: string(variables.user.?status.?instance.orValue('default'))
  validations:
    - expression: "!variables.canLogIn || variables.waitsFor == ''"
      messageExpression: >-
        variables.username + ' can still log in, and the deletion waits until you remove the ' +
        'annotation lldap-operator.lukidoescode.com/' + variables.waitsFor
    # Put the username into the suggested command only if it is safe to paste into a shell.
    - expression: >-
        !variables.canLogIn || !variables.isRetained ||
        variables.user.spec.?disabled.orValue(false) == true
      messageExpression: >-
        variables.username + ' will still be able to log in, because ' +
        (variables.policy == 'Retain' ? 'the LldapUser says deletionPolicy: Retain' :
        'the account was adopted and its LldapUser has no deletionPolicy') +
        '. To end that, apply the LldapUser again with disabled: true. With the plugin, run ' +
        '`kubectl lldap disable ' +
        (variables.username.matches('^[A-Za-z0-9_][A-Za-z0-9_.@+-]*$') ? variables.username : 'NAME') +
        ' --output accounts' +
        (variables.instance == 'default' ? '' : ' --lldap-instance ' + variables.instance) + '`'
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: lldap-operator-remaining-login
spec:
  policyName: lldap-operator-remaining-login
  validationActions: [Warn]

# For Flux: the healthCheckExprs belong into the Kustomization that applies objects of the four
# kinds. With `wait: true` alone Flux waits for Ready, and so takes a user for done whose
# spec.groups names a group that does not exist.
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata:
  name: people
  namespace: flux-system
spec:
  interval: 10m
  path: ./people
  prune: true
  wait: true
  timeout: 5m
  sourceRef:
    kind: GitRepository
    name: people
  healthCheckExprs:
    - apiVersion: lldap-operator.lukidoescode.com/v1alpha1
      kind: LldapUser
      current: >-
        has(status.observedGeneration) && status.observedGeneration == metadata.generation &&
        status.conditions.exists(c, c.type == 'Ready' && c.status == 'True') &&
        status.conditions.all(c, c.type != 'GroupsReady' ||
        (c.status == 'True' && c.observedGeneration == metadata.generation))
      failed: >-
        has(status.observedGeneration) && status.observedGeneration == metadata.generation &&
        status.conditions.exists(c, c.type == 'Stalled' && c.status == 'True')
    - apiVersion: lldap-operator.lukidoescode.com/v1alpha1
      kind: LldapGroup
      current: >-
        has(status.observedGeneration) && status.observedGeneration == metadata.generation &&
        status.conditions.exists(c, c.type == 'Ready' && c.status == 'True')
      failed: >-
        has(status.observedGeneration) && status.observedGeneration == metadata.generation &&
        status.conditions.exists(c, c.type == 'Stalled' && c.status == 'True')
    - apiVersion: lldap-operator.lukidoescode.com/v1alpha1
      kind: LldapMembership
      current: >-
        has(status.observedGeneration) && status.observedGeneration == metadata.generation &&
        status.conditions.exists(c, c.type == 'Ready' && c.status == 'True')
      failed: >-
        has(status.observedGeneration) && status.observedGeneration == metadata.generation &&
        status.conditions.exists(c, c.type == 'Stalled' && c.status == 'True')
    - apiVersion: lldap-operator.lukidoescode.com/v1alpha1
      kind: LldapAttributeSchema
      current: >-
        has(status.observedGeneration) && status.observedGeneration == metadata.generation &&
        status.conditions.exists(c, c.type == 'Ready' && c.status == 'True')
      failed: >-
        has(status.observedGeneration) && status.observedGeneration == metadata.generation &&
        status.conditions.exists(c, c.type == 'Stalled' && c.status == 'True')

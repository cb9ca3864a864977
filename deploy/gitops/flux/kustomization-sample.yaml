# Applies the folder accounts/ of your repository: see docs/guides/gitops.md.
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata:
  name: people
  namespace: flux-system
spec:
  sourceRef:
    kind: GitRepository
    name: people
  path: ./accounts
  prune: true
  # With `true`, Flux deletes an object that the API server refuses, for example for a wrong date.
  force: false
  # Deleting this Kustomization leaves the users and groups as they are.
  deletionPolicy: Orphan
  interval: 10m
  # A failed run, such as the first one before the CRDs exist, is repeated soon.
  retryInterval: 30s
  wait: true
  # Flux applies no new commit while it waits for health checks. A mistyped group can therefore
  # delay a commit that disables an account by this long. Keep the timeout well below the deletion
  # delay, which is five minutes for a mass deletion by default, so that a revert arrives in time.
  timeout: 30s
  # Without these checks, Flux reports an object in dry-run as healthy, and also an LldapUser whose
  # group does not exist.
  healthCheckExprs:
    - apiVersion: lldap-operator.lukidoescode.com/v1alpha1
      kind: LldapUser
      current: >-
        has(status.observedGeneration) && status.observedGeneration == metadata.generation &&
        status.conditions.exists(c, c.type == 'Ready' && c.status == 'True' &&
        c.reason != 'DryRun') &&
        status.conditions.all(c, c.type != 'GroupsReady' ||
        (c.status == 'True' && c.observedGeneration == metadata.generation))
      failed: >-
        has(status.observedGeneration) && status.observedGeneration == metadata.generation &&
        status.conditions.exists(c, (c.type == 'Stalled' && c.status == 'True') ||
        (c.type == 'Ready' && c.reason == 'EmailConflict'))
    - apiVersion: lldap-operator.lukidoescode.com/v1alpha1
      kind: LldapGroup
      current: >-
        has(status.observedGeneration) && status.observedGeneration == metadata.generation &&
        status.conditions.exists(c, c.type == 'Ready' && c.status == 'True' &&
        c.reason != 'DryRun')
      failed: >-
        has(status.observedGeneration) && status.observedGeneration == metadata.generation &&
        status.conditions.exists(c, c.type == 'Stalled' && c.status == 'True')
    - apiVersion: lldap-operator.lukidoescode.com/v1alpha1
      kind: LldapMembership
      current: >-
        has(status.observedGeneration) && status.observedGeneration == metadata.generation &&
        status.conditions.exists(c, c.type == 'Ready' && c.status == 'True' &&
        c.reason != 'DryRun')
      failed: >-
        has(status.observedGeneration) && status.observedGeneration == metadata.generation &&
        status.conditions.exists(c, c.type == 'Stalled' && c.status == 'True')
    - apiVersion: lldap-operator.lukidoescode.com/v1alpha1
      kind: LldapAttributeSchema
      current: >-
        has(status.observedGeneration) && status.observedGeneration == metadata.generation &&
        status.conditions.exists(c, c.type == 'Ready' && c.status == 'True' &&
        c.reason != 'DryRun')
      failed: >-
        has(status.observedGeneration) && status.observedGeneration == metadata.generation &&
        status.conditions.exists(c, c.type == 'Stalled' && c.status == 'True')

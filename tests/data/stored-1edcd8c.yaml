# What the operator of 1edcd8c left on the sandbox's API server, without the server's own counters.
metadata:
  name: staff
  namespace: team-a
  uid: afbd67f9-6196-49cf-a198-8ad9f06c144a
  finalizers:
  - lldap-operator.lukidoescode.com/group-cleanup
apiVersion: lldap-operator.lukidoescode.com/v1alpha1
kind: LldapGroup
spec:
  displayName: staff
status:
  conditions:
  - type: Ready
    status: 'True'
    reason: Verified
    message: group staff is in lldap as declared
    lastTransitionTime: '2030-01-01T00:00:05Z'
    observedGeneration: 1
  instance: default
  server: 0582e60c-9bad-3283-b073-19a64733484a
  groupId: 4
  uuid: ff5c0bde-8274-3e59-a13e-82143d3d15d4
  origin: Created
  seal: 95133ee2ac2651e6b1e939e1aaa9670e2e30456ac7b6200bc8bf381e97bea428
  managed:
  - displayName
  observedGeneration: 1
---
metadata:
  name: vpn
  namespace: team-a
  uid: b9d179e0-6c0f-44f5-b813-0c4237730edf
  finalizers:
  - lldap-operator.lukidoescode.com/group-cleanup
apiVersion: lldap-operator.lukidoescode.com/v1alpha1
kind: LldapGroup
spec:
  displayName: vpn
status:
  conditions:
  - type: Ready
    status: 'True'
    reason: Verified
    message: group vpn is in lldap as declared
    lastTransitionTime: '2030-01-01T00:00:05Z'
    observedGeneration: 1
  instance: default
  server: 0582e60c-9bad-3283-b073-19a64733484a
  groupId: 5
  uuid: a2ecd343-78c5-3283-8255-b6ab367fd1b0
  origin: Created
  seal: cee99cc93563dc877b7a0b7b8f9f1139be31a8aa2429bdc638e5c577ebe6bd5f
  managed:
  - displayName
  observedGeneration: 1
---
metadata:
  name: omar
  namespace: team-a
  uid: 8d88348a-7eed-4d14-b06d-3fef701966a0
  finalizers:
  - lldap-operator.lukidoescode.com/user-cleanup
apiVersion: lldap-operator.lukidoescode.com/v1alpha1
kind: LldapUser
spec:
  username: omar
  email: omar@example.org
  passwordPolicy: Ignore
  groups:
  - staff
status:
  conditions:
  - type: Ready
    status: 'True'
    reason: Verified
    message: user omar is in lldap as declared; its LldapMemberships say whether it is in its groups
    lastTransitionTime: '2030-01-01T00:00:05Z'
    observedGeneration: 1
  instance: default
  server: 0582e60c-9bad-3283-b073-19a64733484a
  userId: omar
  uuid: db959fff-c0b6-3167-bcaa-0a3820c76627
  origin: Adopted
  seal: a672bcf832cb19344548aa71d4c1dc1ba786412d25c744c3f358281d0dbae074
  managed:
  - email
  observedGeneration: 1
---
metadata:
  name: wiki
  namespace: team-a
  uid: c381e88f-38c0-48fd-8712-b8bc076f3787
  finalizers:
  - lldap-operator.lukidoescode.com/user-cleanup
apiVersion: lldap-operator.lukidoescode.com/v1alpha1
kind: LldapUser
spec:
  username: wiki
  email: wiki@example.org
  passwordPolicy: Generate
  groups:
  - staff
  - vpn
  passwordSecretRef:
    name: wiki-ldap
    key: password
status:
  conditions:
  - type: Ready
    status: 'True'
    reason: Verified
    message: user wiki is in lldap as declared; its LldapMemberships say whether it is in its groups
    lastTransitionTime: '2030-01-01T00:00:05Z'
    observedGeneration: 1
  instance: default
  server: 0582e60c-9bad-3283-b073-19a64733484a
  userId: wiki
  uuid: 256fd1e9-9d5d-3120-a130-6190b799b3c8
  origin: Created
  seal: a9a486cc1ecf984be14c8984e55715d485f3648fae82c87fe134dc3f4a585a1c
  managed:
  - email
  - passwordSecretRef
  passwordHash: 067f75fc0cf145cc72609d65292a60a32d5c24c1d6bc621aa82656fe3785d24e
  passwordSecret:
    uid: 4be03db0-dc25-44bd-b940-67edfe175330
    resourceVersion: '29'
  passwordModifiedDate: '2030-01-01T00:00:05.000000007+00:00'
  observedGeneration: 1
---
apiVersion: lldap-operator.lukidoescode.com/v1alpha1
kind: LldapMembership
metadata:
  name: omar-12135ce88f
  namespace: team-a
  ownerReferences:
  - apiVersion: lldap-operator.lukidoescode.com/v1alpha1
    kind: LldapUser
    name: omar
    uid: 8d88348a-7eed-4d14-b06d-3fef701966a0
    controller: true
  uid: a11d459a-2f97-4d87-9999-9e3fa46d6753
  finalizers:
  - lldap-operator.lukidoescode.com/membership-cleanup
spec:
  userName: omar
  groupName: staff
status:
  conditions:
  - type: Ready
    status: 'True'
    reason: Verified
    message: 'omar in staff: lldap has the membership'
    lastTransitionTime: '2030-01-01T00:00:05Z'
    observedGeneration: 1
  userId: omar
  userUuid: db959fff-c0b6-3167-bcaa-0a3820c76627
  groupId: 4
  groupUuid: ff5c0bde-8274-3e59-a13e-82143d3d15d4
  seal: 946de86275da8f773d3e96a10103cd428414f03e9ec5a924a74231259e164410
  instance: default
  server: 0582e60c-9bad-3283-b073-19a64733484a
  observedGeneration: 1
---
metadata:
  name: omar-vpn
  namespace: team-a
  uid: ad45f23d-3b1a-41df-987f-d2803bab6c39
  finalizers:
  - lldap-operator.lukidoescode.com/membership-cleanup
apiVersion: lldap-operator.lukidoescode.com/v1alpha1
kind: LldapMembership
spec:
  userName: omar
  groupName: vpn
status:
  conditions:
  - type: Ready
    status: 'True'
    reason: Verified
    message: 'omar in vpn: lldap has the membership'
    lastTransitionTime: '2030-01-01T00:00:05Z'
    observedGeneration: 1
  userId: omar
  userUuid: db959fff-c0b6-3167-bcaa-0a3820c76627
  groupId: 5
  groupUuid: a2ecd343-78c5-3283-8255-b6ab367fd1b0
  seal: ce209838f2df4947c605b9148999ed527450ce75465c6e5558d7db1852d52132
  instance: default
  server: 0582e60c-9bad-3283-b073-19a64733484a
  observedGeneration: 1
---
apiVersion: lldap-operator.lukidoescode.com/v1alpha1
kind: LldapMembership
metadata:
  name: wiki-28c8307804
  namespace: team-a
  ownerReferences:
  - apiVersion: lldap-operator.lukidoescode.com/v1alpha1
    kind: LldapUser
    name: wiki
    uid: c381e88f-38c0-48fd-8712-b8bc076f3787
    controller: true
  uid: e5446dd4-552b-42f6-be3e-dc0a1ef2a4f0
  finalizers:
  - lldap-operator.lukidoescode.com/membership-cleanup
spec:
  userName: wiki
  groupName: staff
status:
  conditions:
  - type: Ready
    status: 'True'
    reason: Verified
    message: 'wiki in staff: lldap has the membership'
    lastTransitionTime: '2030-01-01T00:00:05Z'
    observedGeneration: 1
  userId: wiki
  userUuid: 256fd1e9-9d5d-3120-a130-6190b799b3c8
  groupId: 4
  groupUuid: ff5c0bde-8274-3e59-a13e-82143d3d15d4
  seal: 56380c672c0495a4d21ec3ead736762b070afac55e8083ee22f33733b90e4350
  instance: default
  server: 0582e60c-9bad-3283-b073-19a64733484a
  observedGeneration: 1
---
apiVersion: lldap-operator.lukidoescode.com/v1alpha1
kind: LldapMembership
metadata:
  name: wiki-eac4ae2eee
  namespace: team-a
  ownerReferences:
  - apiVersion: lldap-operator.lukidoescode.com/v1alpha1
    kind: LldapUser
    name: wiki
    uid: c381e88f-38c0-48fd-8712-b8bc076f3787
    controller: true
  uid: 803468b6-b610-49f7-b927-0f4eb8b333a8
  finalizers:
  - lldap-operator.lukidoescode.com/membership-cleanup
spec:
  userName: wiki
  groupName: vpn
status:
  conditions:
  - type: Ready
    status: 'True'
    reason: Verified
    message: 'wiki in vpn: lldap has the membership'
    lastTransitionTime: '2030-01-01T00:00:05Z'
    observedGeneration: 1
  userId: wiki
  userUuid: 256fd1e9-9d5d-3120-a130-6190b799b3c8
  groupId: 5
  groupUuid: a2ecd343-78c5-3283-8255-b6ab367fd1b0
  seal: 3f5216c7de89cb1ee7a4b17f675be2d71028ae0de4b50da7c61a0bccd69a7b89
  instance: default
  server: 0582e60c-9bad-3283-b073-19a64733484a
  observedGeneration: 1
---
apiVersion: v1
kind: Secret
type: servicebinding.io/ldap
metadata:
  name: wiki-ldap
  namespace: team-a
  labels:
    app.kubernetes.io/managed-by: lldap-operator
  ownerReferences:
  - apiVersion: lldap-operator.lukidoescode.com/v1alpha1
    kind: LldapUser
    name: wiki
    uid: c381e88f-38c0-48fd-8712-b8bc076f3787
    controller: true
  uid: 4be03db0-dc25-44bd-b940-67edfe175330
data:
  type: bGRhcA==
  provider: bGxkYXA=
  username: d2lraQ==
  password: cGdUUTJxc1BEc0g4cWZrckhHQ1BVRDF5TWxSTWNhc1U=

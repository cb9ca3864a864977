# Histories that once failed, in the form in which the test prints them.
a name is removed after a restore:
  steps:
    - [create, green, {}]
    - [create, ann, {groups: [green]}]
    - [settle]
    - [restore, []]
    - [edit, ann, {groups: []}]
    - [settle]
a membership keeps a retained account in a shared group with exact members:
  steps:
    - [create, blue, {allowedNamespaces: ['*'], exactMembers: true}]
    - [create, bob, {deletionPolicy: Retain, groups: [blue]}]
    - [create, bob-blue, {}]
    - [settle]
    - [delete, bob, background]
    - [settle]
a crash while a user is retained leaves its groups to no membership:
  steps:
    - [make_by_hand, ann]
    - [create, red, {}]
    - [create, ann, {deletionPolicy: Retain, groups: [red]}]
    - [settle]
    - [delete, ann, orphan]
    - [create, ann-red, {deletionPolicy: Retain}]
    - [crash_at_write, 1]
    - [settle]
    - [edit, ann-red, {expiresAt: '2030-01-01'}]
    - [settle]
a paused user leaves a group that no longer includes its group:
  steps:
    - [create, red, {}]
    - [create, green, {includeGroups: [red]}]
    - [create, ann, {groups: [red]}]
    - [settle]
    - [rest, ann, paused]
    - [edit, green, {includeGroups: []}]
    - [settle]
who is taken out by exactMembers leaves the including group at once:
  steps:
    - [create, green, {exactMembers: true}]
    - [create, red, {includeGroups: [green]}]
    - [create, bob, {deletionPolicy: Retain, groups: [green]}]
    - [settle]
    - [delete, bob, background]
    - [settle]
two groups with exact members in a cycle keep no stranger in:
  steps:
    - [create, green, {exactMembers: true, includeGroups: [red]}]
    - [create, red, {exactMembers: true, includeGroups: [green]}]
    - [create, bob, {}]
    - [settle]
    - [add_by_hand, bob, red]
    - [add_by_hand, bob, green]
    - [settle]
whom a group keeps for a retained group, it passes up:
  steps:
    - [create, red, {deletionPolicy: Retain}]
    - [create, green, {includeGroups: [red]}]
    - [create, ann, {groups: [red]}]
    - [settle]
    - [delete, red, background]
    - [settle]
    - [create, blue, {allowedNamespaces: ['*'], includeGroups: [green]}]
    - [settle]
a cycle of retained groups need not keep an adopted user who is deleted with them:
  settings: {namespaces: [team-b, team-a]}
  steps:
    - [make_by_hand, green]
    - [make_by_hand, ann]
    - [create, red, {deletionPolicy: Retain, includeGroups: [green]}]
    - [create, green, {includeGroups: [red]}]
    - [create, ann, {groups: [green]}]
    - [settle]
    - [delete_namespace, team-b]
    - [settle]
nobody is kept through a group that exactMembers took it out of:
  steps:
    - [create, red, {exactMembers: true, includeGroups: [blue]}]
    - [create, blue, {}]
    - [create, green, {includeGroups: [red]}]
    - [create, cyd, {groups: [blue]}]
    - [settle]
    - [force_delete, blue]
    - [add_by_hand, cyd, red]
    - [settle]
nobody is kept through a group that it never joined:
  steps:
    - [create, blue, {deletionPolicy: Retain}]
    - [create, green, {includeGroups: [red]}]
    - [create, red, {exactMembers: true, includeGroups: [blue]}]
    - [create, ann, {}]
    - [settle]
    - [edit, ann, {groups: [blue, red]}]
    - [edit, blue, {allowedNamespaces: [lldap-system]}]
    - [delete, blue, background]
    - [edit, ann, {deletionPolicy: Retain}]
    - [delete, ann, background]
    - [settle]
an expired membership lets a restored user take over:
  steps:
    - [create, bob, {groups: [lldap_strict_readonly]}]
    - [create, bob-lldap_strict_readonly, {}]
    - [settle]
    - [edit, bob-lldap_strict_readonly, {expiresAt: '2030-01-01'}]
    - [restore, []]
    - [settle]
a restored group that is no longer paused steps in:
  steps:
    - [create, red, {}]
    - [create, green, {includeGroups: [red]}]
    - [create, ann, {groups: [red, green, blue]}]
    - [settle]
    - [rest, green, paused]
    - [restore, []]
    - [settle]
    - [rest, green, '']
    - [edit, ann, {groups: [red]}]
    - [settle]
a group without its object keeps nobody whose namespace is taken off:
  settings: {namespaces: [team-b, team-a]}
  steps:
    - [create, blue, {deletionPolicy: Retain}]
    - [create, red, {allowedNamespaces: [team-a], includeGroups: [blue]}]
    - [create, cyd, {passwordPolicy: Ignore, passwordSecretRef: {name: cyd-1}, groups: [red, blue]}]
    - [settle]
    - [delete, blue, background]
    - [settle]
    - [edit, red, {allowedNamespaces: null}]
    - [settle]

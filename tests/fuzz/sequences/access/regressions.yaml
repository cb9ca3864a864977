# Histories that once failed, in the form in which the test prints them.
a name is removed after a restore:
  settings: {shipped: false}
  steps:
    - [create, green, {}]
    - [create, ann, {groups: [green]}]
    - [settle]
    - [restore, []]
    - [edit, ann, {groups: []}]
    - [settle]
a membership keeps a retained account in a shared group with exact members:
  settings: {shipped: false}
  steps:
    - [create, blue, {allowedNamespaces: ['*'], exactMembers: true}]
    - [create, bob, {deletionPolicy: Retain, groups: [blue]}]
    - [create, bob-blue, {}]
    - [settle]
    - [delete, bob, background]
    - [settle]
a crash while a user is retained leaves its groups to no membership:
  settings: {shipped: false}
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
  settings: {shipped: false}
  steps:
    - [create, red, {}]
    - [create, green, {includeGroups: [red]}]
    - [create, ann, {groups: [red]}]
    - [settle]
    - [rest, ann, paused]
    - [edit, green, {includeGroups: []}]
    - [settle]
who is taken out by exactMembers leaves the including group at once:
  settings: {shipped: false}
  steps:
    - [create, green, {exactMembers: true}]
    - [create, red, {includeGroups: [green]}]
    - [create, bob, {deletionPolicy: Retain, groups: [green]}]
    - [settle]
    - [delete, bob, background]
    - [settle]
two groups with exact members in a cycle keep no stranger in:
  settings: {shipped: false}
  steps:
    - [create, green, {exactMembers: true, includeGroups: [red]}]
    - [create, red, {exactMembers: true, includeGroups: [green]}]
    - [create, bob, {}]
    - [settle]
    - [add_by_hand, bob, red]
    - [add_by_hand, bob, green]
    - [settle]
whom a group keeps for a retained group, it passes up:
  settings: {shipped: false}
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
  settings: {shipped: false, namespaces: [team-b, team-a]}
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
  settings: {shipped: false}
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
  settings: {shipped: false}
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
  settings: {shipped: false}
  steps:
    - [create, bob, {groups: [lldap_strict_readonly]}]
    - [create, bob-lldap_strict_readonly, {}]
    - [settle]
    - [edit, bob-lldap_strict_readonly, {expiresAt: '2030-01-01'}]
    - [restore, []]
    - [settle]
a restored group that is no longer paused steps in:
  settings: {shipped: false}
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
  settings: {shipped: false, namespaces: [team-b, team-a]}
  steps:
    - [create, blue, {deletionPolicy: Retain}]
    - [create, red, {allowedNamespaces: [team-a], includeGroups: [blue]}]
    - [create, cyd, {passwordPolicy: Ignore, passwordSecretRef: {name: cyd-1}, groups: [red, blue]}]
    - [settle]
    - [delete, blue, background]
    - [settle]
    - [edit, red, {allowedNamespaces: null}]
    - [settle]
a dry-run foresees a missing Secret:
  settings: {shipped: false}
  steps:
    - [create, ann, {passwordPolicy: Manage}]
    - [rest, ann, dry-run]
    - [settle]
    - [rest, ann, '']
    - [settle]
a disabled account that a built-in group protects does not stay Progressing:
  settings: {shipped: false, adoption: IfUnprivileged}
  steps:
    - [create, cyd, {disabled: true}]
    - [settle]
    - [add_by_hand, cyd, lldap_strict_readonly]
    - [settle]
another namespace takes nobody out of a group that includes a renamed one:
  settings: {shipped: false}
  steps:
    - [create, blue, {allowedNamespaces: ['*']}]
    - [create, green, {allowedNamespaces: ['*'], includeGroups: [blue]}]
    - [create, bob, {groups: [blue]}]
    - [settle]
    - [rename_group, blue, name reused]
    - [settle]
a retained user keeps a group although its membership goes with the namespace:
  settings: {shipped: false}
  steps:
    - [create, red, {allowedNamespaces: ['*']}]
    - [create, cyd, {groups: [red], deletionPolicy: Retain}]
    - [create, cyd-red, {}]
    - [settle]
    - [delete_namespace, team-a]
    - [settle]
a built-in group that is included without its consent keeps no revoked member:
  settings: {shipped: false}
  steps:
    - [create, blue, {allowedNamespaces: ['*'], includeGroups: [lldap_admin]}]
    - [create, bob, {groups: [lldap_admin]}]
    - [create, bob-blue, {}]
    - [settle]
    - [delete, bob-blue, background]
    - [settle]
a dry-run foresees that a group is restored from the recycle bin:
  settings: {shipped: false, recycle_bin: true}
  steps:
    - [create, green, {}]
    - [settle]
    - [delete, green, background]
    - [settle]
    - [create, green, {}]
    - [rest, green, dry-run]
    - [settle]
    - [rest, green, '']
    - [settle]
a dry-run of enabling foresees that the first password's Secret is missing:
  settings: {shipped: false}
  steps:
    - [create, cyd, {disabled: true, passwordPolicy: InitialOnly}]
    - [settle]
    - [rest, cyd, dry-run]
    - [edit, cyd, {disabled: null}]
    - [settle]
    - [rest, cyd, '']
    - [settle]
a group that an account only waits for keeps it in no exact group:
  settings: {shipped: false}
  steps:
    - [make_by_hand, ann]
    - [create, green, {exactMembers: true, includeGroups: [lldap_strict_readonly]}]
    - [create, ann, {passwordPolicy: Manage, groups: [lldap_strict_readonly]}]
    - [settle]
    - [add_by_hand, ann, green]
    - [settle]
a user's status follows the deletion of a group that was not Ready:
  settings: {shipped: false, namespaces: [team-b, team-a]}
  steps:
    - [create, blue, {allowedNamespaces: ['*'], includeGroups: [lldap_strict_readonly]}]
    - [create, ann, {groups: [blue, lldap_strict_readonly]}]
    - [edit, lldap_strict_readonly, {allowedNamespaces: [team-b]}]
    - [settle]
    - [rest, blue, dry-run]
    - [delete, blue, background]
    - [settle]
    - [rest, blue, '']
    - [settle]
exactMembers removes a paused and disabled user that was added in lldap:
  settings: {shipped: false}
  steps:
    - [create, red, {exactMembers: true}]
    - [create, ann, {groups: [red], disabled: true}]
    - [settle]
    - [rest, ann, paused]
    - [settle]
    - [add_by_hand, ann, red]
    - [settle]
a membership's dry-run foresees that the account waits for its password:
  settings: {shipped: false}
  steps:
    - [make_by_hand, ann]
    - [create, red, {}]
    - [create, ann, {passwordPolicy: Manage}]
    - [create, ann-red, {}]
    - [rest, ann-red, dry-run]
    - [settle]
    - [rest, ann-red, '']
    - [settle]
the deletion of a disabled user waits for lldap, which may have a group that is not cached:
  settings: {shipped: false}
  steps:
    - [make_by_hand, blue]
    - [create, ann, {deletionPolicy: Retain, disabled: true}]
    - [settle]
    - [stop_lldap]
    - [add_by_hand, ann, blue]
    - [delete, ann, background]
    - [settle]
a member does not leave a group that includes it as soon as its password is set:
  settings: {shipped: false}
  steps:
    - [make_by_hand, ann]
    - [create, red, {}]
    - [create, green, {includeGroups: [red]}]
    - [create, ann, {groups: [red, green], passwordPolicy: Manage}]
    - [settle]
    - [add_by_hand, ann, green]
    - [settle]
    - [edit, ann, {passwordPolicy: Generate}]
    - [edit, ann, {groups: [red]}]
    - [settle]
the generated membership does not take that member out either:
  settings: {shipped: false}
  steps:
    - [make_by_hand, ann]
    - [create, red, {}]
    - [create, green, {includeGroups: [red]}]
    - [create, ann, {groups: [red, green], passwordPolicy: Manage}]
    - [settle]
    - [add_by_hand, ann, green]
    - [settle]
    - [rest, ann, dry-run]
    - [edit, ann, {groups: [red], passwordPolicy: Generate}]
    - [settle]
    - [rest, ann, '']
    - [settle]
that member leaves if its password cannot be set:
  settings: {shipped: false}
  steps:
    - [make_by_hand, ann]
    - [create, red, {}]
    - [create, green, {includeGroups: [red]}]
    - [create, ann, {groups: [red, green], passwordPolicy: Manage}]
    - [settle]
    - [add_by_hand, ann, green]
    - [settle]
    - [edit, ann, {groups: [red]}]
    - [settle]
a user's dry-run names no group that the account cannot join without its password:
  settings: {shipped: false}
  steps:
    - [make_by_hand, ann]
    - [write_secret, ann-1]
    - [create, green, {}]
    - [create, ann, {groups: [green], passwordPolicy: Generate}]
    - [rest, ann, dry-run]
    - [settle]
    - [rest, ann, '']
    - [settle]
a membership with a group's new name does not replace the old name in spec.groups:
  settings: {shipped: false}
  steps:
    - [create, red, {}]
    - [create, bob, {groups: [red]}]
    - [settle]
    - [rename_group, red, '']
    - [settle]
    - [create, bob-red, {}]
    - [settle]
    - [delete, bob-red, background]
    - [settle]
the old name in spec.groups also outlasts the expiry of such a membership:
  settings: {shipped: false}
  steps:
    - [create, red, {}]
    - [create, bob, {groups: [red]}]
    - [settle]
    - [rename_group, red, '']
    - [settle]
    - [create, bob-red, {expiresAt: '2031-01-01'}]
    - [settle]
    - [new_year]
    - [settle]
GenerateOnce does not delete a Secret that Manage has left to people:
  settings: {shipped: false}
  steps:
    - [create, cyd, {passwordPolicy: Generate}]
    - [settle]
    - [edit, cyd, {passwordPolicy: Manage}]
    - [settle]
    - [edit, cyd, {passwordPolicy: GenerateOnce}]
    - [change_password, cyd]
    - [settle]
a policy that came and went during a pause leaves no Secret to people:
  settings: {shipped: false}
  steps:
    - [create, ann, {passwordPolicy: Generate}]
    - [settle]
    - [rest, ann, paused]
    - [edit, ann, {passwordPolicy: Manage}]
    - [write_secret, ann-1]
    - [edit, ann, {passwordPolicy: GenerateOnce}]
    - [rest, ann, '']
    - [settle]
a new object with GenerateOnce moves the first password to its own Secret:
  settings: {shipped: false}
  steps:
    - [create, ann, {passwordPolicy: GenerateOnce, deletionPolicy: Retain}]
    - [settle]
    - [delete, ann, background]
    - [settle]
    - [create, ann, {passwordPolicy: GenerateOnce, passwordSecretRef: {name: ann-2}}]
    - [settle]
a name takes over from the inclusion of a group that is retained in an outage:
  settings: {shipped: false}
  steps:
    - [create, red, {deletionPolicy: Retain, includeGroups: [green]}]
    - [create, green, {}]
    - [create, bob, {groups: [green]}]
    - [settle]
    - [edit, bob, {groups: [red]}]
    - [delete, red, background]
    - [lose_lldap_at_write, 2]
    - [settle]
    - [edit, bob, {groups: []}]
    - [settle]
a first password that was changed goes, although its Secret cannot get its new name:
  settings: {shipped: false}
  steps:
    - [write_secret, ann-2]
    - [create, ann, {passwordPolicy: GenerateOnce}]
    - [settle]
    - [edit, ann, {passwordSecretRef: {name: ann-2}}]
    - [settle]
    - [change_password, ann]
    - [settle]
a user says that a group is missing once the recycle bin has renamed it:
  settings: {shipped: false, deletion_delay: 30, recycle_bin: true}
  steps:
    - [create, red, {}]
    - [create, ann, {groups: [red]}]
    - [settle]
    - [delete, red, background]
    - [settle]
a protected account leaves what spec.groups gave it when its object is deleted with Delete:
  settings: {shipped: false, adoption: IfUnprivileged, namespaces: [team-b, team-a]}
  steps:
    - [create, green, {}]
    - [create, bob, {deletionPolicy: Delete, groups: [green]}]
    - [settle]
    - [add_by_hand, bob, lldap_admin]
    - [delete, bob, background]
    - [settle]
every group counts again when an account is deleted:
  settings: {shipped: false}
  steps:
    - [create, blue, {}]
    - [create, green, {allowedNamespaces: ['*'], includeGroups: [blue]}]
    - [create, cyd, {groups: [blue]}]
    - [settle]
    - [delete, cyd, background]
    - [settle]
a dry run says that a disabled account leaves the built-in group that protected it:
  settings: {shipped: false, adoption: IfUnprivileged, namespaces: [team-b, team-a]}
  steps:
    - [create, ann, {disabled: true}]
    - [settle]
    - [add_by_hand, ann, lldap_admin]
    - [rest, ann, dry-run]
    - [settle]
    - [rest, ann, '']
    - [settle]
another namespace takes nobody out of an including group by leaving a namesake behind:
  settings: {shipped: false, recycle_bin: true}
  steps:
    - [create, red, {}]
    - [create, blue, {allowedNamespaces: ['*'], includeGroups: [red]}]
    - [create, ann, {groups: [red]}]
    - [settle]
    - [rename_group, red, name reused]
    - [settle]
an enabled account that never had a password waits for none, whichever policy enabled it:
  settings: {shipped: false}
  steps:
    - [create, green, {}]
    - [create, bob, {disabled: true}]
    - [settle]
    - [write_secret, bob-1]
    - [force_delete, bob]
    - [create, bob, {}]
    - [settle]
    - [edit, bob, {passwordPolicy: Generate, groups: [green]}]
    - [settle]
a group counts the member that comes back from the recycle bin:
  settings: {shipped: false, recycle_bin: true}
  steps:
    - [create, blue, {}]
    - [create, ann, {}]
    - [settle]
    - [add_by_hand, ann, blue]
    - [delete_all, lldap-system, background]
    - [settle]
    - [create, ann, {}]
    - [settle]
a name that was never granted does not vouch for a member that was added in lldap:
  settings: {shipped: false}
  steps:
    - [create, blue, {exactMembers: true}]
    - [create, ann, {groups: [blue]}]
    - [settle]
    - [add_by_hand, ann, blue]
    - [edit, blue, {allowedNamespaces: ['*']}]
    - [rest, ann, dry-run]
    - [settle]
a first password that was changed loses its Secret although the key changed too:
  settings: {shipped: false}
  steps:
    - [create, ann, {passwordPolicy: GenerateOnce, passwordSecretRef: {name: ann-2}}]
    - [settle]
    - [change_password, ann]
    - [change_key]
    - [settle]
an account that was taken over stays in a group that includes its group:
  settings: {shipped: false}
  steps:
    - [create, green, {allowedNamespaces: ['*']}]
    - [create, red, {includeGroups: [green]}]
    - [create, bob, {deletionPolicy: Retain, groups: [green, red]}]
    - [settle]
    - [delete, bob, background]
    - [settle]
    - [adopt_elsewhere, bob, {groups: [green], passwordPolicy: Manage}]
    - [settle]
a renamed group keeps a member in an including group that it has joined by two inclusions:
  settings: {shipped: false}
  steps:
    - [create, red, {}]
    - [create, green, {}]
    - [create, blue, {allowedNamespaces: ['*'], includeGroups: [red, green]}]
    - [create, ann, {groups: [red, green]}]
    - [settle]
    - [rename_group, green, '']
    - [settle]
    - [edit, ann, {groups: [green]}]
    - [settle]
no inclusion adds an account again while the deletion of its object takes it out:
  settings: {shipped: false}
  steps:
    - [make_by_hand, green]
    - [make_by_hand, bob]
    - [create, blue, {allowedNamespaces: ['*'], includeGroups: [green]}]
    - [create, green, {}]
    - [create, bob, {groups: [blue, green]}]
    - [settle]
    - [delete_all, lldap-system, background]
    - [settle]
a deleted membership waits in dry-run if admission would refuse the name that replaces it:
  settings: {shipped: false}
  steps:
    - [create, blue, {allowedNamespaces: ['*']}]
    - [create, bob, {groups: [blue]}]
    - [create, bob-blue, {}]
    - [deny, blue, 400]
    - [settle]
    - [rest, bob-blue, dry-run]
    - [delete, bob-blue, background]
    - [settle]
a dry run says that a protected account would not get its password:
  settings: {shipped: false, adoption: IfUnprivileged, namespaces: [team-b, team-a]}
  steps:
    - [create, ann, {}]
    - [settle]
    - [add_by_hand, ann, lldap_admin]
    - [rest, ann, dry-run]
    - [edit, ann, {passwordPolicy: Generate}]
    - [settle]
    - [rest, ann, '']
    - [settle]
a dry run knows that a membership would spare a member:
  settings: {shipped: false}
  steps:
    - [create, blue, {allowedNamespaces: [lldap-system], exactMembers: true, includeGroups: [red]}]
    - [create, green, {allowedNamespaces: ['*']}]
    - [create, red, {includeGroups: [green]}]
    - [create, cyd, {deletionPolicy: Retain, groups: [green]}]
    - [settle]
    - [delete, cyd, background]
    - [create, cyd-blue, {}]
    - [rest, cyd-blue, dry-run]
    - [settle]
    - [rest, cyd-blue, '']
    - [settle]
a deletion in dry-run reads the groups of a disabled account, as the real deletion does:
  settings: {shipped: false}
  steps:
    - [create, green, {}]
    - [create, bob, {deletionPolicy: Retain, disabled: true}]
    - [settle]
    - [rest, bob, dry-run]
    - [delete, bob, background]
    - [add_by_hand, bob, green]
    - [settle]
a membership that is deleted in dry-run leaves no reason behind an inclusion:
  settings: {shipped: false}
  steps:
    - [create, red, {}]
    - [create, green, {includeGroups: [red]}]
    - [create, ann, {groups: [red]}]
    - [create, ann-green, {}]
    - [settle]
    - [rest, ann-green, dry-run]
    - [delete, ann-green, background]
    - [settle]
    - [rest, ann-green, '']
    - [settle]
    - [edit, ann, {groups: []}]
    - [settle]
a retained user that is deleted in dry-run leaves no dropped name behind an inclusion:
  settings: {shipped: false}
  steps:
    - [create, red, {}]
    - [create, green, {includeGroups: [red]}]
    - [create, ann, {deletionPolicy: Retain, groups: [red, green]}]
    - [settle]
    - [rest, ann, dry-run]
    - [edit, ann, {groups: [red]}]
    - [delete, ann, background]
    - [settle]
    - [rest, ann, '']
    - [settle]
    - [edit, green, {includeGroups: []}]
    - [settle]
a member whose name admission refuses by now stays through two renamings:
  settings: {shipped: false}
  steps:
    - [create, red, {}]
    - [create, ann, {groups: [red]}]
    - [settle]
    - [rename_group, red, '']
    - [settle]
    - [deny, red, 400]
    - [edit, ann, {groups: [red]}]
    - [settle]
    - [rename_group, red, '']
    - [settle]
a dry run that enables an account says that its Secret is somebody else's:
  settings: {shipped: false}
  steps:
    - [write_secret, ann-1]
    - [create, ann, {expiresAt: '2030-01-01', passwordPolicy: GenerateOnce}]
    - [settle]
    - [rest, ann, dry-run]
    - [edit, ann, {expiresAt: null}]
    - [settle]
    - [rest, ann, '']
    - [settle]
an account of another namespace stays in a group that is about to include it:
  settings: {shipped: false}
  steps:
    - [create, green, {includeGroups: [red]}]
    - [create, red, {allowedNamespaces: ['*']}]
    - [create, bob, {deletionPolicy: Retain, groups: [green]}]
    - [settle]
    - [delete, bob, background]
    - [settle]
    - [adopt_elsewhere, bob, {groups: [green, red]}]
    - [settle]
a deletion in dry-run waits if the account would join an including group:
  settings: {shipped: false}
  steps:
    - [make_by_hand, cyd]
    - [write_secret, cyd-1]
    - [create, green, {includeGroups: [red]}]
    - [create, red, {}]
    - [create, cyd, {deletionPolicy: Retain, passwordPolicy: Generate}]
    - [settle]
    - [add_by_hand, cyd, red]
    - [rest, cyd, dry-run]
    - [delete, cyd, background]
    - [settle]
a retained name outlasts its membership beside an inclusion:
  settings: {shipped: false, namespaces: [team-b, team-a]}
  steps:
    - [make_by_hand, bob]
    - [create, green, {}]
    - [create, red, {deletionPolicy: Retain, includeGroups: [green]}]
    - [create, bob, {deletionPolicy: Retain, groups: [green, red]}]
    - [settle]
    - [create, bob-red, {}]
    - [settle]
    - [delete_namespace, team-b]
    - [settle]
    - [create, bob, {}]
    - [settle]
exact members in a cycle take a user out of the including group too:
  settings: {shipped: false}
  steps:
    - [create, red, {allowedNamespaces: ['*'], exactMembers: true, includeGroups: [green, blue]}]
    - [create, green, {includeGroups: [red]}]
    - [create, blue, {}]
    - [create, ann, {deletionPolicy: Retain, groups: [red]}]
    - [settle]
    - [add_by_hand, ann, blue]
    - [settle]
    - [rename_group, blue, '']
    - [settle]
    - [delete, ann, background]
    - [settle]
a Secret is renamed after the key has changed:
  settings: {shipped: false}
  steps:
    - [create, bob, {passwordPolicy: GenerateOnce}]
    - [settle]
    - [stop_lldap]
    - [change_key]
    - [edit, bob, {passwordSecretRef: {name: bob-2}}]
    - [settle]
a first password outlasts a crash and a new key:
  settings: {shipped: false}
  steps:
    - [create, blue, {}]
    - [settle]
    - [create, ann, {passwordPolicy: GenerateOnce}]
    - [crash_at_write, 8]
    - [change_key]
    - [settle]
lldap is restored to before a first password that waited for its Secret:
  settings: {shipped: false}
  steps:
    - [write_secret, cyd-1]
    - [create, blue, {}]
    - [create, cyd, {passwordPolicy: GenerateOnce}]
    - [settle]
    - [back_up_lldap]
    - [delete_secret, cyd-1]
    - [settle]
    - [restore_lldap]
    - [settle]
a Secret is renamed after a new key and a crash:
  settings: {shipped: false}
  steps:
    - [create, bob, {passwordPolicy: GenerateOnce}]
    - [settle]
    - [change_key]
    - [crash_at_write, 8]
    - [edit, bob, {passwordSecretRef: {name: bob-2}}]
    - [settle]
an account that was once disabled waits for the password of its next object:
  settings: {shipped: false}
  steps:
    - [write_secret, ann-1]
    - [create, ann, {expiresAt: '2030-01-01'}]
    - [settle]
    - [edit, ann, {expiresAt: null}]
    - [settle]
    - [force_delete, ann]
    - [create, ann, {groups: [lldap_admin], passwordPolicy: Generate}]
    - [settle]
a retained name takes over from a retained inclusion:
  settings: {shipped: false}
  steps:
    - [create, red, {deletionPolicy: Retain, includeGroups: [green]}]
    - [create, green, {allowedNamespaces: [team-a]}]
    - [create, cyd, {deletionPolicy: Retain, groups: [red, green]}]
    - [settle]
    - [stop_lldap]
    - [delete, red, background]
    - [delete, cyd, background]
    - [settle]
an account that was once disabled waits for its password after a restore:
  settings: {shipped: false}
  steps:
    - [write_secret, cyd-1]
    - [create, cyd, {disabled: true, passwordPolicy: Generate}]
    - [edit, lldap_strict_readonly, {allowedNamespaces: [team-a]}]
    - [settle]
    - [edit, cyd, {disabled: null}]
    - [lose_lldap_at_write, 1]
    - [create, cyd-lldap_strict_readonly, {}]
    - [restore, []]
    - [settle]
a retained name takes over from a retained membership of a renamed group:
  settings: {shipped: false, namespaces: [team-b, team-a]}
  steps:
    - [create, green, {deletionPolicy: Retain}]
    - [create, bob, {groups: [green]}]
    - [edit, bob, {deletionPolicy: Retain}]
    - [create, bob-green, {deletionPolicy: Retain}]
    - [settle]
    - [rename_group, green, name reused]
    - [settle]
    - [delete_all, team-b, background]
    - [settle]
a former name keeps a member when its membership goes:
  settings: {shipped: false}
  steps:
    - [create, red, {}]
    - [create, bob, {groups: [red]}]
    - [create, bob-red, {}]
    - [settle]
    - [rename_group, red, '']
    - [settle]
    - [delete, bob-red, background]
    - [settle]
lldap is restored to before a first password, beside a group made by hand:
  settings: {shipped: false}
  steps:
    - [make_by_hand, blue]
    - [write_secret, bob-1]
    - [create, bob, {passwordPolicy: GenerateOnce}]
    - [settle]
    - [back_up_lldap]
    - [delete_secret, bob-1]
    - [settle]
    - [restore_lldap]
    - [settle]
a membership that may not join takes over from no name:
  settings: {shipped: false}
  steps:
    - [create, blue, {}]
    - [create, cyd, {groups: [blue]}]
    - [settle]
    - [rest, blue, dry-run]
    - [edit, cyd, {deletionPolicy: Retain}]
    - [delete, cyd, background]
    - [settle]
    - [adopt_elsewhere, cyd, {groups: [blue]}]
    - [settle]
    - [create, cyd-blue, {}]
    - [settle]
    - [rest, cyd, paused]
    - [settle]
of two groups of one name in the recycle bin, the one that was deleted last comes back:
  settings: {shipped: false, recycle_bin: true}
  steps:
    - [create, green, {}]
    - [settle]
    - [rename_group, green, onto a name that was deleted]
    - [settle]
    - [delete, green, background]
    - [settle]
    - [create, green, {}]
    - [settle]
a membership that went without its finalizer is retained, also by a restore:
  settings: {shipped: false}
  steps:
    - [create, red, {}]
    - [create, ann, {}]
    - [create, ann-red, {}]
    - [settle]
    - [force_delete, ann-red]
    - [settle]
    - [restore, []]
    - [settle]
an older database has the first password from before a reset:
  settings: {shipped: false, dates: none}
  steps:
    - [create, ann, {passwordPolicy: GenerateOnce}]
    - [settle]
    - [back_up_lldap]
    - [reset_password, ann]
    - [settle]
    - [restore_lldap]
    - [settle]
a person's password outlasts a late Secret and an upgrade of lldap:
  settings: {shipped: false, dates: none}
  steps:
    - [create, ann, {passwordPolicy: InitialOnly}]
    - [settle]
    - [change_password, ann]
    - [write_secret, ann-1]
    - [settle]
    - [upgrade_lldap]
    - [settle]
entries go back into the recycle bin after a restore of lldap, and return without an attribute:
  settings: {shipped: false, recycle_bin: true}
  steps:
    - [create, red, {attribute: '1'}]
    - [create, ann, {attribute: '2'}]
    - [settle]
    - [add_by_hand, ann, red]
    - [settle]
    - [back_up_lldap]
    - [delete_all, lldap-system, background]
    - [settle]
    - [restore_lldap]
    - [settle]
    - [create, ann, {}]
    - [create, red, {}]
    - [settle]
an account is created, and a crash and a restore come before it joins its groups:
  settings: {shipped: false}
  steps:
    - [edit, lldap_strict_readonly, {allowedNamespaces: [team-a]}]
    - [create, cyd, {groups: [lldap_strict_readonly], passwordPolicy: Manage}]
    - [crash_at_write, 6]
    - [restore, []]
    - [settle]
a paused group in a cycle of inclusions keeps nobody whom the cycle alone would keep:
  settings: {shipped: false}
  steps:
    - [make_by_hand, cyd]
    - [create, green, {includeGroups: [red]}]
    - [create, red, {allowedNamespaces: ['*'], includeGroups: [green]}]
    - [create, cyd, {groups: [red]}]
    - [settle]
    - [rest, red, paused]
    - [delete, cyd, background]
    - [settle]
a protected account that expires leaves the group that includes its built-in group:
  settings: {shipped: false, adoption: IfUnprivileged}
  steps:
    - [create, green, {includeGroups: [lldap_strict_readonly]}]
    - [create, cyd, {expiresAt: '2031-01-01'}]
    - [settle]
    - [add_by_hand, cyd, lldap_strict_readonly]
    - [settle]
    - [new_year]
    - [settle]
a generated membership that was admitted outlasts its LldapUser for a moment:
  settings: {shipped: false}
  steps:
    - [create, bob, {disabled: true, groups: [lldap_strict_readonly]}]
    - [settle]
    - [deny, lldap_strict_readonly, 403]
    - [force_delete, bob]
    - [create, bob, {groups: [lldap_strict_readonly]}]
    - [settle]
an edited Secret and a restore show no change of the password, with dates none:
  settings: {shipped: false, dates: none}
  steps:
    - [create, ann, {passwordPolicy: GenerateOnce}]
    - [settle]
    - [stop_operator]
    - [write_secret, ann-1]
    - [restore, []]
    - [settle]
an edited Secret and a restore show no change of the password, with dates seconds:
  settings: {shipped: false, dates: seconds}
  steps:
    - [create, ann, {passwordPolicy: GenerateOnce}]
    - [settle]
    - [stop_operator]
    - [write_secret, ann-1]
    - [restore, []]
    - [settle]
an interrupted reset is given up if lldap has no dates:
  settings: {shipped: false, dates: none}
  steps:
    - [make_by_hand, ann]
    - [create, ann, {passwordPolicy: GenerateOnce}]
    - [settle]
    - [reset_password, ann]
    - [crash_at_write, 3]
    - [settle]
a changed password is set back although a group has read the account before the poll:
  settings: {shipped: false}
  steps:
    - [create, blue, {allowedNamespaces: ['*']}]
    - [create, ann, {groups: [blue, lldap_admin], passwordPolicy: Generate}]
    - [edit, lldap_admin, {allowedNamespaces: [team-a]}]
    - [settle]
    - [change_password, ann]
    - [edit, blue, {includeGroups: [lldap_admin]}]
    - [settle]
a generated Secret outlasts a new key, since no date shows the person's new password:
  settings: {shipped: false, dates: none}
  steps:
    - [create, ann, {passwordPolicy: GenerateOnce}]
    - [settle]
    - [change_key]
    - [change_password, ann]
    - [settle]
an account is enabled and retained in one step:
  settings: {shipped: false}
  steps:
    - [create, bob, {deletionPolicy: Retain, disabled: true}]
    - [settle]
    - [edit, bob, {disabled: null}]
    - [delete, bob, background]
    - [settle]
an admin without a password is disabled and enabled, and then gets a first password:
  settings: {shipped: false}
  steps:
    - [create, ann, {groups: [lldap_admin]}]
    - [settle]
    - [edit, ann, {disabled: true}]
    - [settle]
    - [write_secret, ann-1]
    - [edit, ann, {disabled: null, passwordPolicy: InitialOnly}]
    - [settle]
an account that waited for its password joins the including group when its object goes:
  settings: {shipped: false}
  steps:
    - [make_by_hand, ann]
    - [create, red, {}]
    - [create, ann, {passwordPolicy: Manage}]
    - [settle]
    - [add_by_hand, ann, red]
    - [create, green, {includeGroups: [red]}]
    - [settle]
    - [delete, ann, background]
    - [settle]
a membership is written while its adopted user gives the group back:
  settings: {shipped: false}
  steps:
    - [make_by_hand, cyd]
    - [create, green, {allowedNamespaces: [team-a]}]
    - [create, cyd, {groups: [green]}]
    - [settle]
    - [stop_lldap]
    - [delete, cyd, background]
    - [create, cyd-green, {}]
    - [settle]
    - [delete, cyd-green, background]
    - [settle]
a retained account leaves the included group that kept it in an exact group:
  settings: {shipped: false}
  steps:
    - [create, green, {allowedNamespaces: [team-a], exactMembers: true, includeGroups: [red]}]
    - [create, red, {}]
    - [create, bob, {deletionPolicy: Retain, groups: [green, red]}]
    - [settle]
    - [delete, bob, background]
    - [settle]
    - [hand_over, red]
    - [settle]
the dry run of a group in the recycle bin uses the name that it gets back:
  settings: {shipped: false, recycle_bin: true}
  steps:
    - [create, red, {allowedNamespaces: [team-a], includeGroups: [blue]}]
    - [create, blue, {}]
    - [create, bob, {groups: [red]}]
    - [settle]
    - [delete_namespace, team-a]
    - [settle]
    - [create, blue, {allowedNamespaces: ['*'], includeGroups: [red]}]
    - [rest, blue, dry-run]
    - [settle]
    - [rest, blue, '']
    - [settle]
without dates, a first password that a dry run saw fail is given up hours later:
  settings: {shipped: false, dates: none}
  steps:
    - [write_secret, cyd-1]
    - [create, red, {exactMembers: true}]
    - [create, cyd, {passwordPolicy: GenerateOnce}]
    - [rest, cyd, dry-run]
    - [settle]
    - [rest, cyd, '']
    - [settle]
the key and the password change while the account has no object:
  settings: {shipped: false}
  steps:
    - [create, cyd, {deletionPolicy: Retain, passwordPolicy: Generate}]
    - [settle]
    - [delete, cyd, background]
    - [settle]
    - [change_key]
    - [create, cyd, {passwordPolicy: GenerateOnce}]
    - [change_password, cyd]
    - [settle]
a name that admission denies after a restore leaves the member only included:
  settings: {shipped: false}
  steps:
    - [create, red, {includeGroups: [green]}]
    - [create, green, {}]
    - [create, bob, {expiresAt: '2030-01-01', groups: [red, green]}]
    - [settle]
    - [deny, red, 400]
    - [restore, []]
    - [edit, bob, {expiresAt: '2031-01-01'}]
    - [settle]
    - [edit, bob, {groups: [red]}]
    - [settle]
the dry run of a protected account names the groups that it leaves:
  settings: {shipped: false, adoption: IfUnprivileged, namespaces: [team-b, team-a]}
  steps:
    - [create, blue, {allowedNamespaces: ['*']}]
    - [create, bob, {groups: [blue]}]
    - [settle]
    - [add_by_hand, bob, lldap_admin]
    - [rest, bob, dry-run]
    - [edit, bob, {disabled: true}]
    - [settle]
    - [rest, bob, '']
    - [settle]
a membership is written together with the inclusion of its group:
  settings: {shipped: false, namespaces: [team-b, team-a]}
  steps:
    - [make_by_hand, bob]
    - [create, blue, {allowedNamespaces: [team-b], includeGroups: [green, red]}]
    - [create, green, {}]
    - [create, red, {}]
    - [create, bob, {groups: [green]}]
    - [settle]
    - [create, bob-red, {}]
    - [edit, blue, {includeGroups: [red]}]
    - [settle]
an account that waited for its password joins through a group that is being deleted:
  settings: {shipped: false, deletion_delay: 30}
  steps:
    - [make_by_hand, red]
    - [make_by_hand, cyd]
    - [create, blue, {}]
    - [create, green, {allowedNamespaces: [team-a], includeGroups: [blue, red]}]
    - [create, cyd, {passwordPolicy: Manage}]
    - [settle]
    - [add_by_hand, cyd, blue]
    - [add_by_hand, cyd, red]
    - [delete_all, team-a, background]
    - [settle]
a retained admin waits for the paused object of its built-in group:
  settings: {shipped: false, adoption: IfUnprivileged}
  steps:
    - [create, blue, {}]
    - [create, cyd, {deletionPolicy: Retain, groups: [blue]}]
    - [settle]
    - [add_by_hand, cyd, lldap_admin]
    - [edit, blue, {exactMembers: true}]
    - [rest, lldap_admin, paused]
    - [delete, cyd, background]
    - [settle]
a lock-out without dates is not known after an upgrade of lldap:
  settings: {shipped: false, dates: none}
  steps:
    - [create, cyd, {deletionPolicy: Retain}]
    - [settle]
    - [edit, cyd, {disabled: true}]
    - [delete, cyd, background]
    - [settle]
    - [upgrade_lldap]
    - [create, cyd, {}]
    - [settle]
    - [edit, cyd, {passwordPolicy: GenerateOnce}]
    - [settle]
without dates, an account that the operator gave no password returns like a new one:
  settings: {shipped: false, dates: none, recycle_bin: true}
  steps:
    - [create, cyd, {}]
    - [settle]
    - [delete, cyd, background]
    - [settle]
    - [create, cyd, {groups: [green], passwordPolicy: Manage}]
    - [create, green, {allowedNamespaces: ['*']}]
    - [settle]
an inclusion keeps an account that waits for its password in an exact group:
  settings: {shipped: false}
  steps:
    - [make_by_hand, bob]
    - [write_secret, bob-1]
    - [create, green, {exactMembers: true, includeGroups: [red]}]
    - [create, red, {}]
    - [create, bob, {passwordPolicy: Generate}]
    - [settle]
    - [add_by_hand, bob, red]
    - [add_by_hand, bob, green]
    - [settle]
a withdrawn reset leaves a first password due:
  settings: {shipped: false}
  steps:
    - [create, red, {}]
    - [create, bob, {}]
    - [settle]
    - [reset_password, bob]
    - [edit, bob, {passwordPolicy: GenerateOnce}]
    - [lose_lldap_at_write, 2]
    - [withdraw_reset, bob]
    - [settle]
a name that admission denies after a restore leaves a member by hand alone:
  settings: {shipped: false}
  steps:
    - [create, red, {}]
    - [create, ann, {disabled: true, groups: [red]}]
    - [settle]
    - [add_by_hand, ann, red]
    - [restore, []]
    - [deny, red, 400]
    - [edit, ann, {disabled: null}]
    - [settle]
    - [edit, ann, {groups: []}]
    - [settle]
a second cluster does not put back a record that the first has erased:
  settings: {shipped: false, dates: none}
  steps:
    - [write_secret, cyd-1]
    - [create, cyd, {groups: [lldap_strict_readonly], passwordPolicy: Manage}]
    - [create, ann, {}]
    - [edit, lldap_strict_readonly, {allowedNamespaces: [team-a]}]
    - [settle]
    - [claim_in_second_cluster, ann]
    - [change_password, cyd]
    - [edit, lldap_strict_readonly, {allowedNamespaces: []}]
    - [settle]
    - [add_by_hand, cyd, lldap_strict_readonly]
    - [settle]
a member that an exact group keeps through a cycle is included in turn:
  settings: {shipped: false}
  steps:
    - [create, green, {includeGroups: [red]}]
    - [create, red, {exactMembers: true, includeGroups: [green]}]
    - [create, ann, {deletionPolicy: Retain, groups: [green, red]}]
    - [settle]
    - [delete, ann, background]
    - [settle]
    - [rest, green, dry-run]
    - [create, ann, {}]
    - [settle]
a group in the recycle bin remembers an account that is retained in the same step:
  settings: {shipped: false, namespaces: [team-b, team-a], recycle_bin: true}
  steps:
    - [create, red, {}]
    - [create, ann, {deletionPolicy: Retain, groups: [red]}]
    - [settle]
    - [delete_all, team-b, background]
    - [settle]
    - [create, red, {}]
    - [settle]
a group that was kept for a name is left once admission has answered:
  settings: {shipped: false}
  steps:
    - [write_secret, ann-1]
    - [create, blue, {allowedNamespaces: ['*'], includeGroups: [green]}]
    - [create, green, {}]
    - [create, ann, {groups: [blue]}]
    - [settle]
    - [force_delete, ann]
    - [lose_lldap_at_write, 1]
    - [create, ann, {groups: [green], passwordPolicy: Generate}]
    - [settle]
without dates, a first password that a dry run saw fail lapses:
  settings: {shipped: false, dates: none}
  steps:
    - [create, bob, {passwordPolicy: InitialOnly}]
    - [rest, bob, dry-run]
    - [settle]
    - [rest, bob, '']
    - [settle]
a status goes back to the one that the cache still has:
  settings: {shipped: false, namespaces: [team-b, team-a]}
  steps:
    - [create, red, {allowedNamespaces: ['*'], includeGroups: [blue]}]
    - [create, blue, {}]
    - [create, bob, {disabled: true}]
    - [settle]
    - [stop_operator]
    - [add_by_hand, bob, red]
    - [edit, blue, {allowedNamespaces: []}]
    - [settle]
an expired membership leaves an account without an object in an exact group:
  settings: {shipped: false}
  steps:
    - [create, green, {allowedNamespaces: ['*'], exactMembers: true}]
    - [create, cyd, {groups: [green]}]
    - [settle]
    - [force_delete, cyd]
    - [create, cyd-green, {}]
    - [edit, cyd-green, {expiresAt: '2031-01-01'}]
    - [settle]
    - [new_year]
    - [settle]
a user is paused between leaving one group and naming another:
  settings: {shipped: false}
  steps:
    - [create, green, {allowedNamespaces: ['*'], includeGroups: [blue]}]
    - [create, blue, {}]
    - [create, cyd, {groups: [blue]}]
    - [settle]
    - [edit, cyd, {groups: [green]}]
    - [lose_lldap_at_write, 1]
    - [rest, cyd, paused]
    - [settle]
a group in the recycle bin remembers a retained member whose record was erased:
  settings: {shipped: false, recycle_bin: true}
  steps:
    - [create, red, {}]
    - [create, bob, {}]
    - [create, cyd, {deletionPolicy: Retain}]
    - [settle]
    - [delete, cyd, background]
    - [settle]
    - [adopt_elsewhere, cyd, {deletionPolicy: Retain, groups: [green, red]}]
    - [settle]
    - [erase_grants, cyd]
    - [delete_all, lldap-system, background]
    - [settle]
    - [create, red, {}]
    - [settle]
a refused membership does not take over an inclusion while the objects are restored:
  settings: {shipped: false}
  steps:
    - [create, red, {allowedNamespaces: ['*']}]
    - [create, green, {includeGroups: [red]}]
    - [create, cyd, {groups: [red]}]
    - [settle]
    - [restore, []]
    - [reconcile, 3]
    - [create, cyd-green, {}]
    - [settle]
an account that is enabled while lldap gains dates may have a password:
  settings: {shipped: false, dates: none}
  steps:
    - [create, ann, {disabled: true, passwordPolicy: InitialOnly}]
    - [settle]
    - [edit, ann, {disabled: null}]
    - [upgrade_lldap]
    - [settle]
an older database without a password is not taken for a rollback:
  settings: {shipped: false}
  steps:
    - [create, ann, {passwordPolicy: InitialOnly}]
    - [settle]
    - [back_up_lldap]
    - [change_password, ann]
    - [settle]
    - [restore_lldap]
    - [settle]
a lock-out is withdrawn after it has taken the groups:
  settings: {shipped: false}
  steps:
    - [create, blue, {}]
    - [create, cyd, {deletionPolicy: Retain, groups: [blue]}]
    - [settle]
    - [delete, cyd, background]
    - [settle]
    - [create, cyd, {disabled: true, groups: [blue], passwordPolicy: Manage}]
    - [lose_lldap_at_write, 2]
    - [edit, cyd, {disabled: null}]
    - [settle]
a reverted LldapUser is a new object that has to set the password:
  settings: {shipped: false, deletion_delay: 30, recycle_bin: true}
  steps:
    - [write_secret, ann-1]
    - [create, blue, {}]
    - [create, ann, {groups: [blue], passwordPolicy: Generate}]
    - [settle]
    - [revert, ann]
    - [edit, blue, {allowedNamespaces: ['*']}]
    - [settle]
a dry run lets a retained user go while lldap is down:
  settings: {shipped: false}
  steps:
    - [create, bob, {deletionPolicy: Retain}]
    - [settle]
    - [rest, bob, dry-run]
    - [settle]
    - [stop_lldap]
    - [delete, bob, orphan]
    - [rest, bob, '']
    - [settle]
a retained user goes before its name counts, and is only included:
  settings: {shipped: false}
  steps:
    - [create, red, {includeGroups: [blue]}]
    - [create, blue, {allowedNamespaces: ['*'], includeGroups: [red]}]
    - [create, cyd, {deletionPolicy: Retain, groups: [red, blue]}]
    - [settle]
    - [stop_lldap]
    - [delete, cyd, background]
    - [edit, red, {allowedNamespaces: ['*']}]
    - [settle]
    - [edit, blue, {exactMembers: true}]
    - [settle]
a retained user goes before its name counts, and stays a member by hand:
  settings: {shipped: false}
  steps:
    - [create, red, {}]
    - [create, cyd, {deletionPolicy: Retain, groups: [red]}]
    - [settle]
    - [add_by_hand, cyd, red]
    - [settle]
    - [stop_lldap]
    - [delete, cyd, background]
    - [edit, red, {allowedNamespaces: ['*']}]
    - [settle]
    - [create, cyd, {}]
    - [settle]
the recycle bin locks an account out again after an upgrade of lldap:
  settings: {shipped: false, dates: none, recycle_bin: true}
  steps:
    - [create, ann, {}]
    - [settle]
    - [delete, ann, background]
    - [settle]
    - [stop_operator]
    - [upgrade_lldap]
    - [create, ann, {passwordPolicy: InitialOnly}]
    - [settle]
an adopted account keeps the group of a membership that is retained with it:
  settings: {shipped: false}
  steps:
    - [make_by_hand, cyd]
    - [create, green, {allowedNamespaces: [team-a]}]
    - [create, cyd, {groups: [green]}]
    - [create, cyd-green, {deletionPolicy: Retain}]
    - [settle]
    - [delete_all, team-a, background]
    - [settle]
    - [create, cyd, {}]
    - [settle]
an adopted account keeps the group of a membership that was retained before:
  settings: {shipped: false}
  steps:
    - [make_by_hand, cyd]
    - [create, green, {allowedNamespaces: [team-a]}]
    - [create, cyd, {groups: [green]}]
    - [create, cyd-green, {deletionPolicy: Retain}]
    - [settle]
    - [delete, cyd-green, background]
    - [settle]
    - [delete_all, team-a, background]
    - [settle]
an adopted account and its retained membership go with their namespace:
  settings: {shipped: false}
  steps:
    - [make_by_hand, cyd]
    - [create, green, {allowedNamespaces: [team-a]}]
    - [create, cyd, {groups: [green]}]
    - [create, cyd-green, {deletionPolicy: Retain}]
    - [settle]
    - [stop_operator]
    - [delete_namespace, team-a]
    - [settle]
    - [create, cyd, {}]
    - [settle]
a group in the recycle bin remembers a retained name that took over from a membership:
  settings: {shipped: false, recycle_bin: true}
  steps:
    - [create, red, {}]
    - [create, bob, {deletionPolicy: Retain, groups: [red]}]
    - [create, bob-red, {}]
    - [settle]
    - [delete_all, lldap-system, background]
    - [settle]
    - [create, red, {}]
    - [settle]
a protected account leaves an including group while its disabled object waits:
  settings: {shipped: false, adoption: IfUnprivileged, namespaces: [team-b, team-a]}
  steps:
    - [create, blue, {allowedNamespaces: ['*'], includeGroups: [lldap_admin]}]
    - [create, bob, {}]
    - [edit, lldap_admin, {allowedNamespaces: [team-a]}]
    - [settle]
    - [rest, bob, paused]
    - [edit, bob, {disabled: true}]
    - [delete, bob, background]
    - [add_by_hand, bob, lldap_admin]
    - [settle]
    - [rest, bob, '']
    - [settle]
an account that is handed over is protected while its built-in group rests:
  settings: {shipped: false, adoption: IfUnprivileged}
  steps:
    - [create, bob, {groups: [lldap_strict_readonly], passwordPolicy: Generate}]
    - [rest, lldap_strict_readonly, dry-run]
    - [settle]
    - [hand_over, bob]
    - [settle]
    - [rest, lldap_strict_readonly, '']
    - [settle]
a name is removed while an included group of another namespace is retained:
  settings: {shipped: false}
  steps:
    - [create, blue, {allowedNamespaces: ['*'], deletionPolicy: Retain}]
    - [create, red, {includeGroups: [blue]}]
    - [create, bob, {groups: [blue, red]}]
    - [settle]
    - [force_delete, bob]
    - [create, bob, {groups: [blue]}]
    - [delete, blue, background]
    - [settle]
a Secret is renamed after a crash that followed its password:
  settings: {shipped: false}
  steps:
    - [create, red, {}]
    - [create, cyd, {groups: [blue], passwordPolicy: GenerateOnce}]
    - [settle]
    - [reset_password, cyd]
    - [rest, red, paused]
    - [crash_at_write, 6]
    - [edit, cyd, {passwordSecretRef: {name: cyd-2}}]
    - [settle]
a group includes an account before its new object has taken it:
  settings: {shipped: false}
  steps:
    - [create, bob, {deletionPolicy: Retain}]
    - [settle]
    - [delete, bob, background]
    - [add_by_hand, bob, lldap_admin]
    - [settle]
    - [stop_operator]
    - [create, green, {includeGroups: [lldap_admin]}]
    - [create, bob, {passwordPolicy: Manage}]
    - [settle]
the dry run of a user follows the deletion of a group that it names:
  settings: {shipped: false}
  steps:
    - [create, blue, {deletionPolicy: Retain}]
    - [create, green, {includeGroups: [blue, lldap_strict_readonly]}]
    - [create, cyd, {}]
    - [edit, lldap_strict_readonly, {allowedNamespaces: [team-a]}]
    - [edit, cyd, {groups: [blue, lldap_strict_readonly]}]
    - [settle]
    - [edit, cyd, {groups: [blue]}]
    - [restore, []]
    - [rest, cyd, dry-run]
    - [settle]
    - [delete, blue, background]
    - [settle]
    - [rest, cyd, '']
    - [settle]
a deletion in dry-run ends once an exact group has done its work:
  settings: {shipped: false}
  steps:
    - [create, green, {exactMembers: true}]
    - [create, ann, {deletionPolicy: Retain, expiresAt: '2030-01-01'}]
    - [settle]
    - [rest, ann, dry-run]
    - [add_by_hand, ann, green]
    - [delete, ann, background]
    - [settle]
an inclusion by a former name outlasts a restore beside a name:
  settings: {shipped: false}
  steps:
    - [create, green, {allowedNamespaces: ['*'], includeGroups: [blue]}]
    - [create, blue, {}]
    - [create, cyd, {groups: [green, blue, lldap_strict_readonly]}]
    - [edit, lldap_strict_readonly, {allowedNamespaces: [team-a]}]
    - [settle]
    - [rename_group, blue, onto a name that was deleted]
    - [settle]
    - [force_delete, cyd]
    - [restore, []]
    - [create, cyd, {groups: [blue]}]
    - [settle]
an adopted account keeps the group that it had before its name and its membership:
  settings: {shipped: false}
  steps:
    - [make_by_hand, green]
    - [make_by_hand, bob]
    - [create, green, {}]
    - [create, bob, {groups: [green]}]
    - [add_by_hand, bob, green]
    - [create, bob-green-2, {}]
    - [settle]
    - [delete_all, lldap-system, background]
    - [settle]
a retained user in dry-run waits until its name has taken a membership over:
  settings: {shipped: false}
  steps:
    - [create, green, {}]
    - [create, bob, {deletionPolicy: Retain, groups: [green]}]
    - [create, bob-green, {}]
    - [settle]
    - [rest, bob, dry-run]
    - [delete, bob, background]
    - [settle]
    - [rest, bob, '']
    - [settle]
    - [delete, bob-green, background]
    - [settle]
an inclusion moves to a group of another namespace that is retained:
  settings: {shipped: false}
  steps:
    - [create, green, {includeGroups: [lldap_admin]}]
    - [create, blue, {allowedNamespaces: [lldap-system], deletionPolicy: Retain}]
    - [create, ann, {groups: [blue, lldap_admin]}]
    - [settle]
    - [edit, green, {includeGroups: [blue]}]
    - [delete, blue, background]
    - [settle]
an including group hears of a renaming that had to wait:
  settings: {shipped: false, deletion_delay: 30, namespaces: [team-b, team-a]}
  steps:
    - [create, blue, {allowedNamespaces: [team-b], includeGroups: [red]}]
    - [create, red, {}]
    - [settle]
    - [rename_group, red, onto a name that is being freed]
    - [settle]
    - [delete, red, background]
    - [settle]
a name ends before the new object of its group includes the user:
  settings: {shipped: false}
  steps:
    - [create, blue, {allowedNamespaces: [lldap-system]}]
    - [create, green, {}]
    - [create, red, {}]
    - [create, ann, {groups: [blue]}]
    - [settle]
    - [edit, green, {includeGroups: [blue]}]
    - [force_delete, blue]
    - [stop_lldap]
    - [create, blue, {allowedNamespaces: ['*'], includeGroups: [green, red]}]
    - [edit, ann, {groups: [red]}]
    - [settle]
a record from an older database is put back when somebody erases it:
  settings: {shipped: false}
  steps:
    - [create, green, {allowedNamespaces: [team-a], includeGroups: [blue]}]
    - [create, blue, {}]
    - [create, cyd, {groups: [blue]}]
    - [settle]
    - [back_up_lldap]
    - [delete, blue, background]
    - [settle]
    - [restore_lldap]
    - [settle]
    - [erase_grants, cyd]
    - [settle]
an account that was disabled without dates waits for its password after an upgrade:
  settings: {shipped: false, dates: none}
  steps:
    - [create, green, {}]
    - [create, ann, {disabled: true}]
    - [settle]
    - [upgrade_lldap]
    - [force_delete, ann]
    - [create, ann, {passwordPolicy: Manage}]
    - [edit, ann, {groups: [green]}]
    - [settle]
a membership's status says that it gave the group once record and memory are lost:
  settings: {shipped: false, adoption: IfUnprivileged, namespaces: [team-b, team-a]}
  steps:
    - [create, red, {deletionPolicy: Retain}]
    - [create, bob, {groups: [red, blue], passwordPolicy: GenerateOnce}]
    - [create, bob-red, {}]
    - [settle]
    - [add_by_hand, bob, lldap_admin]
    - [erase_grants, bob]
    - [delete_all, team-b, background]
    - [crash_at_write, 2]
    - [settle]
an exact group removes a retained account whose new object is paused:
  settings: {shipped: false}
  steps:
    - [create, green, {allowedNamespaces: ['*']}]
    - [create, cyd, {groups: [green]}]
    - [settle]
    - [edit, cyd, {deletionPolicy: Retain}]
    - [delete, cyd, background]
    - [settle]
    - [create, cyd, {}]
    - [rest, cyd, paused]
    - [edit, green, {exactMembers: true}]
    - [settle]
a reset that the policy ignores stays ignored for a protected account:
  settings: {shipped: false, adoption: IfUnprivileged}
  steps:
    - [make_by_hand, cyd]
    - [create, cyd, {}]
    - [settle]
    - [write_secret, cyd-1]
    - [add_by_hand, cyd, lldap_admin]
    - [reset_password, cyd]
    - [settle]
    - [edit, cyd, {passwordPolicy: GenerateOnce}]
    - [settle]
a name keeps a group that included the account before its object came:
  settings: {shipped: false, deletion_delay: 30}
  steps:
    - [write_secret, bob-1]
    - [create, green, {}]
    - [create, blue, {allowedNamespaces: ['*'], exactMembers: true}]
    - [create, bob, {expiresAt: '2031-01-01', groups: [green], passwordPolicy: InitialOnly}]
    - [settle]
    - [back_up_lldap]
    - [delete, bob, background]
    - [settle]
    - [restore_lldap]
    - [settle]
    - [create, bob, {groups: [blue], passwordPolicy: Generate}]
    - [edit, blue, {includeGroups: [green]}]
    - [settle]
an account from the recycle bin is enabled before a crash and a pause:
  settings: {shipped: false, dates: none, recycle_bin: true}
  steps:
    - [create, red, {allowedNamespaces: ['*']}]
    - [create, cyd, {}]
    - [settle]
    - [delete, cyd, background]
    - [settle]
    - [create, cyd, {passwordPolicy: Generate}]
    - [crash_at_write, 6]
    - [rest, cyd, paused]
    - [settle]
    - [create, cyd-red, {}]
    - [settle]
an older database takes a group out of the recycle bin, and a crash forgets that:
  settings: {shipped: false, recycle_bin: true}
  steps:
    - [create, green, {attribute: '1'}]
    - [settle]
    - [back_up_lldap]
    - [delete, green, background]
    - [settle]
    - [restore_lldap]
    - [crash_at_write, 8]
    - [settle]
    - [create, green, {}]
    - [settle]
a deletion in dry-run ends before its built-in group is paused:
  settings: {shipped: false, adoption: IfUnprivileged}
  steps:
    - [create, cyd, {deletionPolicy: Retain, disabled: true}]
    - [settle]
    - [add_by_hand, cyd, lldap_admin]
    - [rest, cyd, dry-run]
    - [delete, cyd, background]
    - [lose_lldap_at_write, 3]
    - [rest, lldap_admin, paused]
    - [settle]
an adopted account gives back only what a membership gave, though its record was erased:
  settings: {shipped: false}
  steps:
    - [make_by_hand, ann]
    - [create, red, {}]
    - [create, green, {}]
    - [create, ann, {}]
    - [settle]
    - [add_by_hand, ann, green]
    - [settle]
    - [create, ann-red, {}]
    - [create, ann-green, {}]
    - [settle]
    - [stop_operator]
    - [erase_grants, ann]
    - [settle]
    - [edit, ann, {groups: [red, green]}]
    - [delete, ann-red, background]
    - [delete, ann-green, background]
    - [settle]
    - [delete, ann, background]
    - [settle]
access names a membership in dry-run whose record was erased:
  settings: {shipped: false}
  steps:
    - [create, ann, {}]
    - [create, ann-lldap_admin, {}]
    - [settle]
    - [rest, ann-lldap_admin, dry-run]
    - [erase_grants, ann]
    - [rest, ann, paused]
    - [settle]
a retained user's dry run names the exact group that removes it:
  settings: {shipped: false}
  steps:
    - [create, red, {exactMembers: true}]
    - [create, ann, {deletionPolicy: Retain, groups: [red, lldap_admin]}]
    - [create, ann-lldap_admin, {}]
    - [settle]
    - [rest, ann, dry-run]
    - [delete, ann, background]
    - [settle]
    - [rest, ann, '']
    - [settle]
a deletion in dry-run waits if an exact group would remove the retained user:
  settings: {shipped: false}
  steps:
    - [create, red, {exactMembers: true}]
    - [create, ann, {deletionPolicy: Retain, groups: [red]}]
    - [settle]
    - [rest, ann, dry-run]
    - [delete, ann, background]
    - [settle]
    - [rest, ann, '']
    - [settle]
a deletion in dry-run waits if an exact group would remove the retained member:
  settings: {shipped: false}
  steps:
    - [create, red, {exactMembers: true}]
    - [create, ann, {}]
    - [create, ann-red, {deletionPolicy: Retain}]
    - [settle]
    - [rest, ann-red, dry-run]
    - [delete, ann-red, background]
    - [settle]
    - [rest, ann-red, '']
    - [settle]
a deletion in dry-run waits while an exact group needs the included group's object:
  settings: {shipped: false}
  steps:
    - [create, red, {deletionPolicy: Retain}]
    - [create, green, {}]
    - [make_by_hand, ann]
    - [settle]
    - [add_by_hand, ann, red]
    - [add_by_hand, ann, green]
    - [edit, green, {exactMembers: true, includeGroups: [red]}]
    - [settle]
    - [rest, red, dry-run]
    - [delete, red, background]
    - [settle]
    - [rest, red, '']
    - [settle]
a deletion in dry-run waits if the included exact group is about to lose the member:
  settings: {shipped: false}
  steps:
    - [create, red, {allowedNamespaces: ['*'], includeGroups: [blue]}]
    - [create, blue, {}]
    - [create, cyd, {}]
    - [create, cyd-red, {deletionPolicy: Retain}]
    - [create, cyd-blue, {deletionPolicy: Retain}]
    - [settle]
    - [edit, red, {exactMembers: true}]
    - [edit, blue, {exactMembers: true}]
    - [rest, cyd-red, dry-run]
    - [delete, cyd-blue, background]
    - [delete, cyd-red, background]
    - [settle]
a user hears of a deleted group though its written membership was unready:
  settings: {shipped: false}
  steps:
    - [create, green, {}]
    - [create, blue, {allowedNamespaces: ['*']}]
    - [create, ann, {groups: [blue]}]
    - [settle]
    - [create, ann-blue, {}]
    - [rest, blue, dry-run]
    - [settle]
    - [delete, blue, background]
    - [settle]
    - [rest, blue, '']
    - [settle]
two exact groups in a cycle do not keep each other's members:
  settings: {shipped: false}
  steps:
    - [create, red, {allowedNamespaces: ['*'], includeGroups: [blue, green]}]
    - [create, green, {deletionPolicy: Retain, includeGroups: [red]}]
    - [create, blue, {allowedNamespaces: ['*'], includeGroups: [red, green]}]
    - [create, ann, {}]
    - [settle]
    - [add_by_hand, ann, red]
    - [add_by_hand, ann, blue]
    - [settle]
    - [edit, red, {exactMembers: true}]
    - [edit, blue, {exactMembers: true}]
    - [rest, green, dry-run]
    - [delete, green, background]
    - [settle]
    - [rest, green, '']
    - [settle]
a deletion in dry-run may go before the deletion of an included group:
  settings: {shipped: false}
  steps:
    - [create, red, {}]
    - [create, green, {includeGroups: [red]}]
    - [create, ann, {deletionPolicy: Retain, groups: [red, green]}]
    - [settle]
    - [edit, green, {exactMembers: true}]
    - [rest, ann, dry-run]
    - [delete, red, background]
    - [delete, ann, background]
    - [settle]
an including group in dry-run may go before its included group:
  settings: {shipped: false}
  steps:
    - [create, green, {allowedNamespaces: ['*'], deletionPolicy: Retain, includeGroups: [blue]}]
    - [create, blue, {}]
    - [create, cyd, {groups: [blue]}]
    - [settle]
    - [rest, green, dry-run]
    - [delete, blue, background]
    - [delete, green, background]
    - [settle]
a deletion in dry-run waits while its group alone keeps a member in an exact group:
  settings: {shipped: false}
  steps:
    - [create, green, {allowedNamespaces: ['*'], deletionPolicy: Retain, includeGroups: [blue]}]
    - [create, blue, {allowedNamespaces: ['*'], includeGroups: [green]}]
    - [create, ann, {}]
    - [settle]
    - [add_by_hand, ann, blue]
    - [settle]
    - [rest, green, dry-run]
    - [delete, green, background]
    - [edit, blue, {exactMembers: true}]
    - [settle]
a former name spares nobody who is added to an exact group later:
  settings: {shipped: false}
  steps:
    - [create, red, {exactMembers: true}]
    - [create, ann, {}]
    - [settle]
    - [create, ann-red, {}]
    - [force_delete, ann]
    - [settle]
    - [rename_group, red, onto a name that is being freed]
    - [settle]
    - [add_by_hand, ann, red]
    - [settle]
renaming an exact group keeps a member that a membership only spares:
  settings: {shipped: false}
  steps:
    - [create, red, {exactMembers: true}]
    - [make_by_hand, ann]
    - [create, ann-red, {}]
    - [settle]
    - [add_by_hand, ann, red]
    - [settle]
    - [rename_group, red, name reused]
    - [settle]
    - [stop_operator]
    - [create, ann, {}]
    - [settle]
    - [delete, ann-red, background]
    - [settle]
a user hears of a renaming that comes late:
  settings: {shipped: false, deletion_delay: 30}
  steps:
    - [create, red, {}]
    - [create, ann, {groups: [red]}]
    - [settle]
    - [rename_group, red, onto a name that is being freed]
    - [settle]
    - [delete, red, background]
    - [settle]
the name of a user that has gone takes no inclusion over:
  settings: {shipped: false, namespaces: [team-b, team-a]}
  steps:
    - [create, blue, {}]
    - [create, green, {allowedNamespaces: ['*'], deletionPolicy: Retain, includeGroups: [blue]}]
    - [create, ann, {groups: [green]}]
    - [create, cyd, {}]
    - [settle]
    - [edit, cyd, {deletionPolicy: Retain}]
    - [delete, cyd, background]
    - [settle]
    - [adopt_elsewhere, cyd, {groups: [green]}]
    - [settle]
    - [add_by_hand, cyd, blue]
    - [delete_all, team-b, background]
    - [settle]
a membership that never was Ready expires though its record was erased:
  settings: {shipped: false}
  steps:
    - [make_by_hand, green]
    - [create, green, {}]
    - [create, bob, {}]
    - [settle]
    - [delete, green, background]
    - [create, bob-green, {expiresAt: '2031-01-01'}]
    - [settle]
    - [stop_operator]
    - [erase_grants, bob]
    - [settle]
    - [new_year]
    - [settle]
an account without a password is like a new one after half a lock-out:
  settings: {shipped: false}
  steps:
    - [create, blue, {}]
    - [create, cyd, {groups: [blue]}]
    - [settle]
    - [edit, cyd, {expiresAt: '2030-01-01'}]
    - [lose_lldap_at_write, 3]
    - [force_delete, cyd]
    - [settle]
    - [write_secret, cyd-1]
    - [create, cyd, {groups: [blue], passwordPolicy: Generate}]
    - [settle]
a restart trusts no proof from before a pause:
  settings: {shipped: false, dates: none}
  steps:
    - [create, cyd, {passwordPolicy: Generate}]
    - [settle]
    - [rest, cyd, paused]
    - [change_password, cyd]
    - [settle]
    - [stop_operator]
    - [rest, cyd, '']
    - [settle]
a restart trusts no proof from before a dry run:
  settings: {shipped: false, dates: none}
  steps:
    - [create, cyd, {passwordPolicy: GenerateOnce}]
    - [settle]
    - [rest, cyd, dry-run]
    - [change_password, cyd]
    - [settle]
    - [crash_at_write, 3]
    - [edit, cyd, {passwordPolicy: Manage}]
    - [rest, cyd, '']
    - [settle]
without dates nobody knows of a password from before a lock-out:
  settings: {shipped: false, dates: none, recycle_bin: true}
  steps:
    - [create, blue, {}]
    - [create, cyd, {}]
    - [settle]
    - [change_password, cyd]
    - [delete, cyd, background]
    - [settle]
    - [create, cyd, {groups: [blue], passwordPolicy: Manage}]
    - [settle]
an expired membership may come after its user has gone:
  settings: {shipped: false}
  steps:
    - [make_by_hand, bob]
    - [create, blue, {}]
    - [create, bob, {}]
    - [settle]
    - [add_by_hand, bob, blue]
    - [settle]
    - [hand_over, bob]
    - [settle]
    - [stop_lldap]
    - [delete, bob, background]
    - [create, bob-blue, {expiresAt: '2030-01-01'}]
    - [settle]
the dry run of a restored object knows that its account was adopted:
  settings: {shipped: false}
  steps:
    - [make_by_hand, ann]
    - [create, green, {}]
    - [create, ann, {groups: [green]}]
    - [settle]
    - [restore, [finalizers]]
    - [rest, ann, dry-run]
    - [delete, ann, background]
    - [settle]
    - [rest, ann, '']
    - [settle]
a lock-out in the recycle bin is repeated after an upgrade of lldap:
  settings: {shipped: false, dates: none, recycle_bin: true}
  steps:
    - [create, ann, {}]
    - [settle]
    - [delete, ann, background]
    - [settle]
    - [stop_lldap]
    - [upgrade_lldap]
    - [create, ann, {}]
    - [settle]
    - [edit, ann, {passwordPolicy: InitialOnly}]
    - [settle]
the dry run of a deletion that enables an account names its new password:
  settings: {shipped: false}
  steps:
    - [create, bob, {deletionPolicy: Retain, passwordPolicy: Generate}]
    - [edit, bob, {disabled: true}]
    - [settle]
    - [rest, bob, dry-run]
    - [edit, bob, {disabled: null}]
    - [delete, bob, background]
    - [settle]
    - [rest, bob, '']
    - [settle]
a member stays while the included group waits for its restored object:
  settings: {shipped: false, namespaces: [team-b, team-a]}
  steps:
    - [create, blue, {allowedNamespaces: [team-b], includeGroups: [green]}]
    - [create, green, {}]
    - [create, ann, {groups: [blue]}]
    - [settle]
    - [edit, green, {deletionPolicy: Retain}]
    - [delete, green, background]
    - [settle]
    - [adopt_elsewhere, green, {}]
    - [settle]
    - [add_by_hand, ann, green]
    - [restore, []]
    - [edit, blue, {allowedNamespaces: []}]
    - [settle]
a status in dry-run does not bring a revoked reason back:
  settings: {shipped: false, namespaces: [team-b, team-a]}
  steps:
    - [write_secret, ann-1]
    - [create, ann, {groups: [lldap_admin], passwordPolicy: InitialOnly}]
    - [edit, lldap_admin, {allowedNamespaces: [team-b]}]
    - [settle]
    - [edit, lldap_admin, {allowedNamespaces: []}]
    - [rest, ann, dry-run]
    - [settle]
    - [add_by_hand, ann, lldap_admin]
    - [settle]
an older database with a lock-out leads to a new generated password:
  settings: {shipped: false}
  steps:
    - [create, ann, {deletionPolicy: Retain}]
    - [settle]
    - [edit, ann, {disabled: true}]
    - [delete, ann, background]
    - [settle]
    - [back_up_lldap]
    - [create, ann, {passwordPolicy: Generate}]
    - [settle]
    - [restore_lldap]
    - [settle]
a group that goes in dry-run lets no expired membership act:
  settings: {shipped: false}
  steps:
    - [create, red, {allowedNamespaces: [team-a], deletionPolicy: Retain}]
    - [create, cyd, {}]
    - [settle]
    - [rest, red, dry-run]
    - [create, cyd-red, {expiresAt: '2030-01-01'}]
    - [add_by_hand, cyd, red]
    - [delete, red, background]
    - [settle]
the dry run of a restore calls an including group by its name:
  settings: {shipped: false, recycle_bin: true}
  steps:
    - [create, red, {includeGroups: [lldap_strict_readonly]}]
    - [create, bob, {groups: [red, lldap_strict_readonly]}]
    - [settle]
    - [force_delete, bob]
    - [delete, red, background]
    - [settle]
    - [create, red, {includeGroups: [lldap_strict_readonly]}]
    - [rest, red, dry-run]
    - [settle]
    - [rest, red, '']
    - [settle]
an expired membership with a former name removes no later member:
  settings: {shipped: false}
  steps:
    - [create, blue, {}]
    - [create, cyd, {}]
    - [create, cyd-blue, {expiresAt: '2030-01-01'}]
    - [settle]
    - [rename_group, blue, name reused]
    - [settle]
    - [add_by_hand, cyd, blue]
    - [settle]
a membership keeps its member across an older database while the user has no object:
  settings: {shipped: false, namespaces: [team-b, team-a]}
  steps:
    - [create, blue, {allowedNamespaces: ['*']}]
    - [create, ann, {deletionPolicy: Retain}]
    - [settle]
    - [add_by_hand, ann, blue]
    - [settle]
    - [back_up_lldap]
    - [delete, ann, background]
    - [create, ann-blue, {}]
    - [settle]
    - [restore_lldap]
    - [settle]
deleting a membership removes its member after an older database and without the user:
  settings: {shipped: false}
  steps:
    - [create, red, {deletionPolicy: Retain}]
    - [create, ann, {deletionPolicy: Retain}]
    - [settle]
    - [add_by_hand, ann, red]
    - [settle]
    - [back_up_lldap]
    - [create, ann-red, {}]
    - [settle]
    - [delete, ann, background]
    - [settle]
    - [restore_lldap]
    - [settle]
    - [delete, ann-red, background]
    - [settle]
under another key the Secret of Generate stays when the policy becomes GenerateOnce:
  settings: {shipped: false}
  steps:
    - [create, ann, {passwordPolicy: Generate}]
    - [settle]
    - [change_key]
    - [change_password, ann]
    - [edit, ann, {passwordPolicy: GenerateOnce}]
    - [settle]
an inclusion from an older database outlasts no membership once its object is gone:
  settings: {shipped: false}
  steps:
    - [create, green, {includeGroups: [lldap_strict_readonly]}]
    - [create, bob, {groups: [lldap_strict_readonly]}]
    - [create, bob-green, {}]
    - [settle]
    - [back_up_lldap]
    - [delete, bob-green, background]
    - [delete, green, background]
    - [settle]
    - [restore_lldap]
    - [settle]
a name keeps a member beside an expired membership while the password is awaited:
  settings: {shipped: false, namespaces: [team-b, team-a]}
  steps:
    - [create, blue, {allowedNamespaces: [team-b]}]
    - [create, bob, {deletionPolicy: Retain}]
    - [settle]
    - [add_by_hand, bob, blue]
    - [delete, bob, background]
    - [settle]
    - [new_year]
    - [create, bob, {groups: [blue], passwordPolicy: Manage}]
    - [create, bob-blue, {expiresAt: '2031-01-01'}]
    - [settle]
a dry run names the group that is lost because the password cannot be set:
  settings: {shipped: false}
  steps:
    - [create, red, {}]
    - [create, blue, {allowedNamespaces: [lldap-system], includeGroups: [red]}]
    - [create, bob, {groups: [blue]}]
    - [settle]
    - [force_delete, bob]
    - [create, bob, {passwordPolicy: Manage}]
    - [rest, bob, dry-run]
    - [edit, bob, {groups: [red]}]
    - [settle]
    - [rest, bob, '']
    - [settle]
a membership takes over the member of a paused, disabled user:
  settings: {shipped: false}
  steps:
    - [create, red, {allowedNamespaces: [team-a], includeGroups: [blue]}]
    - [create, blue, {}]
    - [create, ann, {disabled: true}]
    - [settle]
    - [add_by_hand, ann, red]
    - [rest, ann, paused]
    - [create, ann-red, {}]
    - [settle]
    - [add_by_hand, ann, blue]
    - [delete, ann-red, background]
    - [settle]
a password is changed in the second of its two proofs:
  settings: {shipped: false, dates: seconds}
  steps:
    - [create, bob, {}]
    - [settle]
    - [edit, bob, {passwordPolicy: Generate}]
    - [crash_at_write, 7]
    - [change_password, bob]
    - [settle]
a withdrawn lock-out does not end the wait for a new password:
  settings: {shipped: false}
  steps:
    - [make_by_hand, cyd]
    - [write_secret, cyd-1]
    - [create, blue, {}]
    - [create, cyd, {groups: [blue], passwordPolicy: Generate}]
    - [settle]
    - [edit, cyd, {expiresAt: '2030-01-01'}]
    - [crash_at_write, 1]
    - [edit, cyd, {expiresAt: null}]
    - [settle]
    - [edit, cyd, {passwordPolicy: GenerateOnce}]
    - [settle]
a retained account is taken back while an inclusion ends:
  settings: {shipped: false}
  steps:
    - [make_by_hand, cyd]
    - [create, green, {allowedNamespaces: ['*'], includeGroups: [blue]}]
    - [create, blue, {allowedNamespaces: ['*'], includeGroups: [green]}]
    - [create, cyd, {groups: [blue]}]
    - [settle]
    - [delete, cyd, background]
    - [rest, green, dry-run]
    - [settle]
    - [create, cyd, {groups: [blue]}]
    - [rest, green, '']
    - [settle]
an attribute leaves the spec after a crash in a restore from the bin:
  settings: {shipped: false, recycle_bin: true}
  steps:
    - [create, cyd, {attribute: '1'}]
    - [settle]
    - [delete, cyd, background]
    - [settle]
    - [create, cyd, {attribute: '1', disabled: true}]
    - [crash_at_write, 4]
    - [edit, cyd, {attribute: null}]
    - [settle]
a retry in an outage keeps the status that the cache does not have yet:
  settings: {shipped: false, recycle_bin: true}
  steps:
    - [create, cyd, {attribute: '1'}]
    - [settle]
    - [delete, cyd, background]
    - [settle]
    - [create, cyd, {attribute: '1', passwordPolicy: Generate}]
    - [lose_lldap_at_write, 4]
    - [edit, cyd, {attribute: null}]
    - [settle]
an erased record comes back while a restored group is in dry-run:
  settings: {shipped: false}
  steps:
    - [create, red, {}]
    - [create, bob, {}]
    - [settle]
    - [create, bob-red, {}]
    - [rest, red, dry-run]
    - [settle]
    - [restore, []]
    - [settle]
    - [stop_operator]
    - [erase_grants, bob]
    - [settle]
a name is dropped while its namespace is refused, beside an inclusion that only keeps:
  settings: {shipped: false}
  steps:
    - [create, blue, {allowedNamespaces: ['*']}]
    - [create, green, {allowedNamespaces: [lldap-system], includeGroups: [blue]}]
    - [create, bob, {groups: [blue, green]}]
    - [settle]
    - [edit, blue, {deletionPolicy: Retain}]
    - [delete, blue, background]
    - [rest, bob, paused]
    - [edit, bob, {groups: [blue]}]
    - [settle]
    - [hand_over, green]
    - [settle]
    - [rest, bob, '']
    - [edit, green, {allowedNamespaces: []}]
    - [settle]
an included group is deleted before a name can take over in the retained group:
  settings: {shipped: false, namespaces: [team-b, team-a]}
  steps:
    - [create, red, {deletionPolicy: Retain, includeGroups: [green]}]
    - [create, green, {allowedNamespaces: ['*']}]
    - [create, cyd, {groups: [red, green]}]
    - [settle]
    - [delete_all, team-b, background]
    - [settle]
a namespace that waits for a paused built-in group goes when the pause ends:
  settings: {shipped: false, adoption: IfUnprivileged, namespaces: [team-b, team-a]}
  steps:
    - [create, ann, {}]
    - [settle]
    - [rest, lldap_admin, paused]
    - [add_by_hand, ann, lldap_admin]
    - [delete_namespace, team-b]
    - [settle]
    - [rest, lldap_admin, '']
    - [settle]
    - [write_secret, ann-1]
    - [settle]
a name that a group had only during a dry run keeps no member:
  settings: {shipped: false}
  steps:
    - [create, green, {}]
    - [create, bob, {groups: [green]}]
    - [settle]
    - [rename_group, green, '']
    - [settle]
    - [rest, bob, dry-run]
    - [edit, bob, {groups: [green]}]
    - [settle]
    - [rename_group, green, name reused]
    - [settle]
    - [rest, bob, '']
    - [settle]
a name that a group had only during a pause keeps no included member:
  settings: {shipped: false}
  steps:
    - [create, green, {}]
    - [create, bob, {groups: [green]}]
    - [create, red, {includeGroups: [green]}]
    - [settle]
    - [rename_group, green, '']
    - [settle]
    - [rest, red, paused]
    - [edit, red, {includeGroups: [green]}]
    - [settle]
    - [settle]
    - [rename_group, green, '']
    - [settle]
    - [rest, red, '']
    - [settle]
an account that waits for its password keeps a group that now includes it two levels down:
  settings: {shipped: false, namespaces: [team-b, team-a]}
  steps:
    - [create, green, {allowedNamespaces: ['*'], includeGroups: [blue]}]
    - [create, red, {allowedNamespaces: [team-a]}]
    - [create, blue, {allowedNamespaces: [team-b]}]
    - [create, ann, {groups: [blue], passwordPolicy: Manage}]
    - [settle]
    - [restore, []]
    - [settle]
    - [edit, red, {includeGroups: [blue]}]
    - [edit, green, {includeGroups: [red]}]
    - [settle]
a paused user that is being deleted with Retain does not rejoin a restored group:
  settings: {shipped: false, recycle_bin: true}
  steps:
    - [create, green, {}]
    - [create, bob, {deletionPolicy: Retain, groups: [green]}]
    - [settle]
    - [rest, bob, paused]
    - [delete, bob, background]
    - [delete, green, background]
    - [settle]
    - [create, green, {}]
    - [settle]
a moved file is renamed twice with its successor annotation:
  settings: {shipped: false}
  steps:
    - [create, ann, {}]
    - [settle]
    - [name_own_successor, ann]
    - [settle]
    - [rename_object, ann, background]
    - [settle]
    - [rename_object, ann, background]
    - [settle]
a cluster id is added while an account is in the recycle bin:
  settings: {shipped: false, recycle_bin: true}
  steps:
    - [create, ann, {}]
    - [settle]
    - [delete, ann, background]
    - [settle]
    - [add_cluster_id]
    - [create, ann, {}]
    - [settle]
deletions in two namespaces are held only with the scope Cluster:
  settings: {shipped: false, recycle_bin: true, deletion_delay: 30, mass_deletion_scope: Cluster}
  steps: &two-namespaces
    - [create, ann, {}]
    - [create, cyd, {}]
    - [settle]
    - [delete, ann, background]
    - [delete, cyd, background]
    - [settle]
deletions in two namespaces are not held with the scope Namespace:
  settings: {shipped: false, recycle_bin: true, deletion_delay: 30, mass_deletion_scope: Namespace}
  steps: *two-namespaces
a change to GenerateOnce sets no password on an account that was enabled after an upgrade of lldap:
  settings: {shipped: false, dates: none}
  steps:
    - [create, bob, {deletionPolicy: Retain, expiresAt: '2030-01-01'}]
    - [settle]
    - [delete, bob, background]
    - [settle]
    - [upgrade_lldap]
    - [create, bob, {passwordPolicy: Manage}]
    - [reconcile, 3]
    - [edit, bob, {passwordPolicy: GenerateOnce}]
    - [settle]
a mass deletion with a retained object is restored with its uuids and its members:
  steps:
    - [create, red, {}]
    - [create, ann, {}]
    - [create, bob, {deletionPolicy: Retain}]
    - [settle]
    - [add_by_hand, ann, red]
    - [settle]
    - [stop_lldap]
    - [delete, bob, background]
    - [delete, red, background]
    - [delete, ann, background]
    - [stop_operator]
    - [settle]
    - [create, red, {}]
    - [create, ann, {}]
    - [settle]
two deletions in each of two namespaces are final:
  steps:
    - [create, ann, {}]
    - [create, bob, {}]
    - [create, cyd, {}]
    - [create, blue, {}]
    - [settle]
    - [delete_all, lldap-system, background]
    - [delete_all, team-a, background]
    - [settle]
the deleted object of a protected account waits until the account leaves lldap_admin:
  steps:
    - [create, blue, {}]
    - [create, cyd, {groups: [blue]}]
    - [settle]
    - [add_by_hand, cyd, lldap_admin]
    - [delete, cyd, background]
    - [settle]
    - [remove_by_hand, cyd, lldap_admin]
    - [settle]
the deleted object of a protected account waits until it says Retain:
  steps:
    - [create, blue, {}]
    - [create, cyd, {groups: [blue]}]
    - [settle]
    - [add_by_hand, cyd, lldap_admin]
    - [delete, cyd, background]
    - [settle]
    - [edit, cyd, {deletionPolicy: Retain}]
    - [settle]
the deleted object of a protected account waits until its namespace is deleted:
  steps:
    - [create, blue, {}]
    - [create, cyd, {groups: [blue]}]
    - [settle]
    - [add_by_hand, cyd, lldap_admin]
    - [delete, cyd, background]
    - [settle]
    - [delete_namespace, team-a]
    - [settle]

an account and a group whose files move between two Applications keep their uuids and members:
  settings: {tool: Argo CD}
  steps:
    - [create, red, {}]
    - [create, green, {}]
    - [create, ann, {groups: [red]}]
    - [settle]
    - [add_by_hand, ann, green]
    - [settle]
    - [move_file, ann]
    - [settle]
    - [move_file, green]
    - [settle]
    - [delete, ann, background]
    - [settle]

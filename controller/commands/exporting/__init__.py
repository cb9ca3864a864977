"""Reads accounts, groups and attributes from a running lldap for `export` and `adopt`.

A plain copy of lldap would not be safe to apply. Some entries already have a Kubernetes object,
some are in the recycle bin, and some memberships exist only because one group includes another.
This package decides which entries and memberships get a manifest. Its result is a `Content`, which
`controller.commands.writing` turns into files.

The `Selection` is the set of names and patterns from the command line. An entry is undeclared if no
object owns it or names it in its spec. The record of grants is the attribute `kubernetes-grants`,
in which the operator notes why an account is in each group.

For example, an admin runs `adopt alice`. adoption.py turns the flags into a `Selection`. export.py
reads lldap, and selects alice and her group `family`. exportfilter.py finds that `family` already
has an LldapGroup, so only alice gets a manifest. namespaces.py checks that the operator will let
the new LldapUser adopt her account. If alice were in the recycle bin, restoring.py would recover
the name and some fields of her former LldapUser. With `--invite`, invitations.py then reserves her
account for the new object.

Read `read_content` in export.py first.
"""

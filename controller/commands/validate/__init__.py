"""Implements `lldap-operator validate`, which checks manifests without a cluster or lldap.

The command finds mistakes before they are applied, for example in CI. The `reading` package loads
the manifests, and the `checks` package checks each object and its password Secret. This package
adds the checks between objects, and prints the report.

An *instance* is one installation of the operator with its lldap server. A label assigns each object
to an instance, and references are resolved among the objects of the same instance.

For example, an LldapUser lists `famly` in `spec.groups`, but the only LldapGroup has the
displayName `family`. `references.py` finds no group of that name, reports the file and line, and
suggests `family`. The command then exits with code 1.

Start with `run_validate` in `command.py`.
"""

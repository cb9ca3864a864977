"""Helpers that connect to the servers, and that describe how the operator is installed.

- `connections.py` builds the lldap transport and credentials, and lists Kubernetes objects.
- `owners.py` reads the object that owns an lldap account or group.
- `permissions.py` lists the RBAC permissions that the operator needs, and checks them.
- `installers.py` builds advice that fits the installer: Helm, Kustomize or a raw manifest.

For example, `doctor` finds with `permissions.py` that the operator may create Secrets but may not
delete them. If Helm installed the operator, `installers.py` then supplies the advice to set
`generatedPasswords.enabled` in values.yaml. Read `connections.py` first.
"""

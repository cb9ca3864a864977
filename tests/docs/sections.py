"""Names the pages and sections of the manual that several tests run."""

import re

from tests.docs.household import START
from tests.support.docpages import DOCS, blocks

ADOPT, ADD, BACK_OUT = "## 2. Adopt", "## 5. Add a person", "## Back out"
WITH_HELM, REMOVE = "### With Helm", "### Remove the operator"
QUICK_START, ADD_PEOPLE = DOCS / "quickstart.md", "## 3. Add your people"
README = DOCS.parent / "README.md"
CREATE_USER, ONE_ADMIN_ROUTE = "## Create a user", "## The setup for one admin"
INSTALL = DOCS / "run/install.md"
OPTIONS = DOCS / "run/install-options.md"
MAINTENANCE = DOCS / "run/maintenance.md"
_STANDBY = "### Add a standby replica"
INSTALLERS = {
    "Helm": (START, {"start": WITH_HELM, "stop": ADOPT}),
    "Kustomize": (OPTIONS, {"start": "### Kustomize for one admin", "stop": "## Helm"}),
    "raw manifest": (OPTIONS, {"start": "### Raw manifest for one admin", "stop": _STANDBY}),
}
"""The page and the section in which each installer installs the setup for one admin."""
TRY_THE_PLUGIN = """\
kubectl lldap adopt --output accounts
kubectl lldap create user erik --email erik@example.org --group family --output accounts
kubectl apply --server-side -R -f accounts
kubectl lldap password erik
kubectl lldap access --user erik
kubectl lldap disable erik --output accounts
kubectl lldap enable erik --output accounts
"""
"""The commands of the README's picture, with which tests also check the setup for one admin."""
_PATCH = re.compile(r"^kubectl -n people patch (?:.*\\\n)?.*", re.MULTILINE)
LOCK_OUT, END_LOCK_OUT = _PATCH.findall((DOCS / "guides/users.md").read_text())
"""The two commands that disable and enable carol without her file."""
(ONE_ADMIN_KUSTOMIZATION,) = (e.text for e in blocks(OPTIONS) if "setups/one-admin" in e.text)
(APPLY_AGAIN,) = (block.text for block in blocks(START) if "people && " in block.text)

# These pages need Deployments and service accounts, so test_cluster_walks.py runs them.
ON_A_CLUSTER = {
    DOCS / name
    for name in (
        "quickstart.md",
        "start.md",
        "run/install.md",
        "run/install-options.md",
        "run/maintenance.md",
        "run/settings.md",
        "run/production.md",
        "run/troubleshooting.md",
        "run/upgrade.md",
        "../CHANGELOG.md",
        "run/uninstall.md",
        "guides/tenants.md",
    )
}

PATCH_SECRET, UPDATE_PODS, CHECK_PASSWORD = (
    block.text for block in blocks(DOCS / "run/settings.md") if block.not_run
)
"""The three blocks of "Change the operator's password"."""

"""Runs the commands of docs/guides/gitops.md that need Argo CD or Flux."""

import os
import subprocess
from pathlib import Path

from tests.docs.sections import END_LOCK_OUT, LOCK_OUT
from tests.support.docpages import DOCS, blocks
from tests.support.kustomize import KUBECTL

GUIDE = DOCS / "guides" / "gitops.md"
# The guide links to these commands of the guide to users.
LINKED = [each.replace("carol", "bob") for each in (LOCK_OUT, END_LOCK_OUT)]


def run_block(kubeconfig, *words, folder=None, **names):
    """Run the shell block of the GitOps guide that contains all of `words`.

    Each keyword in `names` is replaced with its value in the block's text first.
    """
    commands = [block.text for block in blocks(GUIDE) if block.language == "sh"] + LINKED
    (text,) = (each for each in commands if all(word in each for word in words))
    for name, replacement in names.items():
        text = text.replace(name, replacement)
    ran = subprocess.run(
        ["bash", "-ec", f'kubectl() {{ "{KUBECTL}" "$@"; }}\n{text}'],
        env={
            "PATH": os.environ["PATH"],
            "HOME": str(Path(kubeconfig).parent),
            "KUBECONFIG": str(kubeconfig),
        },
        cwd=folder,
        capture_output=True,
        text=True,
        check=False,
    )
    assert ran.returncode == 0, text + ran.stderr

"""Provides a local Git repository for Argo CD or Flux to sync, and a polling helper."""

import os
import shutil
import subprocess
import time

from tests.support.envtest import APPLY

SECONDS = 240.0


def wait(look, expected=True, seconds=SECONDS):
    """Poll until `look()` returns `expected`. On a timeout, fail with the last returned value."""
    deadline = time.monotonic() + seconds
    while (seen := look()) != expected:
        assert time.monotonic() < deadline, f"after {seconds:g} s: {seen!r}, not {expected!r}"
        time.sleep(1)


class Repository:
    """A local Git repository that a GitOps tool syncs.

    A subclass provides `refresh`, which notifies Argo CD or Flux of a new commit, and
    `wait_synced`, which waits until the tool has applied the commit. Its `prunes_first` says
    whether the tool deletes a commit's removed objects before it creates the new ones.
    """

    def __init__(self, api, folder):
        self.api, self.folder, self.name = api, folder, folder.name
        folder.mkdir()
        self._git("init", "--initial-branch=main")

    def copy(self, source, name):
        shutil.copytree(source, self.folder / name)

    def commit(self):
        """Commit the working tree, and notify Argo CD or Flux as a webhook would."""
        self._git("add", "--all")
        self._git("commit", "--allow-empty", "--message=change")
        self.refresh()

    def revert(self):
        self._git("revert", "--no-edit", "HEAD")
        self.refresh()

    def _apply(self, path, manifest):
        options = {"content_type": APPLY, "fieldManager": "person", "fieldValidation": "Strict"}
        answer = self.api.call("PATCH", path, manifest, **options)
        assert answer.ok, answer.body

    def _git(self, *arguments):
        identity = ("-c", "user.name=test", "-c", "user.email=test@example.org")
        return subprocess.run(
            ["git", *identity, *arguments],
            cwd=self.folder,
            env={"PATH": os.environ["PATH"]},
            capture_output=True,
            text=True,
            check=True,
        ).stdout.strip()

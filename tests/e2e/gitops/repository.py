"""A Git repository that Argo CD or Flux syncs."""

import os
import shutil
import subprocess
import time

SECONDS = 240.0


def wait(look, expected=True, seconds=SECONDS):
    """Wait until `look()` returns `expected`. The failure shows what it returned last."""
    deadline = time.monotonic() + seconds
    while (seen := look()) != expected:
        assert time.monotonic() < deadline, f"after {seconds:g} s: {seen!r}, not {expected!r}"
        time.sleep(1)


class Repository:
    """A subclass has `refresh`, which tells its tool of a commit, and `wait_synced`."""

    def __init__(self, api, folder):
        self.api, self.folder, self.name = api, folder, folder.name
        folder.mkdir()
        self._git("init", "--initial-branch=main")

    def copy(self, source, name):
        shutil.copytree(source, self.folder / name)

    def commit(self):
        """Commit the working tree, and tell the tool as a webhook would."""
        self._git("add", "--all")
        self._git("commit", "--allow-empty", "--message=change")
        self.refresh()

    def revert(self):
        self._git("revert", "--no-edit", "HEAD")
        self.refresh()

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

"""Provides a small Git repository for the tests of hack/mutants."""

import os
import subprocess


class Project:
    """A repository in `folder`. `files` maps the path of each file to its text."""

    def __init__(self, folder, files):
        self.folder = folder
        self._git("init", "--initial-branch=main")
        self.write(files)

    def write(self, files):
        for name, text in files.items():
            (self.folder / name).parent.mkdir(parents=True, exist_ok=True)
            (self.folder / name).write_text(text)

    def commit(self):
        """Commit the working tree, and return the commit's hash."""
        self._git("add", "--all")
        identity = ("-c", "user.name=test", "-c", "user.email=test@example.org")
        self._git(*identity, "commit", "--allow-empty", "--message=change")
        return self._git("rev-parse", "HEAD").strip()

    def _git(self, *arguments):
        environ = {"PATH": os.environ["PATH"]}
        return subprocess.check_output(["git", *arguments], cwd=self.folder, env=environ, text=True)

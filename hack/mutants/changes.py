"""Asks Git which lines of the working tree have changed since a commit."""

import re
import subprocess


def changed_lines(root, commit, folders):
    """Return the numbers of the new or changed lines of each Python file in `folders`.

    Uncommitted changes and untracked files count too. A file that was only moved has no such lines.
    """
    patterns = [f"{folder}/*.py" for folder in folders]
    flags = "--unified=0", "--inter-hunk-context=0", "--find-renames", "--no-prefix"
    # Unlike `git diff`, this command ignores the user's settings for colours and diff programs.
    diff = _git(root, "diff-index", *flags, f"{commit}^{{commit}}", "--", *patterns)
    changed = {}
    for part in re.split(r"(?m)^diff --git ", diff):
        hunks = re.findall(r"(?m)^@@ \S+ \+(\d+)(?:,(\d+))? @@", part)
        lines = {int(first) + step for first, count in hunks for step in range(int(count or 1))}
        if lines:
            changed[re.search(r"(?m)^\+\+\+ ([^\t\n]+)", part)[1]] = lines
    untracked = _git(root, "ls-files", "--others", "--exclude-standard", "--", *patterns)
    for file in untracked.splitlines():
        changed[file] = set(range(1, len((root / file).read_text().split("\n")) + 1))
    return changed


def _git(root, *arguments):
    ran = subprocess.run(["git", *arguments], cwd=root, capture_output=True, text=True, check=False)
    if ran.returncode:
        raise SystemExit(f"git {arguments[0]} failed: {ran.stderr.strip()}")
    return ran.stdout

"""What is mutated, and the mutants that are known to change nothing."""

_PRODUCT = ("controller", "informers", "lldap", "workqueue")
_PATTERNS = (
    "controller/harness/lifecycle.py",
    "controller/harness/reporter.py",
    "controller/harness/finalizers.py",
    "controller/harness/statuswriter.py",
    "controller/dispatch/instances.py",
    "controller/ownership/ownership.py",
    "controller/reconcilers/**/*.py",
    "controller/watching/*.py",
    "workqueue/*.py",
    "informers/*.py",
    "lldap/mirror.py",
)

EQUIVALENT = {
    (
        "controller/watching/handlers.py",
        'deleting = "deletionTimestamp" in metadata',
        "in",
        "not in",
    ): "two such answers are compared with one another, and both are turned round",
    (
        "controller/watching/handlers.py",
        '"deletionTimestamp" in obj["metadata"],',
        "in",
        "not in",
    ): "the same",
    (
        "informers/store.py",
        "if old is not obj:",
        "old is not obj",
        "True",
    ): "an object has the same values as itself: only slower",
    (
        "informers/store.py",
        "elif found != key:",
        "!=",
        "==",
    ): "a set of one key instead of the key: only larger",
}
"""By file, line, old and new text: why no test can see the difference."""


def files(root, paths=()):
    """The files whose paths begin so. Without paths: reconcilers, harness, queue and caches."""
    if not paths:
        return sorted({file for pattern in _PATTERNS for file in root.glob(pattern)})
    product = [file for folder in _PRODUCT for file in (root / folder).rglob("*.py")]
    found = {path: [f for f in product if str(f).startswith(str(root / path))] for path in paths}
    if unknown := [path for path in paths if not found[path]]:
        raise SystemExit(f"the product has no file at {', '.join(unknown)}")
    return sorted({file for each in found.values() for file in each})

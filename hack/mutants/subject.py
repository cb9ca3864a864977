"""Lists the files to mutate, their tests, and the mutants that cannot change any behaviour."""

import pkgutil

PRODUCT = ("controller", "informers", "lldap", "workqueue")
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

DECISIONS = (
    "controller/access/admins.py",
    "controller/access/decision.py",
    "controller/access/exactloss.py",
    "controller/access/facts.py",
    "controller/access/lockout.py",
    "controller/access/plan.py",
    "controller/access/privileges.py",
    "controller/access/recovery.py",
    "controller/access/sources/",
    "controller/access/verdict.py",
    "controller/login/",
    "controller/ownership/leavers.py",
    "controller/reconcilers/entry/decision.py",
    "controller/reconcilers/massdeletion/shrinking.py",
    "controller/reconcilers/massdeletion/wait.py",
    "controller/reconcilers/recyclebin/decision.py",
    "controller/reconcilers/recyclebin/holdthreshold.py",
    "controller/reconcilers/recyclebin/memberships.py",
)
DECISION_TESTS = (
    "tests/acceptance",
    "tests/compat/upgrade/test_entries_of_0_3.py",
    "tests/compat/upgrade/test_stored_objects.py",
    "tests/controller/access",
    "tests/controller/commands/access",
    "tests/controller/commands/people",
    "tests/controller/dispatch/test_deleted_namespaces_and_crds.py",
    "tests/controller/login",
    "tests/controller/reconcilers/common/test_lldaps_namespace.py",
    "tests/controller/reconcilers/entry",
    "tests/controller/reconcilers/group",
    "tests/controller/reconcilers/massdeletion",
    "tests/controller/reconcilers/membership",
    "tests/controller/reconcilers/recyclebin",
    "tests/controller/reconcilers/user",
    "tests/controller/test_rebuild.py",
    "tests/controller/test_restore.py",
    "tests/controller/test_safety.py",
)

EQUIVALENT = {
    (
        "controller/access/decision.py",
        "if len(evaluations) < 2:",
        "len(evaluations) < 2",
        "False",
    ): "a single evaluation cannot supersede itself: only slower",
    (
        "controller/access/recovery.py",
        "if owner is not None and _revision_in_status(owner) > max(latest, record.revision):",
        ">",
        ">=",
    ): "an equal revision raises no maximum: only one more signature is checked",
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
    (
        "controller/commands/reading/renames.py",
        "pair = self._pairs.get(_key(cell)) if self._pairs else None",
        "self._pairs",
        "True",
    ): "a look-up in an empty dict finds nothing: only slower",
}
"""Why each equivalent mutant changes no behaviour, keyed by file, source line, old and new text."""


def files(root, paths=()):
    """Return the product's files whose paths start with one of `paths`.

    Without `paths`, return the default selection in `_PATTERNS`.
    """
    if not paths:
        return sorted({file for pattern in _PATTERNS for file in root.glob(pattern)})
    product = [file for folder in PRODUCT for file in (root / folder).rglob("*.py")]
    found = {path: [f for f in product if str(f).startswith(str(root / path))] for path in paths}
    if unknown := [path for path in paths if not found[path]]:
        raise SystemExit(f"the product has no file at {', '.join(unknown)}")
    return sorted({file for each in found.values() for file in each})


def is_equivalent(mutant):
    """Return whether `EQUIVALENT` lists the mutant."""
    return (mutant.file, mutant.code, mutant.edit.old, mutant.edit.new) in EQUIVALENT


def warm_up():
    """Run a test bed once before forking, so that the forks do not repeat its lazy loading."""
    bed = pkgutil.resolve_name("tests.support.bed:Bed")()  # pytest has to import it first.
    bed.user("alice")
    bed.settle()

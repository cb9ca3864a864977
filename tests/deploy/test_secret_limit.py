"""Tests on a real API server that the permission to write Secrets never comes without its limit.

A step applies or deletes shipped manifests. Orders of steps that end with the same objects are
checked only once.
"""

import itertools
import shlex
from contextlib import contextmanager

import pytest

from tests.compat.released.commits import COMMITS, NO_HISTORY, unpack
from tests.deploy.permissionstates import PermissionStates, policies_in, state_of
from tests.support.cluster import documents, new_cluster
from tests.support.docpages import DOCS, blocks
from tests.support.envtest import MERGE, Api, wait_until
from tests.support.helm import render
from tests.support.kustomize import DEPLOY, build, overlay

pytestmark = [pytest.mark.slow, pytest.mark.envtest]

OPERATOR = "system:serviceaccount:lldap-operator:lldap-operator"
WATCHED = "people"
UNWATCHED = "default"
ON = {"generatedPasswords": {"enabled": True}}
COMPONENT = "components: [DEPLOY/components/generated-passwords]"


@pytest.fixture(scope="module")
def plane():
    with new_cluster() as cluster, cluster.api() as admin:
        for name in ("lldap-operator", "security", WATCHED):
            cluster.make_namespace(name)
        for name in (WATCHED, UNWATCHED):
            plain = {"metadata": {"name": "plain"}}
            assert admin.call("POST", f"/api/v1/namespaces/{name}/secrets", plain).ok
        cluster.states = PermissionStates(admin)
        yield cluster


@pytest.fixture(scope="module")
def old(tmp_path_factory):
    """Return the folder deploy/ of 0.9.0, whose policy stopped applying in unwatched namespaces."""
    folder = tmp_path_factory.mktemp("release")
    if not unpack(COMMITS["0.9.0"], ["deploy"], folder):
        pytest.skip(NO_HISTORY)
    return folder / "deploy"


def raw(path, namespace=""):
    return state_of(documents(path), namespace)


def built(tmp_path_factory, text):
    return state_of(overlay(tmp_path_factory.mktemp("overlay"), text))


@contextmanager
def acting_as(plane, username):
    with plane.session(plane.admin) as session:
        session.headers["Impersonate-User"] = username
        yield Api(plane.url, session)


def ordinary_writes(api):
    """Return the writes of ordinary Secrets that the API server accepts in a dry run."""
    accepted = []
    for namespace in (WATCHED, UNWATCHED):
        path = f"/api/v1/namespaces/{namespace}/secrets"
        answers = {
            "create": api.call("POST", path, {"metadata": {"name": "new"}}, dryRun="All"),
            "patch": api.call("PATCH", f"{path}/plain", {}, content_type=MERGE, dryRun="All"),
            "delete": api.call("DELETE", f"{path}/plain", dryRun="All"),
        }
        assert all(each.ok or each.status == 403 for each in answers.values()), answers
        accepted += [f"{verb} in {namespace}" for verb, each in answers.items() if each.ok]
    return accepted


def may_generate(api, namespace):
    metadata = {"name": "new", "labels": {"app.kubernetes.io/managed-by": "lldap-operator"}}
    body = {"metadata": metadata, "type": "servicebinding.io/ldap"}
    return api.call("POST", f"/api/v1/namespaces/{namespace}/secrets", body, dryRun="All").ok


def affected(old):
    """Return the state of 0.9.0 with generated-passwords.yaml and "Some namespaces only"."""
    return (
        raw(old / "install.yaml")
        | raw(old / "generated-passwords.yaml")
        | state_of(build(old / "operator-namespaced"))
        | state_of(build(old / "watched-namespace"), WATCHED)
    )


def test_changelog_detects_and_repairs_a_restricted_operator_of_0_9(plane, old):
    check, repair = (
        shlex.split(block.text.replace("\\\n", "").replace("deploy/", f"{DEPLOY}/"))[1:]
        for block in blocks(DOCS.parent / "CHANGELOG.md")
        if "test_secret_limit.py" in block.not_run
    )
    with acting_as(plane, OPERATOR) as operator:
        plane.states.enter(affected(old))
        assert "created (server dry run)" in plane.kubectl(*check).stdout
        assert ordinary_writes(operator) == [
            f"{e} in default" for e in ("create", "patch", "delete")
        ]
        plane.kubectl(*repair)
        wait_until(lambda: not ordinary_writes(operator), "the limit is in force")
        assert "forbidden" in plane.kubectl(*check, check=False).stderr
        assert may_generate(operator, WATCHED)
    # Tell `states` about the objects that kubectl has changed.
    plane.states.enter(affected(old) | raw(DEPLOY / "generated-passwords.yaml"))


def test_operator_writes_no_ordinary_secret_after_any_order_of_steps(plane, old, tmp_path_factory):
    passwords = raw(DEPLOY / "generated-passwords.yaml")
    installs = {
        "install.yaml": raw(DEPLOY / "install.yaml"),
        "install-one-admin.yaml": raw(DEPLOY / "install-one-admin.yaml"),
        "operator-namespaced": state_of(build("operator-namespaced")),
        "operator-namespaced with the component": built(
            tmp_path_factory, f"{{resources: [DEPLOY/operator-namespaced], {COMPONENT}}}"
        ),
        "the chart with watchNamespaces": state_of(render(watchNamespaces=[WATCHED])),
        "the chart with generatedPasswords": state_of(render(**ON)),
    }
    steps = installs | {
        "generated-passwords.yaml": passwords,
        "generated-passwords.yaml of 0.9.0": raw(old / "generated-passwords.yaml"),
        "some-namespaces.yaml": raw(DEPLOY / "some-namespaces.yaml"),
        "watched-namespace.yaml": raw(DEPLOY / "watched-namespace.yaml", WATCHED),
        # The policy of this file has the same name as that of the component and the chart.
        "delete generated-passwords.yaml": dict.fromkeys(passwords),
        "prune the component's policy": dict.fromkeys(dict(policies_in(passwords))),
    }
    starts = {
        "install.yaml": installs["install.yaml"],
        "0.9.0, then install.yaml": affected(old) | installs["install.yaml"],
        "0.9.0, then Kustomize": affected(old) | state_of(build("policies") + build("operator")),
    }
    orders = {}
    # A start from 0.9.0 is five steps already, so only two more follow it.
    for start, length in [*itertools.product(starts, range(3)), ("install.yaml", 3)]:
        for order in itertools.permutations(steps, length):
            state = dict(starts[start])
            for step in order:
                state |= steps[step]
            orders.setdefault(frozenset(e for e in state.items() if e[1]), (start, *order))
    limited = 0
    with acting_as(plane, OPERATOR) as operator:
        # A change of a policy takes up to a second, so keep states with equal policies together.
        for state in sorted(map(dict, orders), key=lambda e: (policies_in(e), sorted(e.items()))):
            plane.states.enter(state)
            assert ordinary_writes(operator) == [], orders[frozenset(state.items())]
            limited += may_generate(operator, WATCHED)
    assert limited > len(orders) / 2, "in most states only a policy can have refused the writes"


def grant_secrets(namespace, name):
    """Return an admin's own role and binding, which let a service account write all Secrets."""
    rule = {"apiGroups": [""], "resources": ["secrets"], "verbs": ["create", "patch", "delete"]}
    named = {"apiVersion": "rbac.authorization.k8s.io/v1", "metadata": {"name": f"own-{name}"}}
    binding = {
        "roleRef": {"kind": "ClusterRole", "name": f"own-{name}"},
        "subjects": [{"kind": "ServiceAccount", "name": name, "namespace": namespace}],
    }
    role = named | {"kind": "ClusterRole", "rules": [rule]}
    return state_of([role, named | {"kind": "ClusterRoleBinding"} | binding])


def test_limit_applies_to_operators_of_any_name_and_to_no_other_account(plane, tmp_path_factory):
    """Each operator may write Secrets by an admin's own role, and has no policy of its own."""
    moved = "{namespace: security, namePrefix: my-, resources: [DEPLOY/operator-namespaced]}"
    second = {"policies": {"enabled": False}, "watchNamespaces": [WATCHED]}
    existing = {"serviceAccount": {"create": False, "name": "existing"}}
    operators = {
        ("lldap-operator-team", "lldap-operator-team"): state_of(build("second-instance")),
        ("security", "my-lldap-operator"): built(tmp_path_factory, moved),
        ("security", "logins-lldap-operator"): state_of(render("logins", "security", **second)),
        ("security", "existing"): state_of(render("other", "security", **second, **existing)),
    }
    others = [("lldap-operator", "default"), ("security", "lldap-operator-deployer")]
    state = raw(DEPLOY / "install.yaml")
    for account in (*operators, *others):
        state |= operators.get(account, {}) | grant_secrets(*account)
    plane.states.enter(state)
    for account in (*operators, *others):
        with acting_as(plane, ":".join(("system:serviceaccount", *account))) as api:
            assert len(ordinary_writes(api)) == (6 if account in others else 0), account


def test_component_limits_a_renamed_operator_without_the_shared_policies(plane, tmp_path_factory):
    text = f"{{nameSuffix: -b, resources: [DEPLOY/operator], {COMPONENT}}}"
    plane.states.enter(built(tmp_path_factory, text))
    with acting_as(plane, f"{OPERATOR}-b") as operator:
        assert (ordinary_writes(operator), may_generate(operator, WATCHED)) == ([], True)

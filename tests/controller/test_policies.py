"""The admission policies on both API servers: whom they stop, and whom and what they let pass."""

import pytest

from controller.api import (
    BUILT_IN_ANNOTATION,
    CONDITION_TYPES,
    GROUP,
    INSTANCE_LABEL,
    INSTANCE_MAX_LENGTH,
    INSTANCE_PATTERN,
    KINDS,
    LLDAP_GROUP,
    LLDAP_USER,
    OPERATE_VERB,
    UNTOUCHED,
)
from tests.controller.crd_samples import SPECS, case_id
from tests.support.envtest import APPLY, JSON_PATCH, Key, manifest
from tests.support.policies import (
    FOLDER,
    MARKED,
    SPEC,
    assert_denied,
    documents,
)


def being_deleted(api, key, kind, **metadata):
    """An object that is being deleted and waits for a finalizer."""
    obj = manifest(kind, key, SPECS[kind], finalizers=[kind.finalizer], **metadata)
    assert api.create(kind, obj).status == 201
    assert api.delete(kind, *key).body["metadata"]["deletionTimestamp"]
    return obj


# Without a server.


def test_each_policy_denies_through_a_binding_of_its_name():
    found = documents()
    policies = {d["metadata"]["name"] for d in found if d["kind"] == "ValidatingAdmissionPolicy"}
    bindings = [d for d in found if d["kind"] == "ValidatingAdmissionPolicyBinding"]
    assert len(policies) == 7
    assert {b["spec"]["policyName"] for b in bindings} == policies
    assert all(b["metadata"]["name"] == b["spec"]["policyName"] for b in bindings)
    lenient = [
        b["metadata"]["name"] for b in bindings if b["spec"]["validationActions"] != ["Deny"]
    ]
    assert lenient == ["lldap-operator-built-in-namespaces", "lldap-operator-remaining-login"]


def test_each_policy_covers_the_kinds_that_it_is_for():
    plain = {kind.plural for kind in KINDS}
    covered = {}
    for policy in documents():
        if policy["kind"] == "ValidatingAdmissionPolicy":
            assert policy["spec"]["failurePolicy"] == "Fail"
            (rule,) = policy["spec"]["matchConstraints"]["resourceRules"]
            assert rule["apiGroups"] == [GROUP]
            covered[policy["metadata"]["name"]] = set(rule["resources"])
    assert covered == {
        "lldap-operator-instance-label": plain,
        "lldap-operator-built-in": plain,
        "lldap-operator-built-in-namespaces": {LLDAP_GROUP.plural},
        "lldap-operator-group-members": {LLDAP_GROUP.plural},
        "lldap-operator-remaining-login": {LLDAP_USER.plural},
        "lldap-operator-user-groups": {LLDAP_USER.plural},
        "lldap-operator-status": {f"{plural}/status" for plural in plain},
    }


def test_the_policies_use_the_names_of_the_api():
    texts = {file.stem: file.read_text() for file in FOLDER.glob("*.yaml")}
    assert f"'{INSTANCE_LABEL}'" in texts["instance-label"]
    assert f"'{INSTANCE_PATTERN}'" in texts["instance-label"]
    assert f"at most {INSTANCE_MAX_LENGTH} " in texts["instance-label"]
    assert f"'{BUILT_IN_ANNOTATION}'" in texts["built-in"]
    assert str(list(CONDITION_TYPES)) in texts["status"]
    for name in ("built-in", "status"):
        assert f"group('{GROUP}')" in texts[name]
        assert f"check('{OPERATE_VERB}')" in texts[name]


# With a server.


@pytest.fixture(scope="module")
def module_namespace(policy_namespace):
    """Objects named by `key` are in the namespace of `policy_namespace`, under the policies."""
    return policy_namespace.namespace


def users_object(key, **metadata):
    return manifest(LLDAP_USER, key, SPECS[LLDAP_USER], **metadata)


# The instance label.

LABELS = ["default", "a", "0", "a-b", "a" * 40]
NO_LABELS = ["A", "-a", "a-", "a.b", "a_b", "a" * 41]


@pytest.mark.parametrize("kind", KINDS, ids=case_id)
def test_no_kind_needs_the_instance_label(tenant, key, kind):
    assert tenant.create(kind, manifest(kind, key, SPECS[kind])).status == 201


@pytest.mark.parametrize("value", LABELS)
def test_an_instance_is_a_dns_label_of_40_characters(admin, key, value):
    obj = users_object(key, labels={INSTANCE_LABEL: value})
    assert admin.create(LLDAP_USER, obj, dryRun="All").status == 201


@pytest.mark.parametrize("value", NO_LABELS)
def test_another_value_of_the_label_is_denied(admin, key, value):
    obj = users_object(key, labels={INSTANCE_LABEL: value})
    answer = admin.create(LLDAP_USER, obj, dryRun="All")
    if value.endswith("-") or value.startswith("-"):
        assert "metadata.labels" in answer.causes  # no label of Kubernetes at all
    else:
        assert_denied(answer, "instance-label", "at most 40 lower-case letters")


def relabel(api, obj, value):
    return api.patch(LLDAP_USER, obj, {"metadata": {"labels": {INSTANCE_LABEL: value}}})


@pytest.mark.parametrize(
    ("before", "after"), [("default", "other"), (None, "other"), ("other", None), ("other", "")]
)
def test_the_instance_of_an_object_that_is_served_does_not_change(operator, key, before, after):
    labels = {} if before is None else {INSTANCE_LABEL: before}
    obj = users_object(key, labels=labels, finalizers=[LLDAP_USER.finalizer])
    assert operator.create(LLDAP_USER, obj).status == 201
    answer = relabel(operator, obj, after)
    assert answer.status == 403
    assert_denied(answer, "instance-label", "cannot be changed once an operator serves the object")
    assert operator.patch(LLDAP_USER, obj, {"metadata": {"labels": {"other": "x"}}}).ok


def test_the_label_of_the_instance_default_may_come_and_go(tenant, key):
    obj = users_object(key, finalizers=[LLDAP_USER.finalizer])
    assert tenant.create(LLDAP_USER, obj).status == 201
    assert all(relabel(tenant, obj, value).ok for value in ("default", None, "", None))


def test_a_wrong_label_can_be_corrected_until_an_operator_serves_the_object(tenant, key):
    obj = users_object(key, labels={INSTANCE_LABEL: "taem"})
    assert tenant.create(LLDAP_USER, obj).status == 201
    assert_denied(relabel(tenant, obj, "A"), "instance-label", "at most 40 lower-case letters")
    assert relabel(tenant, obj, "team").ok


def test_an_object_older_than_the_policies_can_lose_its_finalizer(operator, policy_namespace):
    patch = [
        {"op": "test", "path": "/metadata/finalizers/0", "value": LLDAP_USER.finalizer},
        {"op": "remove", "path": "/metadata/finalizers/0"},
    ]
    older = policy_namespace.older
    answer = operator.patch(LLDAP_USER, older, patch, content_type=JSON_PATCH)
    assert answer.status == 200
    assert "finalizers" not in answer.body["metadata"]


def test_the_label_does_not_hold_an_object_that_is_being_deleted(tenant, key):
    obj = being_deleted(tenant, key, LLDAP_USER)
    changed = tenant.patch(LLDAP_USER, obj, {"metadata": {"labels": {INSTANCE_LABEL: None}}})
    assert changed.status == 200
    assert tenant.patch(LLDAP_USER, obj, {"metadata": {"finalizers": None}}).ok


# The built-in annotation.


@pytest.mark.parametrize("kind", KINDS, ids=case_id)
@pytest.mark.parametrize("value", ["true", "false", ""])
def test_a_tenant_cannot_make_a_built_in(tenant, key, kind, value):
    obj = manifest(kind, key, SPECS[kind], annotations={BUILT_IN_ANNOTATION: value})
    answer = tenant.create(kind, obj)
    assert answer.status == 403
    assert_denied(answer, "built-in", BUILT_IN_ANNOTATION, "by the operator only")


@pytest.mark.parametrize("who", ["operator", "admin"])
def test_an_operator_and_a_cluster_administrator_can(request, key, who):
    api = request.getfixturevalue(who)
    obj = manifest(LLDAP_GROUP, key, SPECS[LLDAP_GROUP], annotations=MARKED)
    assert api.create(LLDAP_GROUP, obj).status == 201
    assert api.patch(LLDAP_GROUP, obj, {"spec": {"displayName": "Others"}}).ok
    assert api.patch(LLDAP_GROUP, obj, {"metadata": {"annotations": None}}).ok


@pytest.fixture
def built_in(operator, key):
    obj = manifest(LLDAP_GROUP, key, SPECS[LLDAP_GROUP], annotations=MARKED)
    assert operator.create(LLDAP_GROUP, obj).status == 201
    return obj


@pytest.mark.parametrize("value", [None, "false"])
def test_a_tenant_cannot_take_the_annotation_off(tenant, built_in, value):
    patch = {"metadata": {"annotations": {BUILT_IN_ANNOTATION: value}}}
    assert_denied(tenant.patch(LLDAP_GROUP, built_in, patch), "built-in", "leave it as it is")


def test_a_tenant_cannot_put_the_annotation_on_later(tenant, key):
    obj = manifest(LLDAP_GROUP, key, SPECS[LLDAP_GROUP])
    assert tenant.create(LLDAP_GROUP, obj).ok
    answer = tenant.patch(LLDAP_GROUP, obj, {"metadata": {"annotations": MARKED}})
    assert_denied(answer, "built-in")


@pytest.mark.parametrize(
    "spec", [{"displayName": "mine"}, {"deletionPolicy": "Delete"}, {"attributes": None}]
)
def test_a_tenant_cannot_edit_the_spec_of_a_built_in(tenant, built_in, spec):
    answer = tenant.patch(LLDAP_GROUP, built_in, {"spec": spec})
    if spec == {"attributes": None}:
        assert answer.status == 200  # nothing changes
    else:
        assert answer.status == 403
        assert_denied(answer, "built-in", "the spec of a built-in group", "LldapMembership")


def test_whoever_writes_groups_says_whether_a_built_in_has_exact_members(tenant, built_in):
    for value in (True, False, None):
        assert tenant.patch(LLDAP_GROUP, built_in, {"spec": {"exactMembers": value}}).ok
    mixed = {"spec": {"exactMembers": True, "displayName": "mine"}}
    assert_denied(tenant.patch(LLDAP_GROUP, built_in, mixed), "built-in")


def test_a_warning_names_each_namespace_that_leaves_a_built_in(tenant, built_in):
    for value, leaving in (
        (["auth"], None),
        (["auth", "mail"], None),
        (["cloud"], "auth, mail"),
        (None, "cloud"),
    ):
        answer = tenant.patch(LLDAP_GROUP, built_in, {"spec": {"allowedNamespaces": value}})
        assert answer.ok
        assert f"namespace {leaving} lose" in answer.warning if leaving else not answer.warning


def test_a_tenant_says_which_namespaces_may_join_a_built_in(tenant, built_in):
    for value in (["auth"], ["auth", "people"], [], None):
        assert tenant.patch(LLDAP_GROUP, built_in, {"spec": {"allowedNamespaces": value}}).ok
    mixed = {"spec": {"allowedNamespaces": ["auth"], "includeGroups": ["family"]}}
    assert_denied(tenant.patch(LLDAP_GROUP, built_in, mixed), "built-in")


def test_a_tenant_cannot_unmark_and_edit_in_one_step(tenant, built_in):
    patch = {"metadata": {"annotations": None}, "spec": {"displayName": "mine"}}
    assert_denied(tenant.patch(LLDAP_GROUP, built_in, patch), "built-in")


def test_a_tenant_may_label_and_delete_a_built_in(tenant, built_in, key):
    assert tenant.patch(LLDAP_GROUP, built_in, {"metadata": {"labels": {"team": "a"}}}).ok
    assert tenant.delete(LLDAP_GROUP, *key).ok


def test_a_built_in_that_is_being_deleted_is_let_go(tenant, operator, key):
    obj = being_deleted(operator, key, LLDAP_GROUP, annotations=MARKED)
    assert tenant.patch(LLDAP_GROUP, obj, {"spec": {"displayName": "mine"}}).ok
    assert tenant.patch(LLDAP_GROUP, obj, {"metadata": {"finalizers": None}}).ok


# spec.groups of a user.


def test_who_may_create_memberships_sets_the_groups_of_a_user(tenant, key):
    obj = users_object(key)
    obj["spec"]["groups"] = ["family"]
    assert tenant.create(LLDAP_USER, obj).status == 201
    assert tenant.patch(LLDAP_USER, obj, {"spec": {"groups": ["media"]}}).ok


def test_nobody_else_does_but_may_change_the_rest(user_editor, tenant, key):
    obj = users_object(key)
    in_groups = {**obj, "spec": {**obj["spec"], "groups": ["family"]}}
    assert_denied(user_editor.create(LLDAP_USER, in_groups), "user-groups", "you may not create")
    without = {**obj, "spec": {**obj["spec"], "groups": None}}
    assert user_editor.create(LLDAP_USER, without).status == 201
    assert tenant.patch(LLDAP_USER, obj, {"spec": {"groups": ["family"]}}).ok
    for groups in (None, [], ["family", "admins"]):
        answer = user_editor.patch(LLDAP_USER, obj, {"spec": {"groups": groups}})
        assert_denied(answer, "user-groups")
    assert user_editor.patch(LLDAP_USER, obj, {"spec": {"displayName": "Alice"}}).ok


def test_that_holds_while_the_user_is_being_deleted_and_lets_it_go(user_editor, tenant, key):
    obj = being_deleted(tenant, key, LLDAP_USER)
    assert tenant.patch(LLDAP_USER, obj, {"spec": {"groups": ["family"]}}).ok
    answer = user_editor.patch(LLDAP_USER, obj, {"spec": {"groups": ["admins"]}})
    assert_denied(answer, "user-groups")
    assert user_editor.patch(LLDAP_USER, obj, {"metadata": {"finalizers": None}}).ok


# The status: it is what the operator reads after a restart.

CONDITION = {
    "type": "Ready",
    "status": "True",
    "reason": "Verified",
    "message": "as it should be",
    "lastTransitionTime": "2030-01-01T00:00:00Z",
}
OTHER = CONDITION | {"type": "example.org/Approved"}
STATUS = {"instance": "default", "observedGeneration": 1, "conditions": [CONDITION]}


def patch_status(api, obj, status):
    return api.patch(LLDAP_USER, obj, {"status": status}, subresource="/status")


def apply_status(api, obj, status, manager):
    body = {name: obj[name] for name in ("apiVersion", "kind")}
    body |= {"metadata": {"name": obj["metadata"]["name"]}, "status": status}
    return api.patch(
        LLDAP_USER,
        obj,
        body,
        content_type=APPLY,
        subresource="/status",
        fieldManager=manager,
        force="true",
    )


@pytest.fixture
def served(operator, key):
    """An object with a status of the operator's."""
    obj = manifest(LLDAP_USER, key, SPECS[LLDAP_USER], finalizers=[LLDAP_USER.finalizer])
    assert operator.create(LLDAP_USER, obj).status == 201
    assert apply_status(operator, obj, STATUS, "lldap-operator").status == 200
    return obj


@pytest.mark.parametrize("kind", KINDS, ids=case_id)
def test_a_tenant_cannot_write_the_first_status(tenant, key, kind):
    obj = manifest(kind, key, SPECS[kind])
    assert tenant.create(kind, obj).status == 201
    answer = tenant.patch(kind, obj, {"status": {"instance": "x"}}, subresource="/status")
    assert answer.status == 403
    assert_denied(answer, "status", "status is written by the operator only")


@pytest.mark.parametrize(
    "status",
    [
        None,
        {"instance": None},
        {"instance": "other"},
        {"uuid": "forged"},
        {"managed": ["mail"]},
        {"conditions": None},
        {"conditions": []},
        {"conditions": [CONDITION | {"status": "False"}]},
        {"conditions": [CONDITION | {"message": "other"}]},
        *({"conditions": [CONDITION, CONDITION | {"type": t}]} for t in CONDITION_TYPES[1:]),
        {"conditions": [CONDITION, OTHER], "uuid": "forged"},
    ],
    ids=str,
)
def test_a_tenant_cannot_change_the_operators_part(tenant, served, status):
    assert_denied(patch_status(tenant, served, status), "status", "leave the rest")


def test_a_tenant_cannot_replace_the_status(tenant, served, key):
    live = tenant.get(LLDAP_USER, *key).body
    path = f"/apis/{served['apiVersion']}/namespaces/{key.namespace}/lldapusers/{key.name}/status"
    assert_denied(tenant.call("PUT", path, {**live, "status": {}}), "status")
    assert tenant.call("PUT", path, live).status == 200  # the same again is no change


def test_a_tenant_may_keep_conditions_of_other_types(tenant, operator, served):
    added = apply_status(tenant, served, {"conditions": [OTHER]}, "tenant")
    assert added.status == 200
    assert added.body["status"]["conditions"] == [CONDITION, OTHER]
    changed = apply_status(tenant, served, {"conditions": [OTHER | {"status": "False"}]}, "tenant")
    assert changed.status == 200
    ours = apply_status(operator, served, STATUS | {"uuid": "1-2"}, "lldap-operator")
    assert [c["type"] for c in ours.body["status"]["conditions"]] == ["Ready", OTHER["type"]]
    gone = apply_status(tenant, served, {}, "tenant")
    assert gone.body["status"] == STATUS | {"uuid": "1-2"}


def test_a_condition_of_another_type_may_be_the_first(tenant, key):
    obj = manifest(LLDAP_USER, key, SPECS[LLDAP_USER])
    assert tenant.create(LLDAP_USER, obj).ok
    assert patch_status(tenant, obj, {"conditions": [*UNTOUCHED["conditions"], OTHER]}).ok


@pytest.mark.parametrize("who", ["operator", "admin"])
def test_an_operator_and_a_cluster_administrator_write_it(request, served, who):
    api = request.getfixturevalue(who)
    assert patch_status(api, served, {"uuid": "1-2"}).status == 200
    assert patch_status(api, served, None).status == 200


def test_an_object_that_is_being_deleted_is_covered_too(tenant, operator, served, key):
    assert tenant.delete(LLDAP_USER, *key).body["metadata"]["deletionTimestamp"]
    assert_denied(patch_status(tenant, served, {"origin": "Created"}), "status")
    assert patch_status(tenant, served, {"conditions": [CONDITION, OTHER]}).status == 200
    assert patch_status(operator, served, {"origin": "Adopted"}).status == 200


def test_a_status_in_a_write_of_the_object_itself_does_not_count(tenant, served, key):
    patch = {"spec": {"firstName": "Al"}, "status": {"uuid": "forged"}}
    assert tenant.patch(LLDAP_USER, served, patch).status == 200
    assert tenant.get(LLDAP_USER, *key).body["status"] == STATUS


RETAIN, ADOPTED = {"deletionPolicy": "Retain"}, {"origin": "Adopted"}


@pytest.mark.parametrize(
    "case",
    [
        (RETAIN, {}, "Verified", "Retain. To end that, run `kubectl lldap disable alice --output"),
        ({}, ADOPTED, "Verified", "alice will still be able to log in, because the account was"),
        (RETAIN, {"instance": "team"}, "Verified", "accounts --lldap-instance team`"),
        (RETAIN | {"username": "a;b"}, {}, "Verified", "disable NAME --output accounts`"),
        (
            {},
            {},
            "Paused",
            "until you remove the annotation lldap-operator.lukidoescode.com/paused",
        ),
        ({"disabled": True}, {}, "DryRun", "alice can still log in, and the deletion waits"),
        ({}, {"origin": "Created"}, "Verified", ""),
        ({"deletionPolicy": "Delete"}, ADOPTED, "Verified", ""),
        (RETAIN | {"passwordPolicy": "Generate"}, {}, "Verified", ""),
        (RETAIN | {"disabled": True}, {}, "Verified", ""),
        (RETAIN, {}, "Expired", ""),
        (RETAIN, {}, "DeletedInLldap", ""),
        (RETAIN, {"uuid": None}, "NotAdopted", ""),
        (RETAIN, {"passwordState": "Revoked"}, "Paused", ""),
    ],
)
def test_a_deletion_warns_if_the_person_can_still_log_in(policy_namespace, operator, tenant, case):
    spec, status, reason, warning = case
    key = Key(policy_namespace.namespace, "leaver")
    user = manifest(LLDAP_USER, key, SPEC | spec)
    assert tenant.create(LLDAP_USER, user).ok
    ready = {"type": "Ready", "status": "True", "reason": reason, "message": ""}
    ready["lastTransitionTime"] = "2030-01-01T00:00:00Z"
    status = {"uuid": "1", "conditions": [ready], **status}
    assert operator.patch(LLDAP_USER, user, {"status": status}, subresource="/status").ok
    answer = tenant.delete(LLDAP_USER, key.namespace, key.name)
    assert answer.ok
    assert warning in answer.warning if warning else not answer.warning

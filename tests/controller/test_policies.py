"""Tests which requests the admission policies deny, on the simulated and the real API server."""

import pytest

from controller.api import (
    BUILT_IN_ANNOTATION,
    CONDITION_TYPES,
    GROUP,
    INSTANCE_LABEL,
    INSTANCE_MAX_LENGTH,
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
    """Create and delete an object with a finalizer, so that the object stays in Terminating."""
    obj = manifest(kind, key, SPECS[kind], finalizers=[kind.finalizer], **metadata)
    assert api.create(kind, obj).status == 201
    assert api.delete(kind, *key).body["metadata"]["deletionTimestamp"]
    return obj


# These tests only read the policy files.


def test_each_policy_has_a_binding_of_its_name_and_all_but_two_deny():
    found = documents()
    policies = {d["metadata"]["name"] for d in found if d["kind"] == "ValidatingAdmissionPolicy"}
    bindings = [d for d in found if d["kind"] == "ValidatingAdmissionPolicyBinding"]
    assert len(policies) == 8
    assert {b["spec"]["policyName"] for b in bindings} == policies
    assert all(b["metadata"]["name"] == b["spec"]["policyName"] for b in bindings)
    lenient = [
        b["metadata"]["name"] for b in bindings if b["spec"]["validationActions"] != ["Deny"]
    ]
    assert lenient == ["lldap-operator-built-in-namespaces", "lldap-operator-remaining-login"]


def test_each_policy_fails_closed_and_matches_the_expected_resources():
    plain = {kind.plural for kind in KINDS}
    covered = {}
    for policy in documents():
        if policy["kind"] == "ValidatingAdmissionPolicy":
            assert policy["spec"]["failurePolicy"] == "Fail"
            (rule,) = policy["spec"]["matchConstraints"]["resourceRules"]
            is_for_secrets = rule["resources"] == ["secrets"]
            assert rule["apiGroups"] == ["" if is_for_secrets else GROUP]
            # A policy that chooses its requests by a permission stops applying without it.
            # tests/deploy/test_secret_limit.py covers the only such policy.
            assert ("authorizer" in str(policy["spec"].get("matchConditions"))) == is_for_secrets
            covered[policy["metadata"]["name"]] = set(rule["resources"])
    assert covered == {
        "lldap-operator-instance-label": plain,
        "lldap-operator-built-in": plain,
        "lldap-operator-built-in-namespaces": {LLDAP_GROUP.plural},
        "lldap-operator-group-members": {LLDAP_GROUP.plural},
        "lldap-operator-remaining-login": {LLDAP_USER.plural},
        "lldap-operator-secret-writes": {"secrets"},
        "lldap-operator-user-groups": {LLDAP_USER.plural},
        "lldap-operator-status": {f"{plural}/status" for plural in plain},
    }


def test_policy_files_use_same_labels_annotations_and_verbs_as_api_constants():
    texts = {file.stem: file.read_text() for file in FOLDER.glob("*.yaml")}
    assert f"'{INSTANCE_LABEL}'" in texts["instance-label"]
    # The pattern counts the characters between the first and the last one.
    assert f"{{0,{INSTANCE_MAX_LENGTH - 2}}}" in texts["instance-label"]
    assert f"at most {INSTANCE_MAX_LENGTH} " in texts["instance-label"]
    assert f"'{BUILT_IN_ANNOTATION}'" in texts["built-in"]
    assert str(list(CONDITION_TYPES)) in texts["status"]
    for name in ("built-in", "status"):
        assert f"group('{GROUP}')" in texts[name]
        assert f"check('{OPERATE_VERB}')" in texts[name]


# The remaining tests send requests to an API server.


@pytest.fixture(scope="module")
def module_namespace(policy_namespace):
    """Make the `key` fixture use the namespace in which the admission policies apply."""
    return policy_namespace.namespace


def users_object(key, **metadata):
    return manifest(LLDAP_USER, key, SPECS[LLDAP_USER], **metadata)


# Tests of the policy for the instance label.

LABELS = ["default", "a", "0", "a-b", "a" * 40]
NO_LABELS = ["A", "-a", "a-", "a.b", "a_b", "a" * 41]


@pytest.mark.parametrize("kind", KINDS, ids=case_id)
def test_object_without_instance_label_is_admitted(tenant, key, kind):
    assert tenant.create(kind, manifest(kind, key, SPECS[kind])).status == 201


@pytest.mark.parametrize("value", LABELS)
def test_instance_label_accepts_dns_labels_of_up_to_40_characters(admin, key, value):
    obj = users_object(key, labels={INSTANCE_LABEL: value})
    assert admin.create(LLDAP_USER, obj, dryRun="All").status == 201


@pytest.mark.parametrize("value", NO_LABELS)
def test_invalid_instance_label_value_is_denied(admin, key, value):
    obj = users_object(key, labels={INSTANCE_LABEL: value})
    answer = admin.create(LLDAP_USER, obj, dryRun="All")
    if value.endswith("-") or value.startswith("-"):
        # Kubernetes itself rejects this label value before the policy runs.
        assert "metadata.labels" in answer.causes
    else:
        assert_denied(answer, "instance-label", "at most 40 lower-case letters")


def relabel(api, obj, value):
    return api.patch(LLDAP_USER, obj, {"metadata": {"labels": {INSTANCE_LABEL: value}}})


@pytest.mark.parametrize(
    ("before", "after"), [("default", "other"), (None, "other"), ("other", None), ("other", "")]
)
def test_changing_instance_label_is_denied_once_object_has_finalizer(operator, key, before, after):
    labels = {} if before is None else {INSTANCE_LABEL: before}
    obj = users_object(key, labels=labels, finalizers=[LLDAP_USER.finalizer])
    assert operator.create(LLDAP_USER, obj).status == 201
    answer = relabel(operator, obj, after)
    assert answer.status == 403
    assert_denied(answer, "instance-label", "cannot be changed once an operator serves the object")
    assert operator.patch(LLDAP_USER, obj, {"metadata": {"labels": {"other": "x"}}}).ok


def test_instance_label_may_switch_between_default_empty_and_absent(tenant, key):
    obj = users_object(key, finalizers=[LLDAP_USER.finalizer])
    assert tenant.create(LLDAP_USER, obj).status == 201
    assert all(relabel(tenant, obj, value).ok for value in ("default", None, "", None))


def test_instance_label_can_be_corrected_before_object_has_finalizer(tenant, key):
    obj = users_object(key, labels={INSTANCE_LABEL: "taem"})
    assert tenant.create(LLDAP_USER, obj).status == 201
    assert_denied(relabel(tenant, obj, "A"), "instance-label", "at most 40 lower-case letters")
    assert relabel(tenant, obj, "team").ok


def test_finalizer_can_be_removed_from_object_created_before_the_policies(
    operator, policy_namespace
):
    patch = [
        {"op": "test", "path": "/metadata/finalizers/0", "value": LLDAP_USER.finalizer},
        {"op": "remove", "path": "/metadata/finalizers/0"},
    ]
    older = policy_namespace.older
    answer = operator.patch(LLDAP_USER, older, patch, content_type=JSON_PATCH)
    assert answer.status == 200
    assert "finalizers" not in answer.body["metadata"]


def test_instance_label_policy_allows_finalizer_removal_during_deletion(tenant, key):
    obj = being_deleted(tenant, key, LLDAP_USER)
    changed = tenant.patch(LLDAP_USER, obj, {"metadata": {"labels": {INSTANCE_LABEL: None}}})
    assert changed.status == 200
    assert tenant.patch(LLDAP_USER, obj, {"metadata": {"finalizers": None}}).ok


# Tests of the policies for the annotation that identifies built-in groups.


@pytest.mark.parametrize("kind", KINDS, ids=case_id)
@pytest.mark.parametrize("value", ["true", "false", ""])
def test_tenant_cannot_create_object_with_built_in_annotation(tenant, key, kind, value):
    obj = manifest(kind, key, SPECS[kind], annotations={BUILT_IN_ANNOTATION: value})
    answer = tenant.create(kind, obj)
    assert answer.status == 403
    assert_denied(answer, "built-in", BUILT_IN_ANNOTATION, "by the operator only")


@pytest.mark.parametrize("who", ["operator", "admin"])
def test_operator_and_cluster_admin_can_create_and_edit_built_in_group(request, key, who):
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
def test_tenant_cannot_remove_or_change_built_in_annotation(tenant, built_in, value):
    patch = {"metadata": {"annotations": {BUILT_IN_ANNOTATION: value}}}
    assert_denied(tenant.patch(LLDAP_GROUP, built_in, patch), "built-in", "leave it as it is")


def test_tenant_cannot_add_built_in_annotation_to_existing_group(tenant, key):
    obj = manifest(LLDAP_GROUP, key, SPECS[LLDAP_GROUP])
    assert tenant.create(LLDAP_GROUP, obj).ok
    answer = tenant.patch(LLDAP_GROUP, obj, {"metadata": {"annotations": MARKED}})
    assert_denied(answer, "built-in")


@pytest.mark.parametrize(
    "spec", [{"displayName": "mine"}, {"deletionPolicy": "Delete"}, {"attributes": None}]
)
def test_tenant_cannot_edit_spec_of_built_in_group(tenant, built_in, spec):
    answer = tenant.patch(LLDAP_GROUP, built_in, {"spec": spec})
    if spec == {"attributes": None}:
        # Removing a field that is not set does not change the spec.
        assert answer.status == 200
    else:
        assert answer.status == 403
        assert_denied(answer, "built-in", "the spec of a built-in group", "LldapMembership")


def test_tenant_can_set_exact_members_on_built_in_group(tenant, built_in):
    for value in (True, False, None):
        assert tenant.patch(LLDAP_GROUP, built_in, {"spec": {"exactMembers": value}}).ok
    mixed = {"spec": {"exactMembers": True, "displayName": "mine"}}
    assert_denied(tenant.patch(LLDAP_GROUP, built_in, mixed), "built-in")


def test_removing_allowed_namespace_from_built_in_group_returns_warning(tenant, built_in):
    for value, leaving in (
        (["auth"], None),
        (["auth", "mail"], None),
        (["cloud"], "auth, mail"),
        (None, "cloud"),
    ):
        answer = tenant.patch(LLDAP_GROUP, built_in, {"spec": {"allowedNamespaces": value}})
        assert answer.ok
        assert f"namespace {leaving} lose" in answer.warning if leaving else not answer.warning


def test_tenant_can_set_allowed_namespaces_on_built_in_group(tenant, built_in):
    for value in (["auth"], ["auth", "people"], [], None):
        assert tenant.patch(LLDAP_GROUP, built_in, {"spec": {"allowedNamespaces": value}}).ok
    mixed = {"spec": {"allowedNamespaces": ["auth"], "includeGroups": ["family"]}}
    assert_denied(tenant.patch(LLDAP_GROUP, built_in, mixed), "built-in")


def test_tenant_cannot_remove_built_in_annotation_and_edit_spec_in_one_patch(tenant, built_in):
    patch = {"metadata": {"annotations": None}, "spec": {"displayName": "mine"}}
    assert_denied(tenant.patch(LLDAP_GROUP, built_in, patch), "built-in")


def test_tenant_can_label_and_delete_built_in_group(tenant, built_in, key):
    assert tenant.patch(LLDAP_GROUP, built_in, {"metadata": {"labels": {"team": "a"}}}).ok
    assert tenant.delete(LLDAP_GROUP, *key).ok


def test_tenant_can_edit_spec_and_finalizers_of_terminating_built_in_group(tenant, operator, key):
    obj = being_deleted(operator, key, LLDAP_GROUP, annotations=MARKED)
    assert tenant.patch(LLDAP_GROUP, obj, {"spec": {"displayName": "mine"}}).ok
    assert tenant.patch(LLDAP_GROUP, obj, {"metadata": {"finalizers": None}}).ok


# Tests of the policy for spec.groups of an LldapUser.


def test_setting_spec_groups_is_allowed_with_permission_to_create_memberships(tenant, key):
    obj = users_object(key)
    obj["spec"]["groups"] = ["family"]
    assert tenant.create(LLDAP_USER, obj).status == 201
    assert tenant.patch(LLDAP_USER, obj, {"spec": {"groups": ["media"]}}).ok


def test_changing_spec_groups_is_denied_without_permission_to_create_memberships(
    user_editor, tenant, key
):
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


def test_spec_groups_stays_protected_while_user_is_being_deleted(user_editor, tenant, key):
    obj = being_deleted(tenant, key, LLDAP_USER)
    assert tenant.patch(LLDAP_USER, obj, {"spec": {"groups": ["family"]}}).ok
    answer = user_editor.patch(LLDAP_USER, obj, {"spec": {"groups": ["admins"]}})
    assert_denied(answer, "user-groups")
    assert user_editor.patch(LLDAP_USER, obj, {"metadata": {"finalizers": None}}).ok


# Tests of the policy for the status, which is protected because the operator reads it after a
# restart.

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
    """Return an LldapUser whose status was written by the operator."""
    obj = manifest(LLDAP_USER, key, SPECS[LLDAP_USER], finalizers=[LLDAP_USER.finalizer])
    assert operator.create(LLDAP_USER, obj).status == 201
    assert apply_status(operator, obj, STATUS, "lldap-operator").status == 200
    return obj


@pytest.mark.parametrize("kind", KINDS, ids=case_id)
def test_tenant_cannot_write_status_of_new_object(tenant, key, kind):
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
def test_tenant_cannot_patch_status_fields_owned_by_operator(tenant, served, status):
    assert_denied(patch_status(tenant, served, status), "status", "leave the rest")


def test_tenant_cannot_replace_status_with_put(tenant, served, key):
    live = tenant.get(LLDAP_USER, *key).body
    path = f"/apis/{served['apiVersion']}/namespaces/{key.namespace}/lldapusers/{key.name}/status"
    assert_denied(tenant.call("PUT", path, {**live, "status": {}}), "status")
    # A PUT of the unchanged status is allowed.
    assert tenant.call("PUT", path, live).status == 200


def test_tenant_can_add_change_and_remove_custom_status_conditions(tenant, operator, served):
    added = apply_status(tenant, served, {"conditions": [OTHER]}, "tenant")
    assert added.status == 200
    assert added.body["status"]["conditions"] == [CONDITION, OTHER]
    changed = apply_status(tenant, served, {"conditions": [OTHER | {"status": "False"}]}, "tenant")
    assert changed.status == 200
    ours = apply_status(operator, served, STATUS | {"uuid": "1-2"}, "lldap-operator")
    assert [c["type"] for c in ours.body["status"]["conditions"]] == ["Ready", OTHER["type"]]
    gone = apply_status(tenant, served, {}, "tenant")
    assert gone.body["status"] == STATUS | {"uuid": "1-2"}


def test_tenant_can_add_custom_condition_before_operator_writes_status(tenant, key):
    obj = manifest(LLDAP_USER, key, SPECS[LLDAP_USER])
    assert tenant.create(LLDAP_USER, obj).ok
    assert patch_status(tenant, obj, {"conditions": [*UNTOUCHED["conditions"], OTHER]}).ok


@pytest.mark.parametrize("who", ["operator", "admin"])
def test_operator_and_cluster_admin_can_write_status(request, served, who):
    api = request.getfixturevalue(who)
    assert patch_status(api, served, {"uuid": "1-2"}).status == 200
    assert patch_status(api, served, None).status == 200


def test_status_stays_protected_while_object_is_being_deleted(tenant, operator, served, key):
    assert tenant.delete(LLDAP_USER, *key).body["metadata"]["deletionTimestamp"]
    assert_denied(patch_status(tenant, served, {"origin": "Created"}), "status")
    assert patch_status(tenant, served, {"conditions": [CONDITION, OTHER]}).status == 200
    assert patch_status(operator, served, {"origin": "Adopted"}).status == 200


def test_status_in_patch_of_main_resource_is_ignored(tenant, served, key):
    patch = {"spec": {"firstName": "Al"}, "status": {"uuid": "forged"}}
    assert tenant.patch(LLDAP_USER, served, patch).status == 200
    assert tenant.get(LLDAP_USER, *key).body["status"] == STATUS


RETAIN, ADOPTED = {"deletionPolicy": "Retain"}, {"origin": "Adopted"}


@pytest.mark.parametrize(
    "case",
    [
        (RETAIN, {}, "Verified", "With the plugin, run `kubectl lldap disable alice --output"),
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
def test_deleting_user_returns_warning_if_account_can_still_log_in(
    policy_namespace, operator, tenant, case
):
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

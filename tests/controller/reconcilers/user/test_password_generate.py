"""Tests passwordPolicy Generate, with which the operator creates the password and its Secret."""

import base64
import itertools

import orjson
import pytest

from controller.api.names import PASSWORD_REVOKED_ANNOTATION
from informers.transport import RawResponse
from tests.support.accounts import (
    FIRST,
    attributes,
    crash_and_restart,
    delete_secret,
    forget_the_past,
    registrations,
    resync,
    secret_with,
    status,
)
from tests.support.bed import Bed
from tests.support.directory import Directory
from tests.support.kubebed import status_answer

LDAP = {"ldap_url": "ldap://lldap.lldap.svc:3890", "base_dn": "dc=example,dc=com"}
PATH = "/api/v1/namespaces/team-a/secrets"
MERGE = "application/merge-patch+json"


def generated(bed, name="grafana", secret="login", **spec):
    reference = {"name": secret, **({"key": spec.pop("key")} if "key" in spec else {})}
    spec = {"passwordPolicy": "Generate", "passwordSecretRef": reference, **spec}
    return bed.user(name, **spec)


def secret(bed, name="login"):
    return bed.admin.get(f"{PATH}/{name}")


def entries(bed, name="login"):
    data = secret(bed, name)["data"]
    return {key: base64.b64decode(value).decode() for key, value in data.items()}


def logs_in(bed, password=None, user="grafana"):
    return bed.login(user, password or entries(bed)["password"]) == 200


def ready(bed, name="grafana"):
    return bed.ready("LldapUser", name)


@pytest.fixture
def bed():
    return Bed(**LDAP)


def test_generated_secret_contains_password_and_ldap_connection_details(bed):
    generated(bed, "Grafana", object="grafana")
    bed.run(3)
    assert ready(bed) == ("True", "Verified")
    made = entries(bed)
    password = made.pop("password")
    assert made == {
        "type": "ldap",
        "provider": "lldap",
        "username": "grafana",
        "host": "lldap.lldap.svc",
        "port": "3890",
        "uri": "ldap://lldap.lldap.svc:3890",
        "urls": "ldap://lldap.lldap.svc:3890",
        "base": "dc=example,dc=com",
        "base-dn": "dc=example,dc=com",
        "bind-dn": "uid=grafana,ou=people,dc=example,dc=com",
    }
    assert len(password) == 32
    assert password.isalnum()
    assert logs_in(bed, password)
    assert bed.get("LldapUser", "grafana")["status"]["binding"] == {"name": "login"}
    shown = repr([bed.events.seen, bed.get("LldapUser", "grafana")])
    assert password not in shown
    assert base64.b64encode(password.encode()).decode() not in shown
    assert "SecretWritten" in bed.events.reasons()


def test_generated_passwords_differ_per_account_and_survive_restart(bed):
    for name in ("grafana", "jellyfin"):
        generated(bed, name, name)
    bed.run(3)
    made = [secret(bed, name) for name in ("grafana", "jellyfin")]
    assert entries(bed, "grafana")["password"] != entries(bed, "jellyfin")["password"]
    forget_the_past(bed)
    resync(bed, 2)
    bed.start()
    bed.run(3)
    assert [secret(bed, name) for name in ("grafana", "jellyfin")] == made
    assert not registrations(bed)


def test_changing_ldap_url_updates_generated_secret_and_keeps_password(bed):
    bed.start(settings={"ldap_url": None, "base_dn": None})
    generated(bed)
    bed.run(3)
    before = entries(bed)
    assert set(before) == {"type", "provider", "username", "password"}
    bed.start(settings={"ldap_url": "ldaps://ldap.example.org"})
    bed.run(3)
    assert entries(bed).items() > before.items()
    assert entries(bed)["port"] == "636"
    bed.start(settings={"ldap_url": None, "base_dn": None})
    bed.run(3)
    assert entries(bed) == before


def test_deleting_generated_secret_rotates_the_password(bed):
    generated(bed)
    bed.run(3)
    old = entries(bed)["password"]
    delete_secret(bed, "login")
    bed.run(3)
    assert logs_in(bed)
    assert not logs_in(bed, old)
    assert ready(bed) == ("True", "Verified")


def test_password_edited_in_generated_secret_is_set_in_lldap(bed):
    generated(bed)
    bed.run(3)
    data = {"password": base64.b64encode(FIRST).decode(), "host": None, "more": "bW9yZQ=="}
    bed.admin.patch(f"{PATH}/login", {"data": data}, content_type=MERGE)
    bed.run(3)
    assert logs_in(bed, FIRST.decode())
    assert entries(bed)["host"] == "lldap.lldap.svc"
    assert entries(bed)["more"] == "more"


def test_changing_secret_key_copies_existing_password_to_the_new_key(bed):
    generated(bed)
    bed.run(3)
    password = entries(bed)["password"]
    generated(bed, key="LDAP_PASSWORD")
    bed.run(3)
    assert entries(bed)["LDAP_PASSWORD"] == entries(bed)["password"] == password
    assert logs_in(bed, password)


@pytest.mark.parametrize("key", ["urls", "base"])
def test_changing_secret_key_to_name_of_connection_detail_keeps_password(bed, key):
    generated(bed)
    bed.run(3)
    before = entries(bed)
    generated(bed, key=key)
    bed.run(3)
    assert entries(bed) == {**before, key: before["password"]}
    assert logs_in(bed, before["password"])
    # A password that a person writes under that key is still used.
    edit = {"stringData": {key: FIRST.decode()}}
    bed.admin.patch(f"{PATH}/login", edit, content_type=MERGE)
    bed.run(3)
    assert logs_in(bed, FIRST.decode())


# --- Ownership of the Secret -----------------------------------------------------------------


def test_generate_neither_changes_nor_uses_secret_that_the_operator_did_not_create(bed):
    secret_with(bed, {"password": FIRST}, "login")
    theirs = secret(bed)
    generated(bed)
    bed.run(3)
    assert ready(bed) == ("False", "SecretNotOwned")
    assert "team-a/login" in bed.message("LldapUser", "grafana")
    resync(bed)
    assert secret(bed) == theirs
    assert not logs_in(bed, FIRST.decode())
    delete_secret(bed, "login")
    bed.run(3)
    assert ready(bed) == ("True", "Verified")
    assert logs_in(bed)


def test_generate_refuses_secret_that_another_user_references(bed):
    secret_with(bed, {"password": FIRST}, "login")
    bed.user("mailer", passwordPolicy="Manage", passwordSecretRef={"name": "login"})
    generated(bed)
    bed.run(3)
    assert ready(bed) == ("False", "SecretNotOwned")
    assert "has the password of LldapUser mailer" in bed.message("LldapUser", "grafana")
    delete_secret(bed, "login")
    resync(bed)
    assert ready(bed) == ("False", "SecretNotOwned")
    assert bed.login("mailer", FIRST.decode()) == 200


def test_recreated_user_waits_until_its_old_terminating_secret_is_gone(bed):
    generated(bed)
    bed.run(3)
    old = entries(bed)["password"]
    held = {"metadata": {"finalizers": ["example.org/backup"]}}
    bed.admin.patch(f"{PATH}/login", held, content_type=MERGE)
    bed.delete("LldapUser", "grafana")
    bed.run(3)
    generated(bed)
    bed.run(3)
    assert ready(bed) == ("False", "DependencyNotReady")
    assert not logs_in(bed, old)
    bed.admin.patch(f"{PATH}/login", {"metadata": {"finalizers": None}}, content_type=MERGE)
    bed.run(3)
    assert ready(bed) == ("True", "Verified")
    assert logs_in(bed)


@pytest.mark.parametrize("policy", ["Generate", "Manage"])
def test_secret_of_retained_account_is_kept_and_reused_by_recreated_user(bed, policy):
    generated(bed, deletionPolicy="Retain")
    bed.run(3)
    bed.merge("LldapUser", "grafana", {"spec": {"passwordPolicy": policy}})
    bed.run(3)
    before = secret(bed)
    bed.delete("LldapUser", "grafana")
    bed.run(3)
    assert not bed.exists("LldapUser", "grafana")
    assert "ownerReferences" not in secret(bed)["metadata"], "the garbage collector takes it"
    assert logs_in(bed)
    generated(bed, "jellyfin")
    generated(bed)
    bed.run(3)
    assert ready(bed, "jellyfin") == ("False", "SecretNotOwned")
    assert ready(bed) == ("True", "Verified")
    assert secret(bed)["data"] == before["data"]


def test_user_that_takes_over_an_account_keeps_its_generated_secret(bed):
    generated(bed)
    bed.run(3)
    before = entries(bed)
    generated(bed, object="renamed")
    bed.run(3)
    bed.delete("LldapUser", "grafana")
    bed.run(3)
    assert ready(bed, "renamed") == ("True", "Verified")
    assert entries(bed) == before
    assert logs_in(bed)


def test_deleting_user_of_privileged_account_keeps_generated_secret(bed):
    generated(bed)
    bed.run(3)
    Directory(bed).add("grafana", "lldap_password_manager")
    bed.delete("LldapUser", "grafana")
    bed.run(3)
    assert bed.events.reasons()[-1] == "ProtectedAccount"
    bed.merge("LldapUser", "grafana", {"spec": {"deletionPolicy": "Retain"}})
    bed.run(3)
    assert bed.events.reasons()[-1] == "LeftAlone"
    assert "ownerReferences" not in secret(bed)["metadata"]
    assert logs_in(bed)


@pytest.mark.parametrize("has_account", [True, False])
def test_deleting_the_user_crd_keeps_generated_secrets(bed, has_account):
    generated(bed)
    bed.run(3)
    if not has_account:
        bed.operator.directory.client.delete_user(next(iter(bed.operator.cache.usernames())))
    name = "lldapusers.lldap-operator.lukidoescode.com"
    bed.admin.delete(f"/apis/apiextensions.k8s.io/v1/customresourcedefinitions/{name}")
    bed.run(30)
    assert "ownerReferences" not in secret(bed)["metadata"]
    assert logs_in(bed) == has_account


# --- Crashes and denied requests -------------------------------------------------------------


@pytest.mark.parametrize("after", [False, True])
def test_generated_password_survives_operator_crash_at_any_request(after):
    for number in itertools.count(1):
        bed = Bed(**LDAP)
        generated(bed)
        seen = []

        def look(bed=bed, seen=seen):
            found = bed.admin.get(PATH)["items"]
            seen.extend(each["data"]["password"] for each in found)

        crashed = crash_and_restart(bed, number, after=after, meanwhile=look)
        assert ready(bed) == ("True", "Verified"), number
        assert logs_in(bed), number
        assert seen in ([], [secret(bed)["data"]["password"]]), number
        if not crashed:
            break
    assert number > 5


@pytest.mark.parametrize(
    ("words", "says"),
    [
        ('User "x" cannot create resource "secrets" in API group ""', "generated-passwords"),
        ("exceeded quota: small, requested: PASSWORD", "ResourceQuota small"),
    ],
)
def test_user_reports_forbidden_with_advice_when_secret_creation_is_denied(bed, words, says):
    def refuse(call):
        if call.method != "POST" or not call.path.endswith("/secrets"):
            return None
        password = orjson.loads(call.body)["data"]["password"]
        message = words.replace("PASSWORD", password)
        body = {"kind": "Status", "code": 403, "reason": "Forbidden", "message": message}
        return RawResponse(403, {}, orjson.dumps(body))

    bed.api_transport.before = refuse
    generated(bed)
    bed.run(3)
    assert ready(bed) == ("False", "Forbidden")
    message = bed.message("LldapUser", "grafana")
    assert says in message
    assert "requested" not in message
    bed.api_transport.before = lambda _call: None
    bed.run(400, step=10)
    assert ready(bed) == ("True", "Verified")


# --- Policy changes and other special cases --------------------------------------------------


def test_login_keeps_working_when_password_policy_changes_to_and_from_generate(bed):
    bed.secret("typed", FIRST)
    generated(bed, passwordPolicy="Manage", passwordSecretRef={"name": "typed"})
    bed.run(3)
    assert logs_in(bed, FIRST.decode())
    generated(bed)
    bed.run(3)
    made = entries(bed)["password"]
    assert logs_in(bed, made)
    for policy in ("Ignore", "InitialOnly", "Manage", "Generate"):
        generated(bed, passwordPolicy=policy)
        bed.run(3)
        assert ready(bed) == ("True", "Verified"), policy
        assert logs_in(bed, made), policy
    generated(bed, passwordPolicy="Manage", passwordSecretRef={"name": "typed"})
    bed.run(3)
    assert logs_in(bed, FIRST.decode())


def test_user_deletion_finishes_when_secret_writes_are_forbidden(bed):
    generated(bed, deletionPolicy="Retain")
    bed.run(3)
    password, refused = entries(bed)["password"], status_answer(403, "Forbidden")
    bed.api_transport.before = lambda c: refused if "/secrets/" in c.path and c.body else None
    bed.delete("LldapUser", "grafana")
    bed.run(3)
    assert not bed.exists("LldapUser", "grafana")
    assert logs_in(bed, password)


@pytest.mark.parametrize("policy", ["Generate", "GenerateOnce"])
@pytest.mark.parametrize("method", ["GET", "PATCH"])
@pytest.mark.parametrize("is_deleted", [False, True], ids=["kept", "deleted and applied again"])
def test_revoked_password_does_not_return_if_its_secret_was_unavailable_at_the_lock_out(
    bed, policy, method, is_deleted
):
    spec = {"passwordPolicy": policy, "deletionPolicy": "Retain"}
    generated(bed, **spec)
    bed.run(3)
    password = entries(bed)["password"]

    def refuse(call):
        is_for_secret = call.method == method and "/secrets/" in call.path
        return status_answer(503, "ServiceUnavailable") if is_for_secret else None

    bed.api_transport.before = refuse
    generated(bed, **spec, disabled=True)
    if is_deleted:
        bed.delete("LldapUser", "grafana")
    bed.run(3)
    assert not logs_in(bed, password)

    bed.api_transport.before = lambda _call: None
    bed.run(60)
    assert bed.exists("LldapUser", "grafana") != is_deleted
    # The Secret lacks the annotation, so the operator cannot rely on it when enabling the account.
    assert PASSWORD_REVOKED_ANNOTATION not in secret(bed)["metadata"]["annotations"]
    generated(bed, **spec, disabled=False)
    bed.run(3)
    assert logs_in(bed)
    assert not logs_in(bed, password)


def test_no_secret_is_generated_when_account_cannot_be_created_or_adopted(bed):
    generated(bed, attributes=attributes(nothing=["1"]))
    generated(bed, "admin", "theirs")
    bed.run(3)
    assert status(bed, "admin")["conditions"]
    assert not bed.admin.get(PATH)["items"]


# --- Copied, shared and unusable Secrets -----------------------------------------------------


@pytest.mark.parametrize("is_older", [False, True], ids=["with its name", "of an earlier release"])
def test_copy_of_generated_secret_is_neither_used_nor_changed(bed, is_older):
    generated(bed)
    bed.run(3)
    original, old = secret(bed), entries(bed)["password"]
    metadata = {name: original["metadata"][name] for name in ("labels", "annotations")}
    if is_older:
        del metadata["annotations"]["lldap-operator.lukidoescode.com/secret-name"]
    copy = bed.admin.post(PATH, {**original, "metadata": {**metadata, "name": "before"}})
    delete_secret(bed, "login")
    bed.run(3)
    assert (logs_in(bed), logs_in(bed, old)) == (True, False)
    bed.delete("LldapUser", "grafana")
    bed.run(3)
    assert bed.admin.get(PATH)["items"][0]["metadata"] == copy["metadata"]
    assert not bed.exists("Secret", "login")


def test_generated_secret_is_deleted_with_account_even_if_another_user_references_it(bed):
    generated(bed)
    bed.run(3)
    generated(bed, "mailer", passwordPolicy="Manage")
    bed.run(3)
    bed.delete("LldapUser", "grafana")
    bed.run(3)
    assert not bed.exists("Secret", "login")


@pytest.mark.parametrize(
    ("policy", "reason"), [("Generate", "SecretNotOwned"), ("Manage", "SecretKeyNotFound")]
)
def test_dry_run_reports_unusable_password_secret(bed, policy, reason):
    secret_with(bed, {"other": FIRST}, "login")
    dry_run = {"lldap-operator.lukidoescode.com/dry-run": "true"}
    generated(bed, passwordPolicy=policy, annotations=dry_run)
    bed.settle()
    assert f"create user grafana; report {reason}" in bed.message("LldapUser", "grafana")

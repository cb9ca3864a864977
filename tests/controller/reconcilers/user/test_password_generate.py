"""passwordPolicy Generate: the operator makes the password and the Secret that programs read."""

import base64
import itertools

import orjson
import pytest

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


def test_the_secret_has_all_that_a_program_needs(bed):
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


def test_each_account_has_a_password_of_its_own_which_then_stays(bed):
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


def test_another_address_is_written_down_and_the_password_stays(bed):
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


def test_deleting_the_secret_makes_a_new_password(bed):
    generated(bed)
    bed.run(3)
    old = entries(bed)["password"]
    delete_secret(bed, "login")
    bed.run(3)
    assert logs_in(bed)
    assert not logs_in(bed, old)
    assert ready(bed) == ("True", "Verified")


def test_somebody_may_put_another_password_into_it(bed):
    generated(bed)
    bed.run(3)
    data = {"password": base64.b64encode(FIRST).decode(), "host": None, "more": "bW9yZQ=="}
    bed.admin.patch(f"{PATH}/login", {"data": data}, content_type=MERGE)
    bed.run(3)
    assert logs_in(bed, FIRST.decode())
    assert entries(bed)["host"] == "lldap.lldap.svc"
    assert entries(bed)["more"] == "more"


def test_under_another_key_the_password_is_the_same(bed):
    generated(bed)
    bed.run(3)
    password = entries(bed)["password"]
    generated(bed, key="LDAP_PASSWORD")
    bed.run(3)
    assert entries(bed)["LDAP_PASSWORD"] == entries(bed)["password"] == password
    assert logs_in(bed, password)


# --- Secrets of others ---------------------------------------------------------------------------


def test_a_secret_of_somebody_else_is_neither_changed_nor_used(bed):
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


def test_no_password_goes_into_a_secret_that_another_account_uses(bed):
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


def test_the_secret_of_an_earlier_object_is_waited_for(bed):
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
def test_the_secret_of_an_account_that_stays_stays_for_its_next_object(bed, policy):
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


def test_who_inherits_the_account_has_its_secret_too(bed):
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


def test_an_account_with_rights_keeps_its_secret(bed):
    generated(bed)
    bed.run(3)
    Directory(bed).add("grafana", "lldap_password_manager")
    bed.delete("LldapUser", "grafana")
    bed.run(3)
    assert bed.events.reasons()[-1] == "LeftAlone"
    assert "ownerReferences" not in secret(bed)["metadata"]
    assert logs_in(bed)


@pytest.mark.parametrize("has_account", [True, False])
def test_an_uninstall_leaves_the_secrets(bed, has_account):
    generated(bed)
    bed.run(3)
    if not has_account:
        bed.operator.directory.client.delete_user(next(iter(bed.operator.cache.usernames())))
    name = "lldapusers.lldap-operator.lukidoescode.com"
    bed.admin.delete(f"/apis/apiextensions.k8s.io/v1/customresourcedefinitions/{name}")
    bed.run(30)
    assert "ownerReferences" not in secret(bed)["metadata"]
    assert logs_in(bed) == has_account


# --- what may go wrong ---------------------------------------------------------------------------


@pytest.mark.parametrize("after", [False, True])
def test_a_crash_at_any_call_loses_no_password(after):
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
        ("exceeded quota: PASSWORD", "--dry-run=server"),
    ],
)
def test_without_the_right_the_object_says_what_is_missing(bed, words, says):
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
    assert "exceeded" not in message
    bed.api_transport.before = lambda _call: None
    bed.run(400, step=10)
    assert ready(bed) == ("True", "Verified")


# --- other policies ------------------------------------------------------------------------------


def test_the_policy_can_change_to_and_fro(bed):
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


def test_an_object_goes_although_its_secret_can_no_longer_be_written(bed):
    generated(bed, deletionPolicy="Retain")
    bed.run(3)
    password, refused = entries(bed)["password"], status_answer(403, "Forbidden")
    bed.api_transport.before = lambda c: refused if "/secrets/" in c.path and c.body else None
    bed.delete("LldapUser", "grafana")
    bed.run(3)
    assert not bed.exists("LldapUser", "grafana")
    assert logs_in(bed, password)


def test_a_refused_account_gets_no_secret(bed):
    generated(bed, attributes=attributes(nothing=["1"]))
    generated(bed, "admin", "theirs")
    bed.run(3)
    assert status(bed, "admin")["conditions"]
    assert not bed.admin.get(PATH)["items"]


# --- copies --------------------------------------------------------------------------------------


@pytest.mark.parametrize("is_older", [False, True], ids=["with its name", "of an earlier release"])
def test_a_copy_of_the_secret_is_neither_used_nor_changed(bed, is_older):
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


def test_the_secret_goes_with_its_account_whoever_else_names_it(bed):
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
def test_a_dry_run_reads_the_secret_too(bed, policy, reason):
    secret_with(bed, {"other": FIRST}, "login")
    dry_run = {"lldap-operator.lukidoescode.com/dry-run": "true"}
    generated(bed, passwordPolicy=policy, annotations=dry_run)
    bed.settle()
    assert f"create user grafana; report {reason}" in bed.message("LldapUser", "grafana")

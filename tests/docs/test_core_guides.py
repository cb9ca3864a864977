"""Follows the core guides on the README's installation, and checks in lldap what they promise.

test_walks.py only shows that the commands succeed. These tests also log in and read the groups.
"""

from base64 import b64decode

import pytest

from tests.docs.household import accounts_of
from tests.docs.installation import installed_reader
from tests.e2e.reallldap.bed import LldapAdmin
from tests.support.bed import ADMIN_PASSWORD
from tests.support.docpages import DOCS
from tests.support.docsetups import PEOPLE, declare, own_password
from tests.support.kustomize import KUBECTL, NO_KUBECTL

pytestmark = [pytest.mark.slow, pytest.mark.skipif(not KUBECTL, reason=NO_KUBECTL)]

USERS = DOCS / "guides/users.md"
PASSWORDS = DOCS / "guides/passwords.md"
GROUPS = DOCS / "guides/groups.md"
ADMINS = DOCS / "guides/admins.md"
DELETING = DOCS / "guides/deleting.md"


def accounts(bed):
    return accounts_of(LldapAdmin(bed))


def uuid_of(bed, user):
    return accounts(bed)[user][0]


def groups_of(bed, user):
    return accounts(bed)[user][2]


def members_of(bed, group):
    return {user for user, (_, _, groups) in accounts(bed).items() if group in groups}


def can_log_in(bed, user, password):
    return bed.login(user, password) == 200


def choose_password(bed, user):
    """Set the password in lldap, as the person or an admin would in the web UI."""
    done = LldapAdmin(bed).session.register(user, own_password(user), stretch=bed.stretch)
    assert done == (200, 200)
    bed.run(30)


def password_in(bed, secret):
    return b64decode(bed.get("Secret", secret, PEOPLE)["data"]["password"]).decode()


def run(reader, command):
    code, output = reader.shell.run(command, reader._meanwhile)
    assert code == 0, output
    reader.bed.run(3)


def assert_nothing_needs_attention(reader):
    """Assert that the page has left nothing for which only `doctor --strict` would fail.

    The exit code is of no use here. The bed stretches passwords with a cheaper function than the
    command does, so the check of the password protocol fails.
    """
    command = "kubectl -n lldap-operator exec deployment/lldap-operator -- lldap-operator doctor"
    _, said = reader.shell.run(command, reader._meanwhile)
    assert said.splitlines()[-1] == "1 wrong", said
    assert said.startswith("WRONG   passwords: "), said


def test_users_guide_adopts_disables_enables_and_deletes_as_it_says(tmp_path):
    with installed_reader(USERS, tmp_path) as reader:
        bed = reader.bed
        bob = accounts(bed)["bob"]
        reader.go(USERS, stop="## Disable a user")
        carol = accounts(bed)["carol"]
        assert can_log_in(bed, "dave", password_in(bed, "dave-password"))
        assert members_of(bed, "support") == {"dave", "emma"}
        first = password_in(bed, "carol-password")
        assert can_log_in(bed, "carol", first)

        reader.go(USERS, start="## Disable a user", stop="## Enable a user again")
        assert not can_log_in(bed, "carol", first)
        assert accounts(bed)["carol"][1].endswith("@disabled.invalid")

        reader.go(USERS, start="## Enable a user again", stop="## Delete a user")
        assert accounts(bed)["carol"] == carol
        assert not can_log_in(bed, "carol", first)

        reader.go(USERS, start="## Delete a user")
        assert "carol" not in accounts(bed)
        assert accounts(bed)["bob"] == bob
        assert can_log_in(bed, "bob", own_password("bob"))
        assert_nothing_needs_attention(reader)


@pytest.mark.parametrize(
    ("policy", "is_kept"), [("InitialOnly", True), ("GenerateOnce", True), ("Manage", False)]
)
def test_adoption_keeps_password_only_under_the_policies_that_the_guide_names(
    policy, is_kept, tmp_path
):
    with installed_reader(USERS, tmp_path) as reader:
        reference = "\n  passwordSecretRef: {name: other}" if policy != "GenerateOnce" else ""
        page = tmp_path / "users.md"
        page.write_text(USERS.read_text().replace("Policy: Ignore", f"Policy: {policy}{reference}"))
        run(
            reader,
            "kubectl -n people create secret generic other --from-literal=password=other-one",
        )
        reader.go(page, start="## Adopt an existing account", stop="## Disable a user")
        assert can_log_in(reader.bed, "bob", own_password("bob")) == is_kept
        assert can_log_in(reader.bed, "bob", "other-one") != is_kept


def test_rotations_and_resets_of_passwords_guide_replace_each_password(tmp_path):
    with installed_reader(PASSWORDS, tmp_path) as reader:
        bed = reader.bed
        reader.go(PASSWORDS, stop="## Rotate a password")
        users = ("wiki", "jellyfin", "erin", "gina")
        before = {user: password_in(bed, f"{user}-password") for user in users}
        assert all(can_log_in(bed, user, before[user]) for user in users)

        correction = {"stringData": {"password": "a-corrected-password"}}
        bed.merge("Secret", "erin-password", correction, PEOPLE)
        bed.run(60, step=10)
        assert bed.ready("LldapUser", "erin", PEOPLE)[1] == "Verified"
        assert can_log_in(bed, "erin", before["erin"])

        reader.go(PASSWORDS, start="## Rotate a password")
        for user in users:
            assert not can_log_in(bed, user, before[user]), user
            assert can_log_in(bed, user, password_in(bed, f"{user}-password")), user
        assert_nothing_needs_attention(reader)


def test_groups_guide_keeps_members_through_adoption_and_renaming(tmp_path):
    with installed_reader(GROUPS, tmp_path) as reader:
        bed = reader.bed
        reader.go(GROUPS, stop="## Delete a group")
        bed.run(90, step=10)
        assert members_of(bed, "films") == {"alice", "bob", "carol"}

        reader.go(GROUPS, start="## Delete a group")
        assert members_of(bed, "films") == set()
        assert members_of(bed, "family") == {"alice", "bob"}
        conditions = bed.get("LldapUser", "carol", PEOPLE)["status"]["conditions"]
        assert "GroupsMissing" in {each["reason"] for each in conditions}


def test_admins_guide_makes_an_admin_and_removes_undeclared_admins(tmp_path):
    with installed_reader(ADMINS, tmp_path) as reader:
        bed = reader.bed
        other_namespace = "### A user in another namespace"
        reader.go(ADMINS, stop=other_namespace)
        assert can_log_in(bed, "grace", ADMIN_PASSWORD)
        spec = {"username": "dana", "email": "dana@example.org", "passwordPolicy": "Ignore"}
        declare(bed, "LldapUser", "dana", groups=["lldap_admin"], **spec)
        bed.run(3)
        assert groups_of(bed, "grace") == {"lldap_admin"}
        assert groups_of(bed, "dana") == set()

        exact_members = "## Nobody becomes an admin quietly"
        reader.go(ADMINS, start=other_namespace, stop=exact_members)
        assert groups_of(bed, "dana") == {"lldap_admin"}

        reader.go(ADMINS, start=exact_members)
        bed.run(90, step=10)
        # lldap's own `admin` is no admin any more, so grace reads the group.
        found = LldapAdmin(bed, "grace").ask("{group(groupId: 1) {users {id}}}")["group"]["users"]
        assert {each["id"] for each in found} == {"grace", "kubernetes"}


def test_deleting_guide_gets_back_a_retained_account_but_not_a_deleted_one(tmp_path):
    with installed_reader(DELETING, tmp_path) as reader:
        bed = reader.bed
        reader.go(DELETING, stop="## Undo a deletion")
        retained = uuid_of(bed, "frank")
        choose_password(bed, "frank")
        reader.go(DELETING, start="## Undo a deletion")
        assert uuid_of(bed, "frank") == retained
        assert can_log_in(bed, "frank", own_password("frank"))
        assert_nothing_needs_attention(reader)

        bed.merge("LldapUser", "frank", {"spec": {"deletionPolicy": None}}, PEOPLE)
        run(reader, "kubectl delete -f frank.yaml")
        assert "frank" not in accounts(bed)
        reader.go(DELETING, start="## Undo a deletion")
        assert uuid_of(bed, "frank") != retained
        assert not can_log_in(bed, "frank", own_password("frank"))

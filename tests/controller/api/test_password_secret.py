"""Tests for the default name of a generated password Secret.

With the policies Generate and GenerateOnce, passwordSecretRef defaults to the Secret NAME-password.
"""

import base64
import re

import pytest

from controller.api import InvalidSpec, UserSpec
from controller.api.passwordsecret import default_secret_name
from tests.support.bed import Bed
from tests.support.manifestfiles import user, validate
from tests.support.planning import apply, lines, report

NAMED = {"passwordSecretRef": {"name": "mum-password"}}


def password_of(bed):
    return base64.b64decode(bed.get("Secret", "mum-password")["data"]["password"]).decode()


def history(policy, reference):
    """Take an account from creation to purge, and return the lldap and API server writes."""
    bed = Bed(deletion_delay_seconds=0, recycle_bin_seconds=30)

    def declare(**spec):
        bed.user("alice", "", object="mum", passwordPolicy=policy, **reference, **spec)
        bed.run(3)

    declare()
    assert bed.login("alice", password_of(bed)) == 200
    bed.delete("Secret", "mum-password")
    bed.run(3)
    declare(disabled=True)
    declare()
    bed.delete("LldapUser", "mum")
    bed.run(3)
    declare()
    assert bed.ready("LldapUser", "mum") == ("True", "Verified")
    bed.delete("LldapUser", "mum")
    bed.run(120, step=10)
    assert bed.names("Secret", "team-a") == []
    return bed.mutations(), bed.api_writes()


@pytest.mark.parametrize("policy", ["Generate", "GenerateOnce"])
def test_operator_makes_identical_writes_with_default_and_explicit_secret_name(policy):
    assert history(policy, {}) == history(policy, NAMED)


def test_removing_secret_ref_with_default_name_keeps_password():
    bed = Bed()
    apply(bed, [user("mum", passwordPolicy="Generate", **NAMED)])
    before, short = password_of(bed), [user("mum", passwordPolicy="Generate")]
    assert report(bed, short)["changes"] == []
    bed.clear_logs()
    apply(bed, short)
    assert (password_of(bed), bed.mutations()) == (before, [])


def test_plan_reports_when_default_secret_exists_but_was_not_generated_for_user():
    bed = Bed()
    bed.secret("mum-password", "written by hand")
    said = "\n".join(lines(bed, [user("mum", passwordPolicy="Generate")]))
    assert "Secret team-a/mum-password was not generated for LldapUser mum" in said


def test_validate_fails_when_second_user_generates_same_default_secret():
    mum = user("mum", passwordPolicy="GenerateOnce")
    assert validate([mum])[0] == 0
    code, said = validate([mum, user("dad", passwordPolicy="Generate", **NAMED)])
    assert code == 1
    assert "generates this Secret too" in said[0]


@pytest.mark.parametrize("policy", ["Manage", "InitialOnly", None])
def test_manage_and_initial_only_policies_require_password_secret_ref(policy):
    with pytest.raises(InvalidSpec, match="GenerateOnce for a person"):
        UserSpec.parse(user("mum", passwordPolicy=policy))


def test_default_secret_name_stays_valid_and_unique_for_longest_object_names():
    assert default_secret_name("a" * 244) == "a" * 244 + "-password"
    names = {default_secret_name("a" * 233 + "." + "b" * 18 + last) for last in "xy"}
    assert len(names) == 2
    assert all(re.fullmatch(r"a{233}\.[0-9a-f]{10}-password", name) for name in names)

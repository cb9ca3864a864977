"""Tests what the GitOps guide says about a revert and a rename, for a tool that prunes first."""

import pytest

from tests.docs.installation import ReadersBed
from tests.docs.needs import Needs
from tests.support.docsetups import PEOPLE, declare, own_password
from tests.support.lldap_session import log_in

SAME, WITHOUT_PASSWORD, ANOTHER = (True, 200), (True, 401), (False, 401)


def declare_mara(bed, name, **spec):
    fixed = {"username": "mara", "email": "mara@example.org", "passwordPolicy": "Ignore"}
    declare(bed, "LldapUser", name, **fixed, **spec)
    bed.run(3)
    assert bed.ready("LldapUser", name, PEOPLE)[0] == "True"
    return bed.get("LldapUser", name, PEOPLE)["status"]["uuid"]


def prune_and_declare(name, seconds, *, safeguards, **spec):
    """Return whether the later object has mara's account, and the status of her login."""
    bed = ReadersBed(Needs(safeguards=safeguards))
    uuid = declare_mara(bed, "mara", **spec)
    password = own_password("mara")
    assert log_in(bed.lldap).register("mara", password, stretch=bed.stretch) == (200, 200)
    bed.delete("LldapUser", "mara", PEOPLE)
    bed.run(seconds, step=seconds / 2)
    return declare_mara(bed, name) == uuid, bed.login("mara", password)


@pytest.mark.parametrize("name", ["mara", "team-mara"], ids=["revert", "rename"])
@pytest.mark.parametrize(
    ("safeguards", "spec", "seconds", "outcome"),
    [
        (False, {}, 5, ANOTHER),
        (False, {"deletionPolicy": "Retain"}, 400, SAME),
        (True, {}, 2, SAME),
        (True, {}, 400, WITHOUT_PASSWORD),
        (True, {"deletionPolicy": "Retain"}, 400, SAME),
    ],
)
def test_account_and_password_outlast_a_prune_as_the_guide_says(
    name, safeguards, spec, seconds, outcome
):
    assert prune_and_declare(name, seconds, safeguards=safeguards, **spec) == outcome


def test_renamed_object_takes_the_account_over_within_three_seconds_after_the_prune():
    assert prune_and_declare("team-mara", 2, safeguards=False) == SAME

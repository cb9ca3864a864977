"""Tests that `validate`, `plan` and `doctor` warn of Unix ids that are shared or too low."""

import pytest

from tests.support.bed import Bed
from tests.support.directory import Directory
from tests.support.manifestfiles import group, schema, user, validate
from tests.support.planning import apply, plan

SCHEMAS = [schema("uidnumber", "Integer"), schema("gidnumber", "Integer", "Group")]


def numbers(**values):
    return {"attributes": [{"name": name, "value": [text]} for name, text in values.items()]}


def test_validate_warns_of_duplicate_unix_ids_but_ignores_variables_and_primary_groups():
    objects = [
        user("a", **numbers(uidnumber="5001")),
        user("b", disabled=True, **numbers(uidNumber="05001")),
        *(user(name, **numbers(uidnumber="${UID}", gidnumber="5001")) for name in "cd"),
        *(group(name, **numbers(gidnumber="5001")) for name in "ef"),
    ]
    code, lines = validate(objects, "--allow-external")
    users, groups = (each for each in lines if "warning:" in each)
    assert code == 0
    assert "default/b: spec.attributes[0]: LldapUser default/a" in users
    assert "default/f: spec.attributes[0]: LldapGroup default/e" in groups


def test_plan_warns_of_uidnumber_shared_with_disabled_or_recycle_bin_account():
    bed, same = Bed(deletion_delay_seconds=0, recycle_bin_seconds=86400), numbers(uidnumber="5001")
    apply(bed, [*SCHEMAS, user("a", **same), user("b", disabled=True, **same)])
    bed.delete("LldapUser", "a")
    bed.run(400, step=100)
    said = plan(bed, [user("c", **same)])[1]
    assert "warning: a (in the recycle bin), b (disabled), c have the same uidnumber" in said
    assert plan(bed, SCHEMAS)[0] == 0
    assert "the same" not in plan(bed, [user("b", disabled=True, **numbers(uidnumber="5002"))])[1]


def test_validate_and_plan_warn_of_uidnumber_below_1000_but_not_of_such_a_gidnumber():
    values = {"a": "0", "b": "999", "c": "1000"}
    objects = [*SCHEMAS, group("e", **numbers(gidnumber="100"))]
    objects += [user(name, **numbers(uidnumber=text)) for name, text in values.items()]
    code, lines = validate(objects, "--allow-external")
    root, system = (each for each in lines if "warning:" in each)
    assert code == 0
    assert "default/a: spec.attributes[0]: a uidnumber below 1000 " in root
    assert "default/b: " in system
    assert "warning: a, b: a uidnumber below 1000 " in plan(Bed(), objects)[1]


@pytest.mark.slow
def test_doctor_reports_duplicate_uidnumber_of_unmanaged_accounts(doctor_bed):
    directory = Directory(doctor_bed.lldap)
    directory.make_attribute("uidnumber")
    for name in "ab":
        directory.make_user(name, uidnumber="5001")
    code, said = doctor_bed.doctor()
    assert (code, "a, b have the same uidnumber" in said) == (0, True)

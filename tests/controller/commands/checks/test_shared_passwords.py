"""Tests that `validate`, `plan` and `doctor` notice when a copied manifest shares a password."""

import base64

import pytest
import yaml

from tests.controller.commands.staff import run_doctor, staffed_bed
from tests.support.bed import Bed
from tests.support.manifestfiles import group, manifest, secret, user, validate
from tests.support.planning import apply, plan, report

HERS, HIS = "what only ann knows", "what only ben knows"
SHARED = "ann, ben read the same key password of Secret "
REPLACED = "defines this Secret with other contents"
REPLACES = "replaces the password of LldapUser"
NEW_PASSWORDS = (
    ". If already applied, also give every account that has read this Secret a new password "
    "(InitialOnly needs a reset)"
)
RENAME = f"a copy, rename the Secret in the copy, also in passwordSecretRef{NEW_PASSWORDS}"
ADVICE = {
    SHARED: f"give each LldapUser a Secret of its own{NEW_PASSWORDS}",
    REPLACED: f"if one is {RENAME}",
    REPLACES: f"if the file is {RENAME}",
}


def reader(name, source="ann", key=None, namespace=None, **spec):
    """Return an LldapUser that has the default policy and the default key, unless given others."""
    reference = {"name": source} | ({"key": key} if key else {})
    whole = {"username": name, "email": f"{name}@example.org", "passwordSecretRef": reference}
    return manifest("LldapUser", name, whole | spec, namespace)


def holding(value, name="ann", key="password", **fields):
    return secret(name, stringData={key: value}, **fields)


def encoded(value):
    return secret("ann", data={"password": base64.b64encode(value.encode()).decode()})


def warnings_in(lines):
    assert not any("only ann" in each or "only ben" in each for each in lines)
    phrases = "read the same key", REPLACED, REPLACES
    return [each for each in lines if any(phrase in each for phrase in phrases)]


ANN = [holding(HERS), reader("ann")]
COPIES = {
    "nothing renamed": ([holding(HIS), reader("ben")], [SHARED, REPLACED]),
    "Secret renamed": ([holding(HIS, "ben"), reader("ben")], [SHARED]),
    "reference renamed": ([holding(HIS), reader("ben", "ben")], [REPLACED]),
    "key renamed": ([holding(HIS, key="ben"), reader("ben", key="ben")], [REPLACED]),
    "both renamed": ([holding(HIS, "ben"), reader("ben", "ben")], []),
}


def assert_warns(lines, expected):
    found = warnings_in(lines)
    assert len(found) == len(expected), lines
    assert all(any(text in each and "warning: " in each for each in found) for text in expected)
    for phrase, advice in ADVICE.items():
        assert all(each.endswith(advice) for each in found if phrase in each)


@pytest.mark.parametrize(("copy", "expected"), COPIES.values(), ids=COPIES)
def test_validate_warns_of_copied_file_and_exits_with_zero(check, copy, expected):
    code, lines = check({"ann.yaml": ANN, "ben.yaml": copy})
    assert code == 0
    assert_warns(lines, expected)


@pytest.mark.parametrize(("copy", "expected"), COPIES.values(), ids=COPIES)
def test_plan_warns_of_copied_manifests_and_exits_as_for_any_change(copy, expected):
    code, said = plan(Bed(), ANN + copy)
    assert code == 1
    assert_warns(said.splitlines(), expected)


@pytest.mark.parametrize(
    ("objects", "expected"),
    [
        ([reader("ann"), reader("ben", key="password", passwordPolicy="Manage")], SHARED),
        ([reader("ann"), reader("BEN", passwordPolicy=None)], SHARED),
        ([reader("ann"), reader("ben", passwordPolicy="InitialOnly")], SHARED),
        ([reader("ann", passwordPolicy="InitialOnly"), reader("ben")], SHARED),
        ([holding("ENC[AES256_GCM,data:a]", sops={}), reader("ann"), reader("ben")], SHARED),
        ([*ANN, encoded(HIS)], REPLACED),
        ([holding(HERS), holding(HIS), reader("ann", passwordPolicy="InitialOnly")], REPLACED),
    ],
)
def test_validate_warns_however_the_manifests_are_written(objects, expected):
    assert_warns(validate(objects)[1], [expected])


HARMLESS = {
    "a key each": [reader(name, key=name) for name in ("ann", "ben")],
    "first password": [reader(name, passwordPolicy="InitialOnly") for name in ("ann", "ben")],
    "ignored": [reader("ann"), reader("ben", passwordPolicy="Ignore")],
    "move": [reader("ann"), reader("ann-new", username="Ann", email="ann@example.org")],
    "two namespaces": [reader("ann"), reader("ben", namespace="other")],
    "variable name": [reader("ann", "${ANN}"), reader("ben", "${BEN}")],
    "variable key": [reader("ann"), reader("ben", key="${KEY}")],
    "variable policy": [reader("ann"), reader("ben", passwordPolicy="${POLICY}")],
    "same contents": [*ANN, encoded(HERS)],
    "stringData wins": [*ANN, encoded(HIS) | holding(HERS)],
    "no reader": [holding(HERS), holding(HIS), reader("ann", passwordPolicy="Ignore")],
    "SOPS": [*ANN, holding("ENC[AES256_GCM,data:a]", sops={})],
    "masked by Flux": [*ANN, holding("**SOPS**")],
    "invalid value": [holding(["a"]), secret("ann", data={"password": "?"}), *ANN],
    "invalid username": [reader("ann"), reader("ben", username=["ben"])],
    "invalid policy": [reader("ann"), reader("ben", passwordPolicy=["Manage"])],
    "invalid reference": [reader(name, passwordSecretRef="ann") for name in ("ann", "ben")],
    "no LldapUser": [reader("ann"), group("ben", passwordSecretRef={"name": "ann"})],
}


@pytest.mark.parametrize("objects", HARMLESS.values(), ids=HARMLESS)
def test_validate_and_plan_do_not_warn_unless_a_password_is_given_away(objects):
    said = plan(Bed(), objects)[1]
    assert "internal error" not in said
    assert_warns([*validate(objects)[1], *said.splitlines()], [])


@pytest.mark.parametrize("is_one_cluster", [False, True])
def test_validate_compares_overlays_only_if_one_kustomization_includes_both(check, is_one_cluster):
    files = {"base/kustomization.yaml": {"resources": ["all.yaml"]}, "base/all.yaml": group("g")}
    for name, value in (("ann", HERS), ("ben", HIS)):
        files[f"{name}/kustomization.yaml"] = {"resources": ["../base", "pw.yaml", "user.yaml"]}
        files[f"{name}/pw.yaml"] = holding(value)
        files[f"{name}/user.yaml"] = reader(name)
    if is_one_cluster:
        files["kustomization.yaml"] = {"resources": ["ann", "ben"]}
    assert_warns(check(files)[1], [SHARED, REPLACED] if is_one_cluster else [])


def test_validate_does_not_compare_folders_whose_namespaces_are_unknown(check):
    check({"a/ann.yaml": ANN, "b/ben.yaml": [holding(HIS), reader("ben")]})
    assert_warns(validate(paths=["."], namespace=None)[1], [])
    check({"a/ben.yaml": [holding(HIS), reader("ben")]})
    assert_warns(validate(paths=["."], namespace=None)[1], [SHARED, REPLACED])


def test_validate_gives_hundreds_of_copies_one_short_warning_of_each_kind():
    copies = [each for n in range(300) for each in (holding(f"{HIS} {n}"), reader(f"user{n}"))]
    code, lines = validate(copies)
    assert (code, lines[-1]) == (0, "300 objects, 0 mistakes, 2 warnings")
    assert_warns(lines, ["and 280 more read", REPLACED])
    assert max(map(len, lines)) < 500


def test_plan_warns_of_password_shared_with_live_user_only_if_the_files_have_a_sharer():
    bed = Bed()
    apply(bed, ANN)
    copy = [holding(HIS), reader("ben")]
    assert_warns(plan(bed, copy)[1].splitlines(), [SHARED])
    assert len(warnings_in(report(bed, copy)["warnings"])) == 1
    apply(bed, copy)
    code, said = plan(bed, copy)
    assert code == 0
    assert_warns(said.splitlines(), [SHARED])
    for others in ([user("cy")], [holding(HIS, "ben"), reader("ben", "ben")]):
        assert_warns(plan(bed, others)[1].splitlines(), [])


BESIDE_LIVE_USER = {
    "copy": ([holding(HIS), reader("ben", "ben")], [REPLACES]),
    "same password": ([holding(HERS), reader("ben", "ben")], []),
    "has the other warning": ([holding(HIS), reader("ben")], [SHARED]),
    "InitialOnly": ([holding(HIS), reader("ben", passwordPolicy="InitialOnly")], [SHARED]),
    "rotation": ([holding(HIS), reader("ann"), user("cy")], []),
    "rotation without user": ([holding(HIS), group("g")], []),
}


@pytest.mark.parametrize(("objects", "expected"), BESIDE_LIVE_USER.values(), ids=BESIDE_LIVE_USER)
def test_plan_warns_if_secret_beside_one_user_replaces_password_of_live_user(objects, expected):
    bed = Bed()
    apply(bed, ANN)
    assert_warns(plan(bed, objects)[1].splitlines(), expected)


@pytest.mark.parametrize(("file", "expected"), [("secret.yaml", []), ("cy.yaml", [REPLACES])])
def test_plan_takes_secret_in_a_file_of_its_own_for_a_rotation(tmp_path, file, expected):
    bed = Bed()
    apply(bed, ANN)
    (tmp_path / "cy.yaml").write_text(yaml.safe_dump(user("cy")))
    with (tmp_path / file).open("a") as stream:
        yaml.safe_dump(holding(HIS), stream, explicit_start=True)
    said = plan(bed, None, str(tmp_path), f"--namespace={bed.home}")[1]
    assert "set the password" in said
    assert_warns(said.splitlines(), expected)


def test_plan_does_not_warn_of_password_shared_with_pruned_user():
    bed = Bed()
    apply(bed, ANN)
    said = plan(bed, [holding(HERS), reader("ben")], "--prune")[1]
    assert_warns(said.splitlines(), [])


def test_doctor_notes_shared_password_and_keeps_its_strict_exit_code():
    bed = staffed_bed()
    apply(bed, [holding(HERS), *(reader(e, passwordPolicy="InitialOnly") for e in ("ann", "ben"))])
    assert "shared passwords" not in run_doctor(bed)[1]
    apply(bed, [reader("ben")])
    code, said = run_doctor(bed, "--strict")
    assert code == 0, said
    assert f"note    shared passwords: {SHARED}{bed.home}/ann" in said
    assert f"-> {ADVICE[SHARED]}\n" in said
    assert HERS not in said

"""Tests `--disable-missing`, and the note on the people whom a list lacks.

The folder has the admin alice, and bob, carol, dave, erin and finn.
"""

import re

import pytest

from tests.controller.commands.create.lists import UPDATE, edit, refusal, save, spec_of

DISABLE = f"{UPDATE} --disable-missing"
EVERYBODY = ("bob", "carol", "dave", "erin", "finn")


def save_without(*missing, further=()):
    save(
        "user,mail,Start date",
        *(f"{e},,2040-01-01" for e in (*EVERYBODY, *further) if e not in missing),
    )


def disabled(admin):
    return [
        e.stem for e in sorted(admin.folder.rglob("*.yaml")) if "disabled: true" in e.read_text()
    ]


def test_missing_people_are_disabled_in_their_files_after_a_question(lab):
    lab.must("create application wiki -n people --output accounts")
    save_without("bob", "erin")
    said = refusal(lab, DISABLE)
    assert "changed: bob: disabled none -> true (not in the list)\n" in said
    assert "0 new, 2 changed, 3 unchanged, 3 not in the list\n" in said
    assert "locks bob, erin out, and destroys their passwords\n" in said
    assert "stay unchanged: alice. " in said
    assert "stay unchanged: bob" not in said
    lab.must(f"{DISABLE} --yes")
    assert (disabled(lab), lab.logs_in("bob")) == (["bob", "erin"], True)
    lab.apply()
    assert lab.is_out("bob")
    assert "0 changed" in lab.must(DISABLE)


def test_admin_from_the_web_ui_is_spared_and_a_warning_says_if_that_is_unknown(lab):
    lab.web_ui.add("bob", "lldap_admin")
    save_without("bob")
    assert "0 changed" in lab.must(DISABLE)
    lab.knows_lldap = False
    said = refusal(lab, DISABLE)
    assert "locks bob out" in said
    assert "warning: lldap was not read, so --disable-missing spares only" in said


@pytest.mark.parametrize(("people", "is_refused"), [(29, True), (30, False)])
def test_three_people_who_are_more_than_a_tenth_are_refused_despite_yes(lab, people, is_refused):
    further = [f"u{number}" for number in range(people - 6)]
    save("user,mail", *(f"{each},{each}@b.example" for each in further))
    lab.must(UPDATE)
    save_without("bob", "carol", "dave", further=further)
    if is_refused:
        said = refusal(lab, f"{DISABLE} --yes")
        assert "3 of 29 people have no row, so the list may be incomplete: bob, carol, dave" in said
        lab.must(re.findall("`kubectl lldap (.*)`", said)[0] + " --yes")
    lab.must(f"{DISABLE} --yes")
    assert disabled(lab) == ["bob", "carol", "dave"]


def test_note_names_an_admin_without_an_object_who_has_no_row(lab):
    for name in ("sam", "tom", "svc-wiki"):
        lab.web_ui.make_user(name, "lldap_admin")
    save("user,mail", "tom,tom@by-hand.example")
    assert "are not in the list, and stay unchanged: alice, sam. " in lab.must(UPDATE)


def test_people_of_invalid_rows_do_not_count_as_missing(lab):
    save("user,mail", "erin,erin@b.example", "bob,", "carol,", "dave,")
    assert "incomplete" not in refusal(lab, f"{DISABLE} --yes", code=2)


def test_missing_person_whose_file_cannot_be_edited_stops_the_update(lab):
    lab.file("bob").chmod(0o444)
    save_without("bob", "erin")
    assert "people.csv: cannot change bob (disabled none -> true): " in refusal(
        lab, f"{DISABLE} -y"
    )


@pytest.mark.parametrize("cluster", [True, False])
def test_list_for_one_namespace_does_not_concern_another(lab, cluster):
    for name in ("pia", "tom"):
        lab.must(f"create user {name} --email {name}@b.example -n team-a --output accounts")
    lab.apply()
    if cluster:
        edit(lab, "bob", "  namespace: people\n")
    save("user,mail", "pia,pia@b.example")
    assert "stay unchanged: tom. " in lab.run(f"{UPDATE} -n team-a", cluster=cluster).err
    assert lab.run(f"{DISABLE} -n team-a --yes", cluster=cluster).code == 0
    assert disabled(lab) == ["tom"]
    assert "disabled" not in spec_of(lab, "bob")


@pytest.mark.parametrize(("name", "policy"), [("svc-wiki", "GenerateOnce"), ("wiki", "Generate")])
def test_prefix_or_policy_alone_marks_an_application(lab, name, policy):
    lab.must(f"create user {name} --email wiki@b.example --output accounts")
    edit(lab, name, "GenerateOnce", policy)
    save_without()
    assert "0 changed" in lab.must(DISABLE)


def test_list_without_a_namespace_disables_the_missing_people_of_every_namespace(lab):
    lab.must("create user pia --email pia@b.example -n team-a --output accounts")
    lab.apply()
    save_without("bob")
    lab.must(f"{DISABLE} --yes")
    assert disabled(lab) == ["bob", "pia"]

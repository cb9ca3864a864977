"""Tests of `adopt` in three difficult cases.

A group's manifest was lost, the target namespace is not allowed to adopt, or the owner attribute in
lldap has a malformed value.
"""

from pathlib import Path

import pytest
import yaml

from tests.support.oneadmin import GROUP, PAST_THE_DELAY, wait

MEDIA = Path("accounts/people/groups/media.yaml")


def lose_including_group(cli_bed, policy="Retain"):
    cli_bed.bed.group("media", includeGroups=["family"], deletionPolicy=policy)
    wait(cli_bed.bed)
    cli_bed.bed.delete(GROUP, "media")
    wait(cli_bed.bed)


@pytest.mark.parametrize(
    ("name", "policy"), [("", "Retain"), ("media", "Retain"), ("media", "Delete")]
)
def test_adopt_restores_include_groups_when_group_file_was_lost(cli_bed, name, policy):
    lose_including_group(cli_bed, policy)
    assert "applying its manifest" not in cli_bed.must(f"adopt {name} --output accounts")
    assert yaml.safe_load(MEDIA.read_text())["spec"]["includeGroups"] == ["family"]
    cli_bed.apply()
    assert cli_bed.web_ui.members("media") == {"bob", "carol", "dave"}


@pytest.mark.parametrize("first", ["", "media", "media family"])
def test_adopt_includes_group_in_recycle_bin_by_its_former_name(cli_bed, first):
    lose_including_group(cli_bed)
    family = MEDIA.with_name("family.yaml")
    family.unlink()
    cli_bed.bed.merge(GROUP, "family", {"spec": {"deletionPolicy": "Delete"}})
    wait(cli_bed.bed)
    cli_bed.bed.delete(GROUP, "family")
    wait(cli_bed.bed, PAST_THE_DELAY)
    said = cli_bed.must(f"adopt {first} --output accounts")
    assert yaml.safe_load(MEDIA.read_text())["spec"]["includeGroups"] == ["family"]
    assert "The recycle bin has family, so these members keep the group only if" in said
    assert "who have left" not in said
    cli_bed.must("adopt family --output accounts")
    cli_bed.apply()
    wait(cli_bed.bed, 120)
    assert cli_bed.web_ui.members("media") == {"bob", "carol", "dave"}


def test_adopt_writes_former_name_of_included_group_although_new_group_has_it(cli_bed):
    lose_including_group(cli_bed)
    cli_bed.bed.merge(GROUP, "family", {"spec": {"deletionPolicy": "Delete"}})
    wait(cli_bed.bed)
    cli_bed.bed.delete(GROUP, "family")
    wait(cli_bed.bed, PAST_THE_DELAY)
    cli_bed.web_ui.make_group("family")
    cli_bed.must("adopt media --output accounts")
    assert yaml.safe_load(MEDIA.read_text())["spec"]["includeGroups"] == ["family"]


@pytest.mark.parametrize(
    "line", ["export --user admin", "export --user Admin", "adopt admin --output accounts"]
)
def test_naming_the_operators_own_account_gives_one_true_message(cli_bed, line):
    said = cli_bed.must(line, code=1)
    assert said.count("the operator's own account") == 1
    assert "none of this name" not in said


@pytest.mark.parametrize(
    ("flags", "why"),
    [
        ("--user adm*", "the operator's own account"),
        ("--attribute mail", "mail belongs to lldap or to the operator"),
        ("--attribute kubernetes-owner", "kubernetes-owner belongs to lldap or to the operator"),
        ("--user nobody", "lldap has none of this name"),
    ],
)
def test_export_says_that_lldap_lacks_a_name_only_if_it_does(cli_bed, flags, why):
    said = cli_bed.must(f"export {flags}", code=1)
    (line,) = (each for each in said.splitlines() if "not carried over: " in each and '"' in each)
    assert why in line


def test_adopt_reports_users_who_joined_or_left_included_group_while_file_was_lost(cli_bed):
    lose_including_group(cli_bed)
    cli_bed.web_ui.make_user("erin", "family")
    cli_bed.file("bob").write_text(cli_bed.file("bob").read_text().replace("- family", "[]"))
    cli_bed.apply()
    wait(cli_bed.bed, 70)
    said = cli_bed.must("adopt media --output accounts")
    assert "adds these members: erin" in said
    assert "who have left there: bob." in said
    cli_bed.apply()
    assert cli_bed.web_ui.members("media") == {"carol", "dave", "erin"}


def test_adopt_writes_nothing_if_target_namespace_is_not_allowed_to_adopt(cli_bed):
    cli_bed.web_ui.make_user("walt", "lldap_admin")
    cli_bed.web_ui.make_user("plain")
    cli_bed.web_ui.make_group("chess", "bob")
    Path("lldap").mkdir()
    Path("lldap/kustomization.yaml").write_text("namespace: auth\nresources: []\n")
    said = cli_bed.must("adopt --output lldap", code=2)
    assert 'may not adopt group "chess".' in said
    assert "does not allow their namespace: walt. " in said
    assert "belong in the namespace people" in said
    assert [each.name for each in Path("lldap").iterdir()] == ["kustomization.yaml"]
    assert "may not adopt" not in cli_bed.must("adopt plain --output lldap")
    assert "may not adopt" in cli_bed.must("adopt --namespace auth")
    assert "may not adopt" not in cli_bed.must("adopt --namespace people --output accounts")
    cli_bed.apply()
    assert (
        cli_bed.bed.ready("LldapUser", "walt")
        == cli_bed.bed.ready(GROUP, "chess")
        == ("True", "Verified")
    )


def test_adopt_reports_malformed_owner_attribute_and_explains_how_to_clear_it(cli_bed):
    cli_bed.web_ui.make_user("walt", owner_attr="alice")
    cli_bed.web_ui.make_group("chess", owner_attr="mine")
    said = cli_bed.must("adopt --output accounts", code=1)
    assert 'user "walt": its attribute kubernetes-owner is "alice"' in said
    assert 'open "walt" under Users in lldap\'s web UI, empty the field Kubernetes-owner' in said
    assert 'open "chess" under Groups' in said
    assert "have an object already" not in said
    cli_bed.web_ui.set_owner_attr("walt", None)
    cli_bed.must("adopt walt --output accounts")
    assert cli_bed.file("walt").exists()

"""Simulates three months of everyday tasks and incidents in the installation from docs/start.md.

The functions in `EVENTS` run in order on one installation, six simulated days apart.
"""

import re

from tests.docs.applications import GUIDE
from tests.docs.sections import PATCH_SECRET
from tests.e2e.reallldap.bed import LldapAdmin
from tests.e2e.reallldap.startpage import (
    APPLY,
    DOCTOR,
    MARKS,
    OPERATOR,
    VALUES,
    after_the_start_page,
    line_of_page,
)
from tests.support.docsetups import own_password
from tests.support.household import ADMINS
from tests.support.oneadmin import GROUP, USER

pytestmark = MARKS
DAY = 86400


def group_id(site, name):
    return site.get(GROUP, name)["status"]["groupId"]


def has_warning(site, user, reason):
    return (f"{USER} {user}", "Warning", reason) in {each[:3] for each in site.events.seen}


def a_person_edits_their_profile(site):
    new = {"sshkey": ["second key"], "first_name": ["Kim"]}
    for user in ("person4", "carol"):
        LldapAdmin(site, user, own_password(user)).save_user(
            user, mail=[f"{user}@elsewhere.example"], avatar=[], **new
        )
    site.wait(90)
    for user in ("person4", "carol"):
        profile = site.profiles()[user]
        assert profile.items() >= new.items()
        assert "avatar" not in profile
        assert site.accounts()[user][1] == f"{user}@example.org"
        assert has_warning(site, user, "ChangeUndone")


def a_member_and_a_person_are_added_in_the_web_ui(site):
    site.web_ui.make_user("dave")
    for user in ("dave", "person20"):
        site.web_ui.add(user, group_id(site, "wiki"))
    site.wait(90)
    assert "wiki" in site.type("kubectl lldap access --user person20")
    assert "users/dave.yaml" in site.type(line_of_page("adopt"))
    site.type(APPLY)
    assert site.groups("dave") == site.groups("person20") == {"wiki"}


def a_member_is_removed_in_the_web_ui(site):
    query = 'mutation($g: Int!) {removeUserFromGroup(userId: "person3", groupId: $g) {ok}}'
    site.web_ui.ask(query, g=ADMINS)
    site.wait()
    assert "lldap_admin" in site.groups("person3")
    assert has_warning(site, "person3", "ChangeUndone")


def a_group_is_renamed_in_the_web_ui(site):
    site.web_ui.save_group(group_id(site, "media"), display_name=["films"])
    assert site.groups("person18") == {"films"}
    site.wait()
    assert site.groups("person18") == {"media"}


def the_admin_asks_what_changed_last_week(site):
    site.upgrade(VALUES)  # Restart the operator, so that doctor can rely only on the status.
    said = site.type("kubectl lldap doctor")
    assert "people/media: displayName was changed in lldap" in said
    assert "person3" not in said, "that was twelve days ago"
    assert "lldap_admin" in str(site.get(USER, "person3")["status"]["undoneChanges"])


def a_leaver_is_deleted_in_the_web_ui(site):
    site.web_ui.delete_user("person5")
    site.wait()
    site.upgrade(VALUES)
    site.type(APPLY)
    assert site.ready(USER, "person5") == ("False", "DeletedInLldap")
    assert "person5" in site.type(DOCTOR, 1)
    file = "accounts/people/users/person5.yaml"
    site.type(f"kubectl delete -f {file} && rm {file}")
    assert "person5" not in site.accounts()


def a_leaver_is_disabled(site):
    assert site.authelia_finds("person6")
    site.type(line_of_page("disable").replace("bob", "person6"))
    site.type(APPLY)
    assert "Disabled" in site.type("kubectl -n people get lldapuser person6")
    assert not site.groups("person6")
    assert not site.authelia_finds("person6")


def a_password_is_forgotten(site):
    password = site.type("kubectl lldap reset-password person7 --yes").splitlines()[-1]
    assert site.login("person7", own_password("person7")) == 401
    assert site.login("person7", password) == 200
    site.set_password("person7", own_password("person7"))


def a_second_application_comes(site):
    (create,) = re.findall("kubectl lldap create application gitea.*", GUIDE.read_text())
    site.type(f"{create} --group lldap_password_manager")
    site.type(APPLY)
    assert site.groups("svc-gitea") == {"lldap_password_manager"}
    assert site.login("svc-gitea", site.stored("apps", "svc-gitea-password")) == 200


def helm_is_upgraded(site):
    site.clear_logs()
    site.upgrade(VALUES)
    site.wait(90)
    assert not site.mutations()
    site.type(DOCTOR)


def give_group(site, user):
    site.edit(f"accounts/people/users/{user}.yaml", groups=["nobody"])
    site.type(APPLY)


def lldap_is_down(site):
    site.server.stop()
    give_group(site, "person8")
    site.wait()
    assert "LldapUnavailable" in site.type("kubectl -n people get lldap")
    site.server.restart()
    site.until(lambda: site.groups("person8") == {"nobody"}, 15)


def the_machine_reboots(site):
    site.server.stop()
    site.upgrade(VALUES)
    give_group(site, "person9")
    site.server.restart()
    site.until(lambda: site.groups("person9") == {"nobody"}, 15)


def the_operators_password_changes(site):
    site.shell.typed = "the operator's second password"
    site.set_password(OPERATOR, site.shell.typed)
    site.upgrade(VALUES)
    give_group(site, "person10")
    site.wait(90)
    assert "docs/run/locked-out.md" in site.type(DOCTOR, 1)
    site.type(PATCH_SECRET)
    assert site.groups("person10") == {"nobody"}
    assert "RecordLost" not in site.events.reasons()
    site.type(DOCTOR)


def the_admin_backs_out(site):
    before = site.accounts()
    site.type(f"{line_of_page('xargs')} --wait=false")
    definitions = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
    site.until(lambda: not site.admin.get(definitions)["items"], 10)
    assert site.accounts() == before


EVENTS = (
    a_person_edits_their_profile,
    a_member_and_a_person_are_added_in_the_web_ui,
    a_member_is_removed_in_the_web_ui,
    a_group_is_renamed_in_the_web_ui,
    the_admin_asks_what_changed_last_week,
    a_leaver_is_deleted_in_the_web_ui,
    a_leaver_is_disabled,
    a_password_is_forgotten,
    a_second_application_comes,
    helm_is_upgraded,
    lldap_is_down,
    the_machine_reboots,
    the_operators_password_changes,
    the_admin_backs_out,
)


def test_accounts_do_not_drift_between_everyday_admin_tasks_over_three_months(tmp_path):
    with after_the_start_page(tmp_path) as site:
        for event in EVENTS:
            event(site)
            outcome = site.accounts(), site.profiles()
            site.clock.advance(6 * DAY)
            site.wait(90)
            assert (site.accounts(), site.profiles()) == outcome, event.__name__
            assert site.authelia_finds("alice"), event.__name__
        assert site.locked_out() == {"bob", "person5", "person6"}
        assert site.profiles()["person4"]["sshkey"] == ["second key"]

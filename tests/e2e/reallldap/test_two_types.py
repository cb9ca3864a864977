"""Tests moving in a real lldap that has one attribute name with two types (before 0.6.4)."""

from pathlib import Path

from tests.e2e.reallldap.__main__ import real_bed
from tests.e2e.reallldap.bed import LldapAdmin
from tests.e2e.reallldap.servers import on_real_servers, release_of
from tests.support import docsetups
from tests.support.commandline import run_on, settings_of
from tests.support.migration import apply_text
from tests.support.setups import ONE_ADMIN, with_both_setups

VERIFIED = ("True", "Verified")
ADD = """mutation {
  add%sAttribute(
    name: "gidnumber", attributeType: %s, isList: false, isVisible: true, isEditable: false
  ) {ok}
}"""


@on_real_servers
@with_both_setups
def test_adopted_files_validate_plan_and_apply_when_attribute_has_two_types(
    real_server, setup, tmp_path, monkeypatch, server_name
):
    monkeypatch.chdir(tmp_path)
    with real_bed(real_server, None) as bed:
        web_ui = LldapAdmin(bed)
        assert web_ui.ask(ADD % ("User", "INTEGER")) == {"addUserAttribute": {"ok": True}}
        second = web_ui.ask(ADD % ("Group", "STRING"))
        if not () < release_of(server_name) < (0, 6, 4):
            # Later releases and the branch of "opaque4" cannot get into that state.
            assert "single type" in second[0]
            return
        assert second == {"addGroupAttribute": {"ok": True}}
        web_ui.make_user("bob")
        web_ui.save_user("bob", gidnumber=["100"])
        web_ui.save_group(web_ui.make_group("staff"), gidnumber=["200"])
        if setup == ONE_ADMIN:
            docsetups.install(bed)
            bed.home = docsetups.PEOPLE
        else:
            bed.start()
        bed.run(100, step=50)
        environ = (docsetups.ONE_ADMIN if setup == ONE_ADMIN else {}) | settings_of(bed)

        def run(*words):
            return run_on(bed, *words, "--namespace", bed.home, environ=environ)

        invite = [] if setup == ONE_ADMIN else ["--invite"]
        assert run("adopt", "--output", "accounts", *invite).code == 0
        validated = run("validate", "accounts")
        assert validated.code == 0
        assert "use one type or another name" in validated.said
        planned = run("plan", "accounts").said
        assert "bob" in planned
        assert "SchemaMismatch" not in planned

        for path in sorted(Path("accounts").rglob("*.yaml")):
            apply_text(bed, path.read_text())
        bed.user("carol", attributes=[{"name": "gidnumber", "value": ["100"]}])
        bed.run(10)
        schemas = bed.names("LldapAttributeSchema", bed.home)
        assert [bed.ready("LldapAttributeSchema", each) for each in schemas] == [VERIFIED] * 2
        assert bed.ready("LldapUser", "carol") == bed.ready("LldapGroup", "staff") == VERIFIED

"""Tests the advice for an account that has a copy of another account's owner attribute."""

from controller.api.names import OWNER_ATTRIBUTE
from tests.e2e.reallldap.__main__ import real_bed
from tests.e2e.reallldap.bed import LldapAdmin
from tests.e2e.reallldap.people import USER
from tests.e2e.reallldap.servers import on_real_servers
from tests.support.commandline import run_on, settings_of

REMEDY = "open erik under Users in lldap's web UI, empty the field Kubernetes-owner"


@on_real_servers
def test_copy_can_be_disabled_after_the_advised_step(real_server, tmp_path):
    with real_bed(real_server, None) as bed:
        bed.user("ben")
        bed.run(1)
        owner = bed.operator.mirror.user("ben").attributes[OWNER_ATTRIBUTE]
        web_ui = LldapAdmin(bed)
        web_ui.make_user("erik")
        web_ui.save_user("erik", **{OWNER_ATTRIBUTE: [*owner]})

        def run(*words):
            return run_on(bed, *words, environ=settings_of(bed))

        place = ("erik", "-n", bed.home, "--output", tmp_path)
        for ran in (run("disable", *place, "--yes"), run("adopt", *place), run("doctor")):
            assert REMEDY in " ".join(ran.said.split())

        web_ui.save_user("erik", **{OWNER_ATTRIBUTE: []})
        assert run("disable", *place, "--yes").code == 0
        assert [bed.ready(USER, each)[1] for each in ("erik", "ben")] == ["Disabled", "Verified"]

"""Tests on each real lldap that LDAP searches find no members of a group in the recycle bin."""

from contextlib import closing

import pytest

from tests.e2e.reallldap.__main__ import real_bed
from tests.e2e.reallldap.bed import LldapAdmin
from tests.e2e.reallldap.ldap import BASE, Ldap
from tests.e2e.reallldap.servers import SERVERS, needs_servers, running_lldap
from tests.support import accounts
from tests.support.bed import ADMIN_PASSWORD

pytestmark = [needs_servers, pytest.mark.slow]

NUMBER = {"attributes": accounts.attributes(gidnumber=["5000"])}


@pytest.mark.parametrize("server", SERVERS or ["none"])
def test_ldap_search_finds_no_members_of_group_in_recycle_bin(server):
    with running_lldap(server) as (url, port), real_bed(url, None) as bed:
        bed.start(settings={"deletion_delay_seconds": 60, "recycle_bin_seconds": 86_400})
        bed.schema("gidnumber", "Group", "Integer")
        bed.group("payroll", **NUMBER)
        bed.user("bea", groups=["payroll"])
        bed.run(2)
        admin, status = LldapAdmin(bed), bed.get("LldapGroup", "payroll")["status"]
        admin.make_user("guest")
        admin.add("guest", status["groupId"])

        def found():
            """Return the members found by cn, UUID and gidnumber, and the users with a memberOf."""
            filters = ("(cn=payroll)", f"(entryUUID={status['uuid']})", "(gidnumber=5000)")
            with closing(Ldap(port)) as ldap:
                assert ldap.bind("admin", ADMIN_PASSWORD)
                members = [ldap.group_values(each, "member") for each in filters]
                return [
                    *members,
                    {name(each) for each in people if ldap.attribute(each, "memberOf")},
                ]

        def name(user):
            return f"uid={user},ou=people,{BASE}"

        people = ("bea", "guest")
        everybody = [set(map(name, people))] * 4
        bed.delete("LldapGroup", "payroll")
        bed.run(50, step=50)
        assert found() == everybody
        bed.run(12, step=6)
        assert found() == [set()] * 4
        bed.group("payroll", **NUMBER)
        bed.run(2)
        assert found() == everybody

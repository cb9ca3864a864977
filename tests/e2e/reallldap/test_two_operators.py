"""Tests two operators that write the same account's record of grants in a real lldap."""

import time

from tests.e2e.reallldap.__main__ import real_bed
from tests.e2e.reallldap.bed import LldapAdmin
from tests.e2e.reallldap.servers import on_real_servers
from tests.support.twooperators import OtherInstance, overtaken, wait

REMOVE = "mutation($u: String!, $g: Int!) {removeUserFromGroup(userId: $u, groupId: $g) {ok}}"


@on_real_servers
def test_member_leaves_including_group_after_other_operator_overwrote_grant(real_server):
    with real_bed(real_server, None) as one:
        two = OtherInstance(one)
        admin = LldapAdmin(one)

        def pia():
            return next(each for each in admin.directory()["users"] if each["id"] == "pia")

        one.group("vpn")
        one.user("pia")
        two.group("team")
        two.group("wiki")
        wait(one, two)
        team = two.get("LldapGroup", "team")["status"]["groupId"]
        admin.add("pia", team)
        wait(one, two)
        before = two.operator.mirror.group_by_name("wiki").modified_date
        time.sleep(1)  # MariaDB stores the date of a group's change in whole seconds.
        with overtaken(one, two):
            one.user("pia", groups=["vpn"])
            two.group("wiki", includeGroups=["team"])
        assert pia()["groups"] == ["team", "vpn", "wiki"]
        assert [each.split()[0] for each in pia()["attributes"]["kubernetes-grants"]] == ["groups"]
        admin.ask(REMOVE, u="pia", g=team)
        wait(one, two)
        if before is None:
            # lldap 0.6.2 has no modification dates, so the grant is not put back.
            assert pia()["groups"] == ["vpn", "wiki"]
            return
        assert pia()["groups"] == ["vpn"]
        # The detection of a restore relies on lldap renewing this date when the members change.
        assert two.operator.mirror.group_by_name("wiki").modified_date > before

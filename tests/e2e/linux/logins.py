"""Tests SSH logins on a machine that is set up as the Linux guide (docs/guides/posix.md) says.

Each test runs with SSSD and with nslcd. Run these tests with `make linux-test`.
"""

import time

import pytest

from tests.e2e.linux.bed import NEWEST_RELEASE, AccountLifecycleBed
from tests.e2e.linux.machine import HOST, SECONDS
from tests.e2e.linux.manual import LINUX_GUIDE, paste
from tests.e2e.linux.sshd import DAEMONS, Sshd
from tests.e2e.reallldap.servers import VERSIONS
from tests.support import accounts, oneadmin
from tests.support.certificates import Authority
from tests.support.envtest import wait_until

CACHE_SECONDS = {"sssd": 61, "nslcd": 0}


@pytest.fixture
def version():
    return NEWEST_RELEASE


@pytest.fixture
def admin(stack, tmp_path, machine, version):
    """Start lldap with LDAPS, follow the guide's steps for the cluster, and return the admin."""
    authority = Authority("home")
    authority.issue(tmp_path / "tls.crt", tmp_path / "tls.key", host=HOST)
    machine.write("/etc/ssl/certs/ca-certificates.crt", authority.pem.decode())
    lines = paste(LINUX_GUIDE, "LLDAP_LDAPS").replace("/certs", str(tmp_path)).splitlines()
    ldaps = dict(line.removeprefix("LLDAP_").split("=") for line in lines)
    admin = AccountLifecycleBed(stack, tmp_path, version, **ldaps)
    name, value = paste(LINUX_GUIDE, "LLDAP_GROUP_OBJECT_CLASSES").split("=")
    oneadmin.restart(admin.bed, **{name: value})
    # Skip `create group`, as the guide says to do when the group `family` is already adopted.
    admin.reader.shell.replacements[paste(LINUX_GUIDE, "kubectl lldap create group")] = ""
    admin.reader.go(LINUX_GUIDE, stop="## 3. Configure the machine")
    return admin


@pytest.fixture(params=DAEMONS)
def sshd(request, machine, admin):
    sshd = Sshd(machine, request.param)
    sshd.configure(admin.password("svc-nas"))
    return sshd


@pytest.fixture
def give_key(admin, machine, sshd):
    """Return a function that sets a user's POSIX attributes and a newly generated SSH key."""

    def give(user, key, number="5002"):
        public_key = machine.new_key(key)
        attributes = accounts.attributes(
            uidnumber=[number],
            gidnumber=["5000"],
            homedirectory=[f"/home/{user}"],
            loginshell=["/bin/bash"],
            sshpublickey=[public_key],
        )
        admin.edit(user, attributes=attributes)
        if sshd.service == "nslcd":
            line = f"mkdir -p .ssh && echo {public_key} > .ssh/authorized_keys && echo saved"
            assert sshd.with_password(user, admin.password(user), line) == "saved"

    return give


@pytest.fixture
def password(admin, sshd, give_key):
    """Create carol in `family` and `admins`, with the SSH key `laptop`, and return her password."""
    admin.bed.group("admins", "people", attributes=accounts.attributes(gidnumber=["6000"]))
    password = admin.create_user("carol", "carol@example.org", "family,admins")
    give_key("carol", "laptop")
    assert sshd.with_key("carol", "laptop", "id -G") == "5000 6000"
    return password


def wait_for_key(sshd, key):
    """Wait until carol's key works again. SSSD may have cached it while it was switched off."""
    seconds = CACHE_SECONDS[sshd.service] + SECONDS
    wait_until(lambda: sshd.with_key("carol", key), "her key works again", seconds)


def test_ssh_access_follows_key_change_disabling_restore_and_username_reuse(
    admin, machine, sshd, give_key, password
):
    """Follow carol's account from a change of key to its deletion.

    She cannot log in while she is disabled or in the recycle bin, and keeps her files when she
    returns. New users who reuse her email address or her username start with an empty home folder.
    """
    assert sshd.with_password("carol", password, "echo hers > diary; pwd") == "/home/carol"
    # Keep a session open during the test, because SSSD relies more on its cache for a user who
    # is logged in.
    session, process_id = sshd.open_session("carol", "laptop")

    admin.edit("carol", email="c@example.org", groups=["family"])
    give_key("carol", "desktop")
    time.sleep(CACHE_SECONDS[sshd.service])
    assert not sshd.with_key("carol", "laptop"), "the removed key still works"
    assert sshd.with_key("carol", "desktop", "id -G") == "5000"

    for leave, come_back in ((admin.disable, admin.enable), (admin.move_to_bin, admin.restore)):
        leave("carol")
        assert not sshd.with_key("carol", "desktop")
        assert not sshd.with_password("carol", password)
        password = come_back("carol")
        wait_for_key(sshd, "desktop")
        assert sshd.with_key("carol", "desktop", "cat diary") == "hers"
        assert sshd.with_password("carol", password)

    admin.disable("carol")
    admin.create_user("cleo", "c@example.org")
    give_key("cleo", "cleo", "5003")
    assert sshd.with_key("cleo", "cleo", "pwd; ls") == "/home/cleo"
    assert sshd.with_password("c@example.org", admin.password("cleo")) != "5002"
    assert not sshd.with_key("carol", "desktop")

    assert session.poll() is None
    machine.run(f"kill {process_id}")
    session.wait(SECONDS)
    machine.run("mv /home/carol /root/former-carol")
    if sshd.service == "sssd":
        machine.run(paste(LINUX_GUIDE, "sss_cache"))
    admin.purge("carol")
    admin.create_user("carol", "another.carol@example.org")
    give_key("carol", "newcomer")
    assert not sshd.with_key("carol", "desktop")
    assert sshd.with_key("carol", "newcomer", "pwd; ls") == "/home/carol"


@pytest.mark.parametrize("version", VERSIONS)
def test_ssh_login_is_refused_when_user_is_disabled_expired_or_not_in_group(
    admin, machine, sshd, password
):
    """Also check the guide's sample output, and that a group in the recycle bin is not granted."""
    lines = paste(LINUX_GUIDE, "$ getent passwd mia").splitlines()
    for line, output in zip(lines[::2], lines[1::2], strict=True):
        assert machine.run(line.removeprefix("$ ")) == f"{output}\n"
    assert sshd.with_password("carol", password)
    assert not sshd.with_password("carol", "another password")
    by_address = sshd.with_password("carol@example.org", password)
    assert by_address == {"sssd": "5002", "nslcd": ""}[sshd.service]

    for closed, opened in (
        ({"disabled": True}, {"disabled": False}),
        ({"expiresAt": "2001-01-01"}, {"expiresAt": "2101-01-01"}),
        ({"groups": []}, {"groups": ["family"]}),
    ):
        admin.edit("carol", **closed)
        assert not sshd.with_key("carol", "laptop"), closed
        admin.edit("carol", **opened)
        wait_for_key(sshd, "laptop")

    admin.bed.delete("LldapGroup", "admins", "people")
    oneadmin.wait(admin.bed, oneadmin.PAST_THE_DELAY)
    assert "admins" in oneadmin.in_bin(admin.bed)
    # Retry the login, because SSSD refreshes a user's groups at most every few seconds.
    wait_until(lambda: sshd.with_key("carol", "laptop", "id -G") == "5000", "she loses it", 60)
    assert machine.run("id -G carol") == "5000\n"


@pytest.mark.usefixtures("password")
def test_without_access_rule_only_a_key_in_the_home_folder_outlasts_a_lock_out(
    admin, machine, sshd
):
    """With nslcd, carol's key is in her home folder. With SSSD, it is in lldap and in a cache."""
    machine.write("/etc/ssh/sshd_config.d/groups.conf", "AllowGroups family\n")
    sshd.configure(admin.password("svc-nas"), access_rule=False)
    assert sshd.with_key("carol", "laptop")
    admin.disable("carol")
    if sshd.service == "sssd":
        machine.run(paste(LINUX_GUIDE, "sss_cache"))
    assert bool(sshd.with_key("carol", "laptop")) == (sshd.service == "nslcd")
    assert machine.run("id -u carol") == "5002\n"
    admin.enable("carol")
    if sshd.service == "sssd":
        machine.run(paste(LINUX_GUIDE, "sss_cache"))
    assert sshd.with_key("carol", "laptop")


@pytest.mark.usefixtures("password")
def test_sssd_but_not_nslcd_admits_disabled_user_when_lldap_cannot_be_queried(admin, sshd):
    rotated = admin.rotate("nas")
    admin.disable("carol")
    admin.lldap.stop()
    assert bool(sshd.with_key("carol", "laptop")) == (sshd.service == "sssd")
    admin.lldap.restart()
    sshd.restart_service()
    if sshd.service == "sssd":
        wait_until(lambda: sshd.with_key("carol", "laptop"), "SSSD answers from its cache", SECONDS)
    else:
        assert not sshd.with_key("carol", "laptop")

    sshd.configure(rotated)
    assert not sshd.with_key("carol", "laptop")
    assert sshd.with_password("carol", admin.enable("carol"))

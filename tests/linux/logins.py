"""Who can log in over SSH on a machine that follows the Linux guide. Run by `make linux-test`."""

import base64
from contextlib import ExitStack
from types import SimpleNamespace

import pytest

from lldap.opaque import Argon2, Version
from tests.linux.machine import GUIDE, HOST, PACKAGES, Machine, block_starting
from tests.reallldap.__main__ import real_bed
from tests.reallldap.bed import LldapAdmin
from tests.reallldap.servers import VERSIONS, running_lldap
from tests.support import accounts
from tests.support.certificates import Authority
from tests.support.docpages import DOCS
from tests.support.envtest import wait_until
from tests.support.migration import apply_text
from tests.support.oneadmin import command

NAS = "create application nas -n people"
PASSWORD = "mia's own password"
RULES = {"group_object_classes": ("posixGroup",), "virtual_group_namespace": "people"}
pytestmark = pytest.mark.timeout(300)


@pytest.fixture(params=PACKAGES)
def service(request):
    return request.param


@pytest.fixture(params=VERSIONS)
def site(request, service, tmp_path):
    """A real lldap with LDAPS that holds the guide's objects, and a machine."""
    authority, certificate, key = Authority("home"), tmp_path / "cert.pem", tmp_path / "key.pem"
    authority.issue(certificate, key, host=HOST)
    ldaps = {"ENABLED": "true", "PORT": 6360, "CERT_FILE": certificate, "KEY_FILE": key}
    settings = {f"LDAPS_OPTIONS__{name}": value for name, value in ldaps.items()}
    with ExitStack() as stack:
        machine = Machine(stack, tmp_path / "machine", service)
        server = stack.enter_context(ExitStack())
        url, _ = server.enter_context(running_lldap(request.param, **settings))
        bed = stack.enter_context(real_bed(url, None))
        bed.admin.post("/api/v1/namespaces", {"metadata": {"name": "people"}})
        bed.start(rules=RULES)
        people = (DOCS / "examples/posix/posix.yaml").read_text()
        apply_text(bed, people.replace("ssh-ed25519 HER-PUBLIC-KEY mia@laptop", machine.public_key))
        assert NAS in GUIDE.read_text()
        apply_text(bed, command(bed, *NAS.split(), "--dry-run=client")[1])
        bed.run(40)
        speaks = Version.V4_0 if request.param == "opaque4" else Version.V0_7
        LldapAdmin(bed).session.register("mia", PASSWORD, speaks, Argon2(permits=1))
        secret = bed.get("Secret", "svc-nas-password", "people")
        login = base64.b64decode(secret["data"]["password"]).decode(), authority
        yield SimpleNamespace(bed=bed, machine=machine, login=login, stop_lldap=server.close)


def edit_mia(bed, reason, **spec):
    bed.merge("LldapUser", "mia", {"spec": spec}, "people")
    bed.until(lambda: bed.current("LldapUser", "mia", "people") == ("True", reason))
    bed.run(2)


def test_only_an_enabled_member_logs_in(site):
    bed, machine = site.bed, site.machine
    machine.configure(*site.login)
    lines = block_starting("$ getent passwd mia").splitlines()
    for line, output in zip(lines[::2], lines[1::2], strict=True):
        assert machine.run(*line.split()[1:]) == f"{output}\n"
    assert machine.logs_in(PASSWORD)
    assert not machine.logs_in("another password")

    edit_mia(bed, "Disabled", disabled=True)
    assert not machine.logs_in()
    assert not machine.logs_in(PASSWORD)
    edit_mia(bed, "Verified", disabled=None)
    assert machine.logs_in()

    edit_mia(bed, "Expired", expiresAt="2001-01-01T00:00:00Z")
    assert not machine.logs_in()
    edit_mia(bed, "Verified", expiresAt=None)
    assert machine.logs_in()

    bed.delete("LldapMembership", "mia-family", "people")
    bed.run(2)
    assert not machine.logs_in()


def test_a_group_in_the_recycle_bin_gives_nobody_its_number(site):
    bed, machine = site.bed, site.machine
    bed.start(rules={**RULES, "recycle_bin_seconds": 86_400})
    number = accounts.attributes(gidnumber=["6000"])
    bed.group("payroll", "people", attributes=number)
    bed.membership("mia", "payroll", "people")
    bed.run(2)
    machine.configure(*site.login)
    assert machine.groups_at_login() == {"5000", "6000"}

    bed.delete("LldapGroup", "payroll", "people")
    bed.run(2)
    assert any(name.startswith("group recycle-bin-") for name in LldapAdmin(bed).identities())
    # SSSD asks lldap again at a login, but not more often than every few seconds.
    wait_until(lambda: machine.groups_at_login() == {"5000"}, "mia loses the number", 60)
    assert machine.run("id", "-G", "mia") == "5000\n"


def test_requiring_the_primary_group_instead_lets_a_disabled_person_in(site):
    site.machine.configure(*site.login, access_rule=False)
    edit_mia(site.bed, "Disabled", disabled=True)
    assert site.machine.logs_in()


def test_without_lldap_sssd_repeats_its_last_decision_and_nslcd_refuses(site, service):
    site.machine.configure(*site.login)
    edit_mia(site.bed, "Disabled", disabled=True)
    site.stop_lldap()
    assert site.machine.logs_in() == (service == "sssd")

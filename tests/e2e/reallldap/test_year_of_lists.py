"""Plays a year of an office's lists with the script of "Follow a list of people".

The API server and lldap are real. The operator and the plugin run in this process, on a clock that
the test moves through next year. The admin edits no list and no person's file.
"""

import csv
import datetime
import re
import shlex
import shutil
from contextlib import ExitStack
from dataclasses import dataclass, replace
from pathlib import Path

import pytest

from lldap import AttributeSchema, AttributeType, Target
from tests.e2e.reallldap.__main__ import real_bed
from tests.e2e.reallldap.bed import LldapAdmin
from tests.e2e.reallldap.recipes import commands_of
from tests.e2e.reallldap.servers import NEWEST, needs_newest, running_lldap
from tests.support import docsetups
from tests.support.bed import ROOT
from tests.support.commandline import Keyboard, operator_settings, run_on
from tests.support.envtest import real_plane_of_its_own
from tests.support.household import ADMINS
from tests.support.migration import apply_text, client_of
from tests.support.setups import ONE_ADMIN, with_both_setups

pytestmark = [needs_newest, pytest.mark.slow, pytest.mark.envtest, with_both_setups]

PAGE = "guides/monthly-list.md"
YEAR = datetime.datetime.now(datetime.UTC).year + 1
TITLES = "Username;E-Mail;First name;Last name;Department;Start date;End date;Status;SSH public key"
KEY = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8g ben@laptop"
DEPARTMENTS = {
    "optics": ["ann", "ben", "cleo", "hal", "ada"],
    "theory": ["dev", "eva", "finn", "gus", "jon"],
    "workshop": ["ida"],
}
HPC = {"ann", "ben"}
USERS = "{users {id uuid email displayName groups {displayName} attributes {name value}}}"


def day(month, number):
    return datetime.date(YEAR, month, number)


@dataclass(frozen=True)
class Contract:
    name: str
    department: str
    start: datetime.date = datetime.date(2019, 4, 1)
    end: datetime.date | None = None
    status: str = "Active"
    mailbox: str = ""
    key: str = ""

    @property
    def address(self):
        return f"{self.mailbox or self.name}@example.org" if self.name else ""

    def gives_access(self, today):
        return self.status != "Terminated" and self.start <= today <= (self.end or today)

    def cells(self):
        dates = (f"{each:%d.%m.%Y}" if each else "" for each in (self.start, self.end))
        person = self.name, self.address, self.name.title(), "Example"
        return [*person, self.department, *dates, self.status, self.key]


class Institute:
    """An lldap that was made by hand, its office's contracts, and its admin."""

    def __init__(self, bed):
        self.bed = bed
        self.contracts = {e: Contract(e, name) for name, its in DEPARTMENTS.items() for e in its}
        self.passwords = {}
        self.numbers = {}
        self._applied = {}
        adopt, _, _, script = commands_of(PAGE, "## Set up once")
        (self._script,) = re.findall('(kubectl lldap .*) "\\$@"', script.replace("\\\n", ""))
        self._make_by_hand()
        self.type(adopt)
        Path("accounts/guests").mkdir()
        shutil.move("accounts/staff/people/users/gwen.yaml", "accounts/guests")
        self.apply()

    def _make_by_hand(self):
        client, web_ui = client_of(self.bed), LldapAdmin(self.bed)
        for name in ("uidnumber", "gidnumber"):
            client.add_attribute(Target.USER, AttributeSchema(name, AttributeType.INTEGER))
        for name, is_list in (("homedirectory", False), ("sshpublickey", True)):
            client.add_attribute(Target.USER, AttributeSchema(name, AttributeType.STRING, is_list))
        for number, name in enumerate([*self.contracts, "gwen"], 5001):
            values = {"uidnumber": [str(number)], "homedirectory": [f"/home/{name}"]}
            client.create_user(name, f"{name}@example.org", attributes=values)
            self.numbers[name] = number
            self.passwords[name] = docsetups.own_password(name)
            done = web_ui.session.register(name, self.passwords[name], stretch=self.bed.stretch)
            assert done == (200, 200)
        for name, members in (DEPARTMENTS | {"staff": [*self.contracts], "hpc": HPC}).items():
            web_ui.make_group(name, *members)
        web_ui.add("ada", ADMINS)

    def type(self, line, code=0, answer=b""):
        environ = operator_settings(self.bed)
        ran = run_on(self.bed, *shlex.split(line)[2:], environ=environ, stdin=Keyboard(answer))
        assert ran.code == code, f"{line}\n{ran.said}"
        return ran.said

    def apply(self):
        for path in sorted(Path("accounts").rglob("*.yaml")):
            if self._applied.get(path) != path.read_text():
                self._applied[path] = path.read_text()
                apply_text(self.bed, self._applied[path])
        self.bed.run(20, step=10)

    def go_to(self, date, hour=9):
        then = datetime.datetime.combine(date, datetime.time(hour), datetime.UTC)
        self.bed.clock.advance((then - self.bed.clock.now()).total_seconds())
        self.bed.run(20, step=10)

    def change(self, name, /, **cells):
        self.contracts[name] = replace(self.contracts[name], **cells)

    def save(self, contracts):
        with Path("staff.csv").open("w", newline="", encoding="utf-8-sig") as file:
            csv.writer(file, delimiter=";").writerows(
                [TITLES.split(";"), *(each.cells() for each in contracts)]
            )

    def follow(self, date, asks=()):
        """Run the script on that day, follow its advice, apply, and compare lldap with the list.

        `asks` has a part of each warning that the admin has to confirm.
        """
        self.go_to(date)
        self.save(self.contracts.values())
        said = self.type(self._script, answer=b"y\n")
        assert ("Continue?" in said) == bool(asks), said
        assert all(each in said for each in asks), said
        for command in re.findall("`(kubectl lldap (?:enable|disable) .*)`", said):
            self.type(command, answer=b"y\n")
        self.apply()
        self.check()
        assert "0 new, 0 changed" in self.type(self._script)
        self.type("kubectl lldap validate accounts")
        self.type("kubectl lldap plan accounts")

    def refuse_a_list_that_was_cut_off(self):
        self.save([*self.contracts.values()][:4])
        assert "may be incomplete" in self.type(f"{self._script} --yes", 1)

    def check(self):
        """Assert that exactly the people with a current contract, and the guest, have access."""
        today = self.bed.clock.now().date()
        current = {e.name: e for e in self.contracts.values() if e.gives_access(today)}
        for name in sorted(current.keys() - self.numbers.keys()):
            self.numbers[name] = max(self.numbers.values()) + 1
        expected = {name: self._expected(each) for name, each in current.items()}
        assert self._in_lldap() == expected | {"gwen": self._expected(Contract("gwen", ""))}
        for name in self.passwords.keys() - {*current, "gwen"}:
            assert self.bed.login(name, self.passwords.pop(name)) == 401, name
        for name in current.keys() - self.passwords.keys():
            self.passwords[name] = self.type(f"kubectl lldap password {name}").strip()
        assert [
            name for name, own in self.passwords.items() if self.bed.login(name, own) != 200
        ] == []

    def _expected(self, contract):
        name = contract.name
        groups = {contract.department, "staff"} if contract.department else set()
        groups |= {"hpc"} if name in HPC else {"lldap_admin"} if name == "ada" else set()
        values = [str(self.numbers[name])], [f"/home/{name}"], [contract.key] * bool(contract.key)
        return contract.address, groups, *values

    def _in_lldap(self):
        found = {}
        for user in LldapAdmin(self.bed).ask(USERS)["users"]:
            values = {each["name"]: each["value"] for each in user["attributes"]}
            groups = {each["displayName"] for each in user["groups"]}
            if user["id"] != "admin" and (groups or not user["email"].endswith(".invalid")):
                names = "uidnumber", "homedirectory", "sshpublickey"
                found[user["id"]] = user["email"], groups, *(values.get(e, []) for e in names)
        return found


@pytest.fixture
def institute(setup, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    with ExitStack() as stack:
        url, _ = stack.enter_context(running_lldap(NEWEST))
        plane = stack.enter_context(real_plane_of_its_own())
        plane.install(ROOT / "deploy/crds")
        bed = stack.enter_context(real_bed(url, plane))
        bed.admin.post("/api/v1/namespaces", {"metadata": {"name": "people"}})
        if setup == ONE_ADMIN:
            bed.start(settings=docsetups.reconciler_settings(docsetups.ONE_ADMIN))
        bed.run(20, step=10)
        yield Institute(bed)


def first_half(office):
    contracts = office.contracts
    office.change("ben", key=KEY)
    office.change("cleo", end=day(3, 31))
    office.change("dev", end=day(4, 30))
    office.change("jon", end=day(12, 15))
    contracts["kim"] = Contract("kim", "theory", day(1, 1))
    office.follow(day(1, 1), ["ben (sshpublickey)"])

    office.change("ben", department="theory")
    office.change("eva", status="On leave")
    contracts["lea"] = Contract("", "optics", day(3, 15))
    office.follow(day(2, 1))

    office.change("lea", name="lea")
    office.follow(day(3, 1))
    office.follow(day(3, 15))
    for date, hour in ((day(3, 31), 23), (day(4, 1), 0)):
        office.go_to(date, hour)
        office.check()

    contracts["dev again"] = Contract("dev", "optics", day(5, 1), day(10, 31))
    office.follow(day(4, 1))

    del contracts["finn"]
    office.follow(day(5, 1), ["locks finn out"])

    office.change("gus", mailbox="gus.gruber")
    office.change("ben", key="")
    contracts["cleo"] = Contract("cleo", "theory", day(8, 1))
    office.follow(day(6, 1), ["another address", "ben (sshpublickey)"])


def second_half(office):
    contracts = office.contracts
    optics = Path("accounts/staff/people/groups/optics.yaml")
    optics.write_text(optics.read_text().replace("displayName: optics", "displayName: photonics"))
    office.apply()
    for key in [key for key, each in contracts.items() if each.department == "optics"]:
        office.change(key, department="photonics")
    office.follow(day(7, 1), ["optics loses"])

    office.follow(day(8, 1), ["get their access back"])

    office.change("hal", status="Terminated")
    contracts["finn"] = Contract("finn", "theory", day(9, 1))
    office.follow(day(9, 1), ["locks hal out"])

    contracts["dev for good"] = Contract("dev", "photonics", day(11, 1))
    office.change("ida", department="theory")
    office.follow(day(10, 1), ["lose their end date", "workshop loses 1 of 1 members"])

    office.bed.delete("LldapGroup", "workshop", "people")
    Path("accounts/staff/people/groups/workshop.yaml").unlink()
    office.refuse_a_list_that_was_cut_off()
    del contracts["hal"]
    office.change("jon", end=day(12, 31))
    office.follow(day(11, 1))

    for name in ("max", "noa"):
        contracts[name] = Contract(name, "photonics", day(12, 1))
    office.change("eva", status="Terminated")
    office.follow(day(12, 1), ["locks eva out"])
    office.go_to(day(12, 31), 23)
    office.check()


def test_lldap_equals_each_of_twelve_lists_and_nobody_who_stays_loses_a_password(institute):
    first_half(institute)
    second_half(institute)
    kept = {
        e for e, password in institute.passwords.items() if password == docsetups.own_password(e)
    }
    assert kept == {"ada", "ann", "ben", "dev", "gus", "gwen", "ida", "jon"}

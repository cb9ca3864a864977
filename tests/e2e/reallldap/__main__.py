"""Compare a real lldap with the sandbox's: `python -m tests.e2e.reallldap http://127.0.0.1:17170`.

The command runs each scenario of tests/e2e/reallldap/cases.py on both servers, and prints the
results that differ. If KUBEBUILDER_ASSETS is set, the run on the real lldap also uses a real API
server. The real lldap needs the account `admin` with the admin password of the tests.

Use a throw-away server. Before each scenario, the command deletes all other accounts, and all
groups and attributes that are not built in.
"""

import argparse
import os
import sys
from contextlib import ExitStack, contextmanager
from pathlib import Path

from lldap.names import BUILT_IN_GROUPS
from sandbox.controlplane import ASSETS_VARIABLE, ControlPlane
from tests.e2e.reallldap.bed import LldapAdmin, RealLldapBed, hang_up, use_real_lldap
from tests.e2e.reallldap.cases import CASES
from tests.support.bed import ROOT, Bed
from tests.support.realbed import RealApiServerBed


def say(text):
    sys.stdout.write(f"{text}\n")
    sys.stdout.flush()


def empty(bed):
    """Delete all accounts except `admin`, and all groups and attributes that are not built in."""
    admin = LldapAdmin(bed)
    found = admin.ask("{users {id} groups {id displayName}}")
    for user in found["users"]:
        if user["id"] != "admin":
            admin.delete_user(user["id"])
    for group in found["groups"]:
        if group["displayName"] not in BUILT_IN_GROUPS:
            admin.ask("mutation($g: Int!) {deleteGroup(groupId: $g) {ok}}", g=group["id"])
    for target, schema in admin.directory()["schema"].items():
        kind = "User" if target.startswith("user") else "Group"
        query = f"mutation($n: String!) {{delete{kind}Attribute(name: $n) {{ok}}}}"
        for attribute in schema["attributes"]:
            if not attribute["isHardcoded"]:
                admin.ask(query, n=attribute["name"])


@contextmanager
def real_bed(url, plane):
    """Empty the real lldap at `url`, and yield a test bed whose operator uses that server."""
    made = type("RealLldapBedHere", (RealLldapBed,), {"url": url})
    with ExitStack() as stack:
        first = made()
        stack.callback(hang_up, first)
        empty(first)
        if plane is None:
            bed = made()
        else:
            bed = RealApiServerBed(plane)
            use_real_lldap(bed, url)
            stack.enter_context(bed)
        stack.callback(hang_up, bed)
        yield bed


def play(case, bed):
    return list(case(bed))


def differences(one, other):
    for number, (mine, theirs) in enumerate(zip(one, other, strict=False)):
        if mine != theirs:
            yield f"  step {number} {mine[0]}:\n    sandbox {mine[1]}\n    real    {theirs[1]}"
    if len(one) != len(other):
        yield f"  {len(one)} steps on the sandbox, {len(other)} on the real one"


def main():
    parser = argparse.ArgumentParser(prog="python -m tests.e2e.reallldap", description=__doc__)
    parser.add_argument("url")
    parser.add_argument("--case", choices=CASES, action="append")
    parser.add_argument("--show", action="store_true", help="print what was seen, too")
    parser.add_argument("--before-0-6-4", action="store_true", help="the real lldap is that old")
    arguments = parser.parse_args()
    failed = 0
    with ExitStack() as stack:
        plane = None
        if os.environ.get(ASSETS_VARIABLE):
            plane = stack.enter_context(ControlPlane(Path(os.environ[ASSETS_VARIABLE])))
            plane.install(ROOT / "deploy/crds")
        for name in arguments.case or CASES:
            simulated = Bed()
            simulated.lldap.is_before_0_6_4 = arguments.before_0_6_4
            expected = play(CASES[name], simulated)
            with real_bed(arguments.url, plane) as bed:
                seen = play(CASES[name], bed)
            found = list(differences(expected, seen))
            failed += bool(found)
            say(f"{'DIFFERS' if found else 'same':8}{name}, {len(seen)} looks")
            for line in found:
                say(line)
            if arguments.show:
                for what, value in seen:
                    say(f"    {what}: {value}")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())

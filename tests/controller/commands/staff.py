"""A `one-admin` installation with an admin and three users, and a helper that runs `doctor`."""

from tests.controller.commands.doctor.bed import ADMISSION, install_policies
from tests.support import planning
from tests.support.bed import HASH_KEY_FILE
from tests.support.commandline import run_on, settings_of
from tests.support.directory import Directory
from tests.support.docsetups import ONE_ADMIN
from tests.support.manifestfiles import group, user
from tests.support.oneadmin import one_admin_bed, wait

PEOPLE = ("ann", "ben", "cem")


def person(name, **spec):
    return user(name, **{"deletionPolicy": "Delete", "groups": ["staff"], **spec})


BOSS = person("boss", groups=["lldap_admin"])
OTHERS = [group("staff"), *map(person, PEOPLE)]


def staffed_bed():
    bed = one_admin_bed()
    for name in ("boss", *PEOPLE):
        Directory(bed).make_user(name)
    planning.apply(bed, [BOSS, *OTHERS])
    wait(bed, 100)
    return bed


def run_doctor(bed, *flags, **settings):
    """Run `doctor`, and return its exit code and its output without the "ok" lines."""
    if not bed.admin.get(f"{ADMISSION}/validatingadmissionpolicies")["items"]:
        install_policies(bed.admin)
    key = {"LLDAP_PASSWORD_HASH_KEY_FILE": str(HASH_KEY_FILE)}
    environ = ONE_ADMIN | settings_of(bed) | key | settings
    ran = run_on(bed, "doctor", "--timeout=0.01", *flags, environ=environ, meanwhile=lambda: None)
    return ran.code, "\n".join(line for line in ran.said.splitlines() if not line.startswith("ok "))

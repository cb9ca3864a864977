"""Helpers that run `export` against a simulated lldap over HTTP, without a cluster."""

from sandbox.lldap.http import LldapServer
from tests.support.bed import ADMIN_PASSWORD, Bed
from tests.support.commandline import run_cli
from tests.support.directory import Directory
from tests.support.migration import VIRTUAL


def exported(url, *arguments, **environ):
    given = {
        "LLDAP_URL": url,
        "LLDAP_ADMIN_PASSWORD": ADMIN_PASSWORD,
        "POD_NAMESPACE": "lldap-operator",
    }
    return run_cli("export", *arguments, environ=(given | environ))


def peopled(**rules):
    """Return a test bed and its lldap directory, with an admin, a user and a group.

    The operator has not run yet, so lldap's schema lacks the owner attribute.
    """
    bed = Bed(**rules)
    directory = Directory(bed)
    directory.make_user("boss", "lldap_admin")
    directory.make_user("zoe")
    directory.make_group("Family", "zoe", "boss")
    return bed, directory


def invite(bed, *arguments):
    with LldapServer(bed.lldap) as server:
        flags = ("--invite", "--namespace=team-a", "--groups-in-users", *arguments)
        return exported(server.url, *flags, POD_NAMESPACE=VIRTUAL)

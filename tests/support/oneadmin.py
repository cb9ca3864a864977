"""A test bed with the shipped setup for one admin, and helpers for that admin's commands."""

from controller.ownership.recyclestate import recycled_entries
from tests.support import docsetups
from tests.support.bed import Bed
from tests.support.commandline import run_on, settings_of

USER, GROUP = "LldapUser", "LldapGroup"
PAST_THE_DELAY = 400


def one_admin_bed(**settings):
    bed = Bed()
    docsetups.install(bed, **settings)
    bed.home = docsetups.PEOPLE
    bed.run(100, step=50)
    return bed


def restart(bed, **settings):
    bed.start(settings=docsetups.reconciler_settings(docsetups.ONE_ADMIN | settings))


def wait(bed, seconds=30):
    bed.run(seconds, step=max(10, seconds / 8))


def has_own_password(bed, user):
    """Return whether the user can log in with the password that `Directory.make_user` set."""
    return bed.login(user, f"{user}'s own password") == 200


def in_bin(bed):
    """Read the recycle bin from lldap, and return each account or group and its state by name."""
    found = bed.operator.directory.client.read_directory()
    entries = recycled_entries([*found.users, *found.groups], bed.operator.settings)
    return {state.name: (entry, state) for entry, state in entries}


def held(bed):
    return {name for name, (_, state) in in_bin(bed).items() if state.held}


def command(bed, *words, environ=None):
    """Run a command with the settings for one admin. Return its exit code and both streams."""
    ran = run_on(bed, *words, environ=environ or docsetups.ONE_ADMIN | settings_of(bed))
    return ran.code, ran.said


def confirm(bed, *names):
    assert command(bed, "deletions", "--confirm", *names)[0] == 0

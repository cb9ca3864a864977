"""Follows the first section of the page on uninstalling, in the order of its steps."""

from tests.controller.reconcilers.massdeletion.helpers import CHOSEN, delete, firm
from tests.support.commandline import operator_settings, run_on
from tests.support.docpages import DOCS

USER = "LldapUser"


def test_people_whose_objects_were_still_terminating_cannot_log_in_at_the_uninstall():
    """A deletion reaches the recycle bin only when its object goes, so the wait must come first."""
    bed, names = firm(3)
    for name in names:
        bed.lldap.set_password(name, CHOSEN)
    delete(bed, names)

    def wait_for_objects():
        bed.until(lambda: not any(bed.exists(USER, name) for name in names))

    def confirm():
        ran = run_on(bed, "deletions", "--confirm-all", environ=operator_settings(bed))
        assert ran.code == 0, ran.said

    steps = {
        "each object that you have deleted is gone": wait_for_objects,
        "--confirm-all": confirm,
    }
    page = " ".join((DOCS / "run/uninstall.md").read_text().split())
    for words in sorted(steps, key=page.index):
        steps[words]()
    bed.run(30)
    assert [bed.login(name, CHOSEN) for name in names] == [401] * 3

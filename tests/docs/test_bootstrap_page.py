"""Follows docs/move/from-bootstrap.md on an lldap that bootstrap.sh has filled already."""

import pytest

from tests.docs.installation import installed_reader
from tests.support.directory import Directory
from tests.support.docpages import DOCS, blocks
from tests.support.kustomize import KUBECTL, NO_KUBECTL
from tests.support.oneadmin import GROUP, USER

PAGE = DOCS / "move/from-bootstrap.md"


@pytest.mark.slow
@pytest.mark.skipif(not KUBECTL, reason=NO_KUBECTL)
def test_page_adopts_the_imported_entries_and_leaves_no_other_invitation(tmp_path):
    with installed_reader(PAGE, tmp_path) as reader:
        bed = reader.bed
        web_ui = Directory(bed)
        web_ui.make_user("printer", "family")
        web_ui.make_group("printing", "printer")
        uuid = web_ui.uuid("printer")
        for block in (e for e in blocks(PAGE) if e.language == "sh" and not e.not_run):
            code, output = reader.shell.run(block.text, reader._meanwhile)
            assert code == 0, output
            assert not any(map(web_ui.owner_attr, ("alice", "bob"))), block.text
        assert bed.ready(USER, "printer", "people") == ("True", "Verified")
        assert bed.ready(GROUP, "printing", "people") == ("True", "Verified")
        assert (web_ui.uuid("printer"), "printer" in web_ui.members("family")) == (uuid, True)
        assert not web_ui.group_owner_attr("family")

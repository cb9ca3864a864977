"""`import-bootstrap` outside the container that the files were written for."""

from base64 import b64decode

from tests.support.bootstrapfolder import Bootstrap, import_bootstrap
from tests.support.commandline import run_cli
from tests.support.migration import objects_in


def test_a_file_is_found_by_the_end_of_its_path_but_for_one_path_only(tmp_path):
    folder = Bootstrap(tmp_path)
    folder.write("secrets/portal", "made-up-text\n")
    folder.user("a", password_file="/nowhere/secrets/portal")
    folder.user("b", password_file="/elsewhere/secrets/portal")
    folder.user("c", password_file="/nowhere/secrets/wiki")
    found = import_bootstrap(folder, "--passwords")
    (secret,) = (each for each in objects_in(found.out) if each["kind"] == "Secret")
    assert secret["metadata"]["name"] == "a-password"
    assert b64decode(secret["data"]["password"]) == b"made-up-text"
    assert found.err.count(f'copy it into "{tmp_path}" under the end of its path') == 2


def test_the_missing_namespace_is_asked_for_with_its_flag_and_usual_value(tmp_path):
    said = run_cli("import-bootstrap", str(tmp_path), "-n", "people").err
    assert "--lldap-virtual-group-namespace" in said
    assert "people with the setup for one admin" in said

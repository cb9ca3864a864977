"""Tests the lldap package's generated schema, GraphQL documents and clock."""

import subprocess
import sys
from pathlib import Path

import pytest

import lldap
from lldap import documents
from lldap.documents import Document
from workqueue import Queue

PACKAGE = Path(lldap.__file__).parent
INTROSPECTION = PACKAGE.parent / "sandbox" / "lldap" / "introspection.json"


def test_schema_module_matches_code_generated_from_introspection(tmp_path):
    generated = tmp_path / "schema.py"
    command = [
        sys.executable,
        "-c",
        "from sgqlc.codegen import main; main()",
        "schema",
        str(INTROSPECTION),
        str(generated),
    ]
    subprocess.run(command, check=True, capture_output=True, timeout=60)
    assert (PACKAGE / "schema.py").read_text() == generated.read_text()


def every_document():
    fixed = [value for value in vars(documents).values() if isinstance(value, Document)]
    several = documents.directory(["page0", "page1", "rest"])
    alone = documents.directory(["rest"], users_alone=True)
    return [*fixed, documents.directory(["rest"]), several, alone]


@pytest.mark.parametrize("document", every_document(), ids=lambda document: document.text[:40])
def test_every_graphql_document_is_valid_against_lldap_schema(document):
    from graphql import build_client_schema, parse, validate
    from orjson import loads

    introspection = loads(INTROSPECTION.read_bytes())
    schema = build_client_schema(introspection.get("data", introspection))
    assert validate(schema, parse(document.text)) == []


def test_system_clock_works_as_clock_of_work_queue():
    assert Queue(clock=lldap.SystemClock()).get(timeout=0.001) is None

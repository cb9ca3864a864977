"""Tests that the reasons, log fields, files, variables and metrics named in the manual exist."""

import json
import logging
import re

from controller.api.reasons import Reason
from controller.harness import Resource
from controller.harness.events import about
from controller.telemetry.log import JsonFormatter
from tests.support.docpages import DOCS, ROOT, pages, prose

PAGE = DOCS / "run" / "troubleshooting.md"
PATH = re.compile(r"`([\w./-]+/[\w.-]+\.(?:py|md|yaml|yml))`")
OF_THE_CODE = [ROOT / "CONTRIBUTING.md", DOCS / "architecture.md"]


def test_troubleshooting_page_lists_only_existing_condition_reasons():
    cells = re.findall(
        r"^\| (`[A-Z][a-z].*?) \|", prose(PAGE).partition("## Logs")[0], flags=re.MULTILINE
    )
    listed = {word.strip("`") for cell in cells for word in cell.split(", ")}
    assert listed
    assert listed <= set(Reason)


def test_monitoring_page_lists_the_fields_of_the_json_log():
    resource = Resource({"kind": "LldapUser", "metadata": {"name": "a", "namespace": "b"}})
    error = (ValueError, ValueError(), None)
    record = logging.makeLogRecord({**about(resource, "Verified"), "name": "x", "exc_info": error})
    record.levelname = "ERROR"
    table = (
        prose(DOCS / "run/monitoring.md").partition("| field | content |")[2].partition("\n\n")[0]
    )
    cells = re.findall(r"^\| (`.*?) \|", table, flags=re.MULTILINE)
    listed = [word.strip("`") for cell in cells for word in cell.split(", ")]
    assert listed == list(json.loads(JsonFormatter().format(record)))


def test_contributing_and_architecture_pages_name_only_existing_files():
    named = {path for page in OF_THE_CODE for path in PATH.findall(page.read_text())}
    assert named
    assert not [path for path in named if not (ROOT / path).is_file()]


NAMES = re.compile(
    r"\b(?:(?:LLDAP|RESYNC|LEADER|LEASE|METRICS|LOG|POD|WATCH)_[A-Z_]+|lldap_operator_\w+)\b"
)
LISTS = [DOCS / "reference" / name for name in ("configuration.md", "metrics.md")]
OF_LLDAP_AND_TESTS = {
    "LLDAP_FORCE_LDAP_USER_PASS_RESET",
    "LLDAP_FORCE_UPDATE_PRIVATE_KEY",
    "LLDAP_HTTP_HOST",
    "LLDAP_HTTP_URL",
    "LLDAP_LDAP_HOST",
    "LLDAP_LDAPS_OPTIONS__CERT_FILE",
    "LLDAP_LDAPS_OPTIONS__ENABLED",
    "LLDAP_LDAPS_OPTIONS__KEY_FILE",
    "LLDAP_LDAP_BASE_DN",
    "LLDAP_LDAP_USER_DN",
    "LLDAP_LDAP_USER_EMAIL",
    "LLDAP_LDAP_USER_PASS",
    "LLDAP_SERVERS",
    "LLDAP_VERBOSE",
}
SUFFIX = re.compile(r"_(?:bucket|sum|count)$")


def test_pages_name_only_variables_and_metrics_listed_in_the_reference():
    known = {name for page in LISTS for name in NAMES.findall(page.read_text())}
    others = [page for page in pages() if page not in LISTS]
    named = {name for page in others for name in NAMES.findall(page.read_text())}
    # The secrets of a CI job are not variables of the operator.
    named -= {name for page in others for name in re.findall(r"secrets\.(\w+)", page.read_text())}
    named -= OF_LLDAP_AND_TESTS | {name for name in named if name.startswith("LLDAP_SMTP_")}
    assert len(named) > 25
    assert not {name for name in named if name not in known and SUFFIX.sub("", name) not in known}

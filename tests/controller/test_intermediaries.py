"""Tests error messages when a proxy or login portal responds instead of lldap or the API server."""

import pytest

from controller.api import API_VERSION
from controller.dispatch.errors import explain
from informers import ApiFailure, RawResponse, RestClient, StatusKind
from lldap import Answer, Forbidden, LoginRefused
from lldap.classify import LOGIN, Asked, http_error
from lldap.pacing import LONGEST_PAUSE
from sandbox.lldap.exchange import Response
from sandbox.lldap.faults import answer, on
from tests.informers.faketransport import FakeTransport
from tests.support.commandline import operator_settings, run_on

PAGE = b"<html>\r\n<head><title>CANARY</title></head></html>"
HTML = [("content-type", "text/html")]
BEFORE_LLDAP = "something in front of lldap"
BEFORE_THE_API = "something in front of the API server"
RESPONSES = [
    *((status, PAGE) for status in (200, 302, 400, 401, 403, 404, 407, 413, 429, 500, 502, 504)),
    (401, b""),
    (401, b"Unauthorized\n"),
    (403, b'{"error": "CANARY"}'),
    (503, b"no healthy upstream"),
]


def test_status_and_commands_report_login_portal_in_front_of_lldap(bed):
    bed.settle()
    bed.lldap.hooks.append(answer(Response(401, HTML, PAGE)))
    bed.user("alice")
    bed.run(30, step=5)
    assert bed.ready("LldapUser", "alice") == ("False", "LldapUnavailable")
    doctor = run_on(bed, "doctor", "--timeout=0.01")
    assert doctor.code == 1
    for said in (bed.message("LldapUser", "alice"), " ".join(doctor.said.split())):
        assert BEFORE_LLDAP in said
        assert "address of lldap's Service, or add an exception to the proxy" in said
        assert "refuses the operator's login" not in said
        assert "so check the operator's username and password second" in said
        assert "locked-out" not in said
    for words in (["access"], ["deletions"], ["export"]):
        assert BEFORE_LLDAP in run_on(bed, *words).said, words
    bed.lldap.hooks.clear()
    # The pause between logins is at most as long as the refusals have lasted, plus one probe.
    bed.until(lambda: bed.ready("LldapUser", "alice") == ("True", "Verified"), seconds=35)


def test_login_and_graphql_errors_blame_proxy_when_response_is_not_from_lldap(bed):
    bed.settle()
    client, session = bed.operator.directory.client, bed.operator._deps.session
    for status, body in [*RESPONSES, (404, b"404 page not found\n")]:
        bed.lldap.hooks[:] = [answer(Response(status, [], body))]
        for call in (session.renew, client.read_directory):
            bed.clock.advance(LONGEST_PAUSE)
            with pytest.raises(Exception, match=BEFORE_LLDAP) as raised:
                call()
            message = explain(raised.value).message
            assert message.startswith(BEFORE_LLDAP), (status, message)
            assert "CANARY" not in message


@pytest.mark.parametrize(
    ("operation", "body", "kind"),
    [
        (LOGIN, b'`Authentication error for user "admin"`', LoginRefused),
        ("users", b"Expired JWT", Forbidden),
        ("users", b"Unsupported JWT algorithm: 'Hs256'", Forbidden),
    ],
)
def test_401_from_lldap_itself_is_not_blamed_on_a_proxy(operation, body, kind):
    error = http_error(Asked(operation), Answer(401, "text/plain", body))
    assert type(error) is kind
    assert BEFORE_LLDAP not in explain(error).message


def test_doctor_advises_checking_url_path_when_lldap_returns_its_web_ui(bed):
    page = b"<!doctype html><head><title>LLDAP Administration</title>"
    bed.lldap.hooks.append(answer(Response(200, HTML, page)))
    said = " ".join(run_on(bed, "doctor", "--timeout=0.01").said.split())
    assert "check the path" in said
    assert BEFORE_LLDAP not in said


def failure_of(status, body):
    with pytest.raises(ApiFailure) as raised:
        RestClient(FakeTransport(status, body), call_seconds=1).get("/x")
    return raised.value


@pytest.mark.parametrize(("status", "body"), RESPONSES)
def test_api_error_blames_proxy_when_response_is_not_from_api_server(status, body):
    known = explain(failure_of(status, body))
    assert known.reason == "KubernetesUnavailable"
    assert known.message.startswith(f"GET /x: {BEFORE_THE_API}")
    assert "CANARY" not in known.message


@pytest.mark.parametrize(
    ("status", "body", "kind"),
    [
        (404, b"404 page not found\n", StatusKind.UNKNOWN_RESOURCE),
        (429, b"Too many requests, please try again later.\n", StatusKind.TOO_MANY_REQUESTS),
        (403, b'{"kind": "Status", "reason": "Forbidden"}', StatusKind.FORBIDDEN),
    ],
)
def test_error_from_api_server_itself_is_not_blamed_on_a_proxy(status, body, kind):
    error = failure_of(status, body)
    assert error.kind is kind
    assert BEFORE_THE_API not in explain(error).message


def test_commands_do_not_advise_a_role_when_a_proxy_answers_403(bed):
    api = bed.operators_transport()
    api.before = lambda _call: RawResponse(403, {}, PAGE)
    for words in (["disable", "alice"], ["access"], ["doctor", "--timeout=0.01"]):
        ran = run_on(bed, *words, rest=RestClient(api, call_seconds=8))
        said = " ".join(ran.said.split())
        assert ran.code != 0
        assert BEFORE_THE_API in said, words
        assert "Role" not in said


@pytest.mark.parametrize("path", [LOGIN, "users"])
@pytest.mark.parametrize(("status", "code"), [(401, 2), (403, 3)])
def test_adopt_and_export_exit_with_2_for_401_of_a_proxy_and_3_for_403(bed, path, status, code):
    bed.lldap.hooks.append(on(path, answer(Response(status, HTML, PAGE)), times=100))
    for command in ("adopt", "export"):
        ran = run_on(bed, command)
        assert ran.code == code
        assert BEFORE_LLDAP in ran.said


def behind_proxy(bed, is_refused):
    """Return an API client whose proxy responds with 403 to the paths that `is_refused` selects."""
    api = bed.operators_transport()
    api.before = lambda call: RawResponse(403, {}, PAGE) if is_refused(call.path) else None
    return RestClient(api, call_seconds=8)


@pytest.mark.parametrize("refused", ["/v1alpha1/lldapusers", "/lldapusers"])
def test_disable_succeeds_when_a_proxy_refuses_only_the_listing(bed, refused):
    bed.user("alice")
    bed.settle()
    rest = behind_proxy(bed, lambda path: path.endswith(refused))
    ran = run_on(bed, "disable", "alice", "--yes", rest=rest, namespace="team-a")
    assert ran.code == 0, ran.said


@pytest.mark.parametrize("refused", ["/secrets", "/secrets/s"])
def test_plan_shows_changes_when_a_proxy_refuses_only_secrets(bed, tmp_path, refused):
    bed.secret("s", b"correct horse battery")
    bed.settle()
    (tmp_path / "bob.yaml").write_text(
        f"apiVersion: {API_VERSION}\nkind: LldapUser\nmetadata: {{name: bob, namespace: team-a}}\n"
        "spec: {username: bob, email: bob@example.org, passwordPolicy: Manage,\n"
        "  passwordSecretRef: {name: s, key: password}}\n"
    )
    ran = run_on(bed, "plan", tmp_path, rest=behind_proxy(bed, lambda path: path.endswith(refused)))
    assert ran.code == 1, ran.said


def test_doctor_checks_watched_namespaces_when_a_proxy_refuses_the_cluster_wide_listing(bed):
    bed.user("alice", passwordPolicy="Manage", passwordSecretRef={"name": "s", "key": "password"})
    bed.settle()
    rest = behind_proxy(bed, lambda path: path.endswith("/v1alpha1/lldapusers"))
    environ = operator_settings(bed) | {"WATCH_NAMESPACES": "team-a"}
    ran = run_on(bed, "doctor", "--timeout=0.01", rest=rest, environ=environ)
    assert "team-a/alice" in ran.said, ran.said

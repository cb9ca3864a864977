"""Recognizes responses that come from a proxy, an Ingress or a login portal instead of lldap.

lldap uses few HTTP statuses, and begins its error texts with known words. A response that does not
fit is taken to come from an intermediary. Advice about lldap's accounts or its log would then
mislead, because lldap may never have seen the request.
"""

import re

from lldap.transport import Answer

_OWN_401 = re.compile(
    rb"`?Authentication (?:protocol )?error|Unauthorized: `"
    rb"|(?:Invalid|Expired|Unsupported) JWT|JWT was logged out"
)
# lldap's web framework sends this text with HTTP 413, for a GraphQL request of more than 16 MiB.
_OWN_413 = re.compile(rb"payload reached size limit", re.IGNORECASE)
_OWN_STATUSES = frozenset({200, 400, 404, 405, 408, 409, 431, 500})
_HTML = re.compile(rb"\s*<(?:!doctype|html|head|body)", re.IGNORECASE)
# lldap responds with its web UI to a GET request for a path that it does not know.
_OWN_PAGE = b"<title>LLDAP Administration</title>"
# Traefik and other proxies that are written in Go send these bodies on their error responses.
_PROXY_TEXTS = frozenset({b"404 page not found", b"Internal Server Error"})

_USE_THE_SERVICE = "LLDAP_URL to the address of lldap's Service"


def is_intercepted(answer: Answer) -> bool:
    """Return whether an unexpected response appears to come from a proxy or portal, not from lldap.

    lldap itself sends an empty 401 for a request without a token. The operator sends a token
    wherever one is needed, so an empty 401 means that a proxy has refused the request or dropped
    the token. lldap's own 500 has a text, whereas Traefik's is empty if a login portal is down.
    """
    if answer.status == 401:
        return not _OWN_401.match(answer.body)
    if answer.status == 413:
        return not _OWN_413.match(answer.body)
    if answer.status not in _OWN_STATUSES or (answer.status == 500 and not answer.body):
        return True
    if answer.content_type.lower().startswith("text/html") or _HTML.match(answer.body):
        return _OWN_PAGE not in answer.body
    return answer.body.strip() in _PROXY_TEXTS


def describe_interception(status: int) -> str:
    """Return the error message for a proxy's response with this status, including advice."""
    what = "a web page" if status == 200 else f"HTTP {status}"
    if status == 413:
        advice = "Raise its size limit (in nginx client_max_body_size), or make the picture smaller"
    elif status == 429:
        advice = f"Raise its rate limit, or set {_USE_THE_SERVICE}"
    elif status >= 500:
        advice = f"Check that lldap runs and that the proxy can reach it, or set {_USE_THE_SERVICE}"
        if status == 503:
            advice += (
                ". If the proxy has a rate limit, make it answer with HTTP 429 (in nginx "
                "limit_req_status 429)"
            )
    else:
        advice = (
            f"Set {_USE_THE_SERVICE}, or add an exception to the proxy so that it passes /auth and "
            "/api/graphql on unchanged"
        )
    if 300 <= status < 400:
        what = f"a redirect ({what}), which the operator does not follow"
    return (
        "something in front of lldap, such as a proxy, an Ingress or a login portal, has answered "
        f"with {what}. {advice}"
    )

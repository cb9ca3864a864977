"""Checks LLDAP_BASE_DN and LLDAP_LDAP_URL, which the operator uses in the Secrets it generates.

lldap's HTTP API does not show the base DN, so this check reads the root DSE over LDAP. lldap allows
an anonymous search of the root DSE, so no password is sent.
"""

import socket
from contextlib import ExitStack
from urllib.parse import urlsplit

import sansldap

from controller.commands.cluster.installers import how_to_set
from controller.commands.doctor.findings import DoctorFindings
from controller.commands.servers import Servers
from controller.configuration.config import Config, ConfigError
from informers.server import tls_context
from lldap.connection import Reach

_SUBJECT = "LLDAP_BASE_DN"
_NAMING_CONTEXTS = "namingContexts"
_LARGEST_RESPONSE = 65536


class _NoRootDseError(Exception):
    """The server did not respond to the LDAP search with a root DSE that names a base DN."""


def check_base_dn(servers: Servers, findings: DoctorFindings) -> None:
    """Compare LLDAP_BASE_DN, if it is set, with the base DN that lldap serves."""
    config = servers.config
    wanted = config.lldap_base_dn
    url = config.lldap_ldap_url
    if wanted is None:
        return
    if url is None:
        findings.unknown(_SUBJECT, "only lldap's LDAP port shows it", "set LLDAP_LDAP_URL")
        return
    try:
        served = _read_base_dn(url, config, servers.reach)
    except (OSError, UnicodeError, ConfigError) as error:
        found = f"{url} gives no answer ({error}), so the base DN is not checked either"
        fix = "correct that address; if only applications may reach that port, ignore this"
        findings.unknown("LLDAP_LDAP_URL", found, fix)
    except (sansldap.LDAPError, _NoRootDseError):
        fix = "use lldap's LDAP port: 3890 with ldap://, or 6360 with ldaps://"
        findings.wrong("LLDAP_LDAP_URL", f"{url} does not answer as lldap's LDAP port does", fix)
    else:
        if _normalize(served) == _normalize(wanted):
            findings.ok(_SUBJECT, f"lldap serves {served} at {url}")
        else:
            found = f"it is {wanted}, but lldap serves {served}: no generated bind-dn works"
            fix = how_to_set(servers.installed_operator, LLDAP_BASE_DN=served)
            findings.wrong(_SUBJECT, found, fix)


def _normalize(name: str) -> list[str]:
    return [part.strip() for pair in name.lower().split(",") for part in pair.split("=")]


def _read_base_dn(url: str, config: Config, reach: Reach) -> str:
    server = urlsplit(url)
    client = sansldap.LDAPClient()
    is_tls = server.scheme == "ldaps"
    address = reach(server.hostname or "", server.port or (636 if is_tls else 389))
    with ExitStack() as stack:
        connection = stack.enter_context(socket.create_connection(address, config.call_seconds))
        if is_tls:
            context = tls_context(str(config.lldap_ca_file or "") or None)
            connection = stack.enter_context(
                context.wrap_socket(connection, server_hostname=server.hostname)
            )
        client.search_request("", sansldap.SearchScope.BASE, attributes=[_NAMING_CONTEXTS])
        connection.sendall(client.data_to_send())
        received = 0
        while received < _LARGEST_RESPONSE and (data := connection.recv(_LARGEST_RESPONSE)):
            received += len(data)
            for message in client.receive(data):
                return _naming_context(message)
    raise _NoRootDseError


def _naming_context(message: sansldap.LDAPMessage) -> str:
    if isinstance(message, sansldap.SearchResultEntry):
        for attribute in message.attributes:
            if attribute.name.lower() == _NAMING_CONTEXTS.lower() and attribute.values:
                return attribute.values[0].decode(errors="replace")
    raise _NoRootDseError

"""A small LDAP client, with which tests bind and search in lldap as an application would."""

import socket
from contextlib import closing

import sansldap

BASE = "dc=example,dc=com"
SECONDS = 30.0
# lldap 0.6.4 refuses a bind with this OPERATIONS_ERROR if the password changes during the bind.
PASSWORD_CHANGED = "Could not verify user credentials"


class Ldap:
    """A connection to lldap's LDAP port. It is not thread-safe."""

    def __init__(self, port, seconds=SECONDS):
        self._socket = socket.create_connection(("127.0.0.1", port), seconds)
        self._client = sansldap.LDAPClient()

    def close(self):
        self._socket.close()

    def bind(self, user, password):
        """Bind as `user`, and return whether lldap accepts the password."""
        self._client.bind_simple(f"uid={user},ou=people,{BASE}", password)
        result = self._exchange()[-1].result
        code, message = result.result_code.name, result.diagnostics_message
        assert code in {"SUCCESS", "INVALID_CREDENTIALS"} or message == PASSWORD_CHANGED, result
        return code == "SUCCESS"

    def members(self, group):
        """Return the usernames that a `memberOf` search for the group finds."""
        return self._values(f"(memberOf=cn={group},ou=groups,{BASE})", "uid")

    def users(self, query):
        """Return the usernames of the accounts that match the filter `query`."""
        return self._values(query, "uid")

    def attribute(self, user, name):
        return self._values(f"(uid={user})", name)

    def group_values(self, query, name):
        """Return the values of attribute `name` in the groups that match the filter `query`."""
        return self._values(query, name, "groups")

    def _values(self, query, name, unit="people"):
        wanted = sansldap.LDAPFilter.from_string(query)
        self._client.search_request(f"ou={unit},{BASE}", filter=wanted, attributes=[name])
        *entries, done = self._exchange()
        assert done.result.result_code.name == "SUCCESS", done
        return {v.decode() for entry in entries for each in entry.attributes for v in each.values}

    def _exchange(self):
        self._socket.sendall(self._client.data_to_send())
        messages = []
        while not messages or isinstance(messages[-1], sansldap.SearchResultEntry):
            data = self._socket.recv(65536)
            assert data, "lldap has closed the connection"
            messages += self._client.receive(data)
        return messages


def binds(port, user, password):
    """Return whether an LDAP bind with this username and password succeeds on a new connection."""
    with closing(Ldap(port)) as connection:
        return connection.bind(user, password)

"""A simulated lldap 0.6.4 that runs inside the Python process, for tests and for the demo.

Tests need an lldap that starts quickly, uses the test's clock and can fail on demand.
`server.Lldap` imitates the recorded responses of a real lldap, without sockets or threads. A test
can also copy, restore, reset or directly edit its database.

A "call" is one HTTP request (`exchange.Call`). A "hook" is a function that intercepts calls, for
example to inject one of the faults in `faults`. Clients reach the server in memory through
`transport.InProcessTransport`, or on a loopback port through `http.LldapServer`.

For example, when the operator creates an account, the transport passes the call to `Lldap.send`,
which logs the call and runs the hooks. `sessions` verifies the token, `graphql` executes the query,
and `mutations` checks the values and adds a row to the `store`. Read `server.py` first.

The simulation has no LDAP port and no web UI, and sets no cookies. It also lacks the last step of
an OPAQUE login, and the user filters that the operator does not use.
"""

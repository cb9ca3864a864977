"""The command line of `lldap-operator` and `kubectl lldap`.

Both programs have the same commands. `run` starts the operator. The other commands are tools for
administrators, and most of them need the cluster, lldap or both. Two terms are used throughout:

- The table of commands (`table.COMMANDS`) has the help texts and flags of each command, and the
  name of the module that implements it. Only `help`, `version` and `completion` are not in it.
- A `Servers` object holds a command's settings, and opens its connections to the API server and
  to lldap when they are first used.

For example, `kubectl lldap purge --user carol` enters `cli.main`. `parser.py` builds the parser
from the table. `cli.py` then imports `purge.py` and calls its `main` with a `Servers` object.
Unless LLDAP_URL is set, `Servers.use_operator` reads the settings from the operator's Deployment
(see the package `plugin`). The command deletes the account, and returns the exit code.

No command imports another command, so shared code lives in modules such as `servers.py`, and in
packages such as `cluster` and `terminal`. Read `cli.py` first, and then `table.py`.
"""

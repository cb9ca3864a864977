"""Reads the operator's configuration from environment variables and flags, and validates it.

A wrong value should stop the operator at its start, with one error that lists all mistakes.
`Config` holds the validated value of every variable. `Settings` is the part that the reconcilers
need, together with the cluster's id, which may have to be read from the API server first.

For example, take `LLDAP_RECYCLE_BIN_SECONDS=7d`. `config.py` declares the variable as a field of
`Config`, with its parser, default and help text. `values.py` parses "7d" into 604800 seconds.
`contradictions.py` checks the value against related variables. `settings.py` copies it to
`Settings.recycle_bin_seconds`.

Read `config.py` first.
"""

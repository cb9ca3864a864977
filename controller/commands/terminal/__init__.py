"""Helpers for the output of commands.

Most commands print results with `say`, and errors and advice with `complain`. Both are in
`output.py`, which is the file to read first. `text.py` formats names and tables, and escapes
control characters so that a name from lldap cannot manipulate the terminal. `colour.py` adds
colour, and `progress.py` shows a progress line while a command is slow.
"""

"""Defines the flags and arguments of the commands, separately from the code that runs them.

Shell completion loads this package each time the user presses Tab, so its modules must not import
anything slow. Each `add_*` function adds arguments to an argparse parser, and
`controller/commands/table.py` says which command uses which function. `values.py` parses the values
of flags.
"""

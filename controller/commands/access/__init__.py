"""The command `access`, which lists who is in which group, and why."""

"""The rules for an account's password and lock-out. Nothing here does I/O."""

"""Checks of objects and of lldap that several commands make."""

"""Holds what users and groups share. LDAP calls both an entry."""

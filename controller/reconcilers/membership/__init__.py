"""Reconciles LldapMembership objects, and writes every membership to lldap."""

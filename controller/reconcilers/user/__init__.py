"""Reconciles LldapUser objects: the account, its password and its groups."""

"""Reconciles LldapGroup objects, those of lldap's built-in groups among them."""

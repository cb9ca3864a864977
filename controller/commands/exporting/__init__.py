"""Reads from a live lldap what is to become manifests."""

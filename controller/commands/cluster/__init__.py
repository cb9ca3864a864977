"""Connections to the servers, and the permissions and installer of the operator."""

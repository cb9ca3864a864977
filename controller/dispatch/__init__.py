"""The configuration of the harness for lldap: instances, errors and circuit breaker."""

"""Says which object owns a user or group of lldap, and what the operator notes there."""

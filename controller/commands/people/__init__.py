"""The commands for one account. They work through its LldapUser, and never talk to lldap."""

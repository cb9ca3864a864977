"""The commands for accounts. They work through LldapUsers, and change nothing in lldap."""

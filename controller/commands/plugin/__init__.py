"""Gives a command the settings and the lldap of an operator in the cluster, from a kubeconfig."""

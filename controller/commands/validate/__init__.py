"""`lldap-operator validate`: the mistakes in manifests, found without a cluster or an lldap."""

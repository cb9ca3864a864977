"""`lldap-operator plan`: what applying manifests would do.

The operator itself runs on copies of the cluster and of lldap in memory, until it has nothing left
to do. The plan is how the copies differ then. No rule of the reconcilers is repeated here.
"""

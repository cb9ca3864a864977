"""The cluster test (`make cluster-test`), which runs the operator as Pods on a real cluster.

The test covers the behaviour that needs running Pods: the image, installation, upgrades from
earlier releases, failover and uninstallation. It does not use pytest. It is a list of steps that
run in order on the same cluster. A step is a method that raises an exception if a check fails, and
otherwise returns a short summary for the table of results.

For example, the step `Walk.upgrade_first` records the accounts in lldap, applies today's
install.yaml over the first release, and checks that the recorded accounts are unchanged.

The steps work with a `Place` (the cluster), an `Installation` (an operator in one namespace) and a
`Population` (the test's users and groups). Read `main` in `__main__.py` first, which lists the
steps.
"""

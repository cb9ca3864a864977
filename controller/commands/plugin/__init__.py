"""Lets a command work with only a kubeconfig, by taking its settings from the operator.

A command on an administrator's machine needs lldap's URL and the admin password, and lldap is often
reachable only inside the cluster. This package reads the settings from the operator's Deployment,
and reaches lldap through `kubectl port-forward`. The operator's Pods need not be running, unless
lldap runs in the same Pod.

For example, `kubectl lldap doctor` without LLDAP_URL takes these steps:

1. `discovery.py` finds the operator's Deployment.
2. `container.py` resolves the container's flags, variables and mounted files as the kubelet would.
   It fetches ConfigMaps and Secrets through `reader.py`, which reports missing RBAC permissions.
3. `settings.py` turns the values into environment variables for the command.
4. If the URL is `http://lldap.lldap.svc:17170`, `portforward.py` forwards a local port to that
   Service.

`Servers.use_operator` in `controller/commands/servers.py` runs these steps. Read that method first.

`plan` and `doctor` also use `mismatches.py`, which finds out whether the operator's Pods run with
these settings. `rollout.py` reads the status of the Pods for that, and `ownsettings.py` checks the
ConfigMap in which the user keeps their own settings. `variablenames.py` recognises misspelt names.
"""

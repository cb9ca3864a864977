"""Runs an operator process with the permissions of an installed service account."""

from tests.support.envtest import START_SECONDS, wait_until
from tests.support.live import LONG_LEASE, Replica, new_lldap, running

HOME, SECOND = "lldap-operator", "lldap-operator-team"


def serve(stack, cluster, account, folder, **environ):
    """Start an operator and a new lldap, and return both. They stop when `stack` closes.

    Variables in `environ` override the defaults that this function sets.
    """
    lldap = new_lldap()
    url = stack.enter_context(lldap.door())
    whole = {"KUBECONFIG": str(cluster.write_kubeconfig(account)), "LLDAP_URL": url, **environ}
    namespace = whole.setdefault("POD_NAMESPACE", HOME)
    cluster.released_lease(namespace, f"lldap-operator-{whole.get('LLDAP_INSTANCE', 'default')}")
    replica = Replica("operator", folder, LONG_LEASE | whole)
    stack.enter_context(running(replica))
    # Wait for the process to start, so that its start does not count towards a test's time limits.
    wait_until(lambda: replica.probe("/healthz") or not replica.running, "a start", START_SECONDS)
    return replica, lldap


def groups_of(user, lldap):
    groups = lldap.directory()["groups"].values()
    return [group["display_name"] for group in groups if user in group["links"]]

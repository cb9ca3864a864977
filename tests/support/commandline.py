"""Command lines, and the servers of a bed as a command gets them."""

from contextlib import closing, contextmanager

from controller.commands.parser import new_parser
from controller.commands.servers import Servers
from controller.configuration.config import mistaken
from controller.kubernetes.cluster import connect
from controller.kubernetes.context import Context
from informers import RestClient
from sandbox.lldap.transport import InProcessTransport
from tests.support.bed import ADMIN_PASSWORD


def parse(*words):
    return new_parser(only=words[:1]).parse_args([*map(str, words)])


def settings_of(bed):
    """The variables that give a command the settings of the bed's operator."""
    rules = bed.operator.rules
    return {
        "LLDAP_URL": "http://lldap",
        "LLDAP_ADMIN_PASSWORD": ADMIN_PASSWORD,
        "LLDAP_CLUSTER_ID": rules.cluster,
        "LLDAP_VIRTUAL_GROUP_NAMESPACE": rules.virtual_group_namespace,
    }


class BedServers(Servers):
    """Without `cluster` there is no kubeconfig."""

    context = Context("home", None)

    def __init__(self, bed, arguments=None, environ=None, *, cluster=True):
        environ = settings_of(bed) if environ is None else environ
        super().__init__(vars(arguments) if arguments else {}, environ, bed.clock)
        self._bed, self._has_cluster = bed, cluster

    @property
    def rest(self):
        if not self._has_cluster:
            raise mistaken("KUBECONFIG", "names no file")
        return self._bed.admin

    def _connect_lldap(self):
        return InProcessTransport(self._bed.lldap, caller="command")


@contextmanager
def api_server(kubeconfig, call_seconds, clock):
    with closing(connect(kubeconfig, user_agent="tests")) as transport:
        yield RestClient(
            transport, call_seconds=call_seconds, now=clock.now, monotonic=clock.monotonic
        )

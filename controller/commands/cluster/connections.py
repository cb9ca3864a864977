"""Builds the lldap transport and credentials for commands, and lists objects and lldap entries."""

import enum
import os
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass

from controller.api import KINDS, Kind
from controller.configuration.config import Config, mistaken
from controller.harness import Resource
from controller.kubernetes.client import GROUP_PATH
from controller.process.clock import Clock
from controller.telemetry.redaction import REDACTOR
from controller.version import VERSION
from informers import ListPage, ListWatch, RestClient, StatusError, StatusKind
from lldap import Client, Credentials, Directory, HttpTransport, NotAdmin, opaque
from lldap.connection import Reach, directly
from lldap.names import LLDAP_ADMIN, user_key
from lldap.opaque import Argon2, ClientV07, ClientV40, ristretto255
from lldap.passwords import OwnCredentials

USER_AGENT = f"lldap-operator/{VERSION}"


class Installer(enum.Enum):
    """How the operator was installed. The value names the file that has its settings."""

    HELM = "values.yaml"
    KUSTOMIZE = "kustomization.yaml"
    MANIFEST = "the operator's manifest"


@dataclass(frozen=True, slots=True, kw_only=True)
class OperatorDeployment:
    """The operator's Deployment, which a command has found in the cluster to read its settings."""

    namespace: str
    name: str
    service_account: str
    image: str
    replicas: int
    ready_replicas: int
    secrets: tuple[str, ...] = ()
    """The names of the Secrets that the operator's Pods have as `secret` volumes."""
    installer: Installer = Installer.MANIFEST
    own_settings: str = ""
    """The name of the user's own ConfigMap, or empty if the installer's file has the settings."""

    @property
    def settings_file(self) -> str:
        """The file in which the user changes a setting, as a message names it."""
        return f"{self.own_settings}.yaml" if self.own_settings else self.installer.value

    @property
    def settings_installer(self) -> Installer:
        """The tool that applies `settings_file`. The user's own ConfigMap is a raw manifest."""
        return Installer.MANIFEST if self.own_settings else self.installer

    def __str__(self) -> str:
        return f"Deployment {self.namespace}/{self.name}"


def lldap_transport(
    config: Config, clock: Clock, pool_size: int = 20, reach: Reach = directly
) -> HttpTransport:
    """Build the HTTP transport to the configured lldap URL. Raises ConfigError."""
    try:
        return HttpTransport(
            config.lldap_url,
            clock=clock,
            ca_file=config.lldap_ca_file,
            pool_size=pool_size,
            reach=reach,
        )
    except ValueError as error:
        raise mistaken("LLDAP_URL", f"cannot be used: {error}") from None


class AdminCredentials(OwnCredentials):
    """The credentials of the operator's lldap account. The password is read again at each login."""

    def __init__(self, read_passwords: Callable[[], Sequence[str]], username: str) -> None:
        super().__init__(lambda: Credentials(username, read_passwords()[self._reading]))
        self._read_passwords = read_passwords
        self._reading = 0

    def switch_reading(self) -> bool:
        """Switch to the other variant of the password, and return whether there is another.

        A configured password has two variants if it has, for example, a trailing newline: one
        without the newline and one with it. The session calls this method after a refused login.
        """
        self._reading = -1 if self._reading == 0 else 0
        return len(self._read_passwords()) > 1


def own_credentials(config: Config) -> AdminCredentials:
    """Return the credentials of the operator's own account."""

    def read() -> tuple[str, ...]:
        readings = config.admin_passwords()
        for number, password in enumerate(readings):
            REDACTOR.register(f"admin password {number}", password)
        return readings

    return AdminCredentials(read, config.lldap_admin_username)


def opaque_clients(permits: int = 1) -> list[opaque.Client]:
    """Return a client for each supported version of OPAQUE, lldap's password protocol.

    `permits` limits how many Argon2 hashes are computed at once. Raises ConfigError.
    """
    try:
        ristretto255.load()
    except OSError as error:
        why = (
            "leads to no folder where a library can be unpacked and loaded "
            f"({error.strerror or type(error).__name__}). Mount an emptyDir at /tmp"
        )
        raise mistaken("TMPDIR", why) from None
    return [ClientV07(random=os.urandom, stretch=Argon2(permits)), ClientV40()]


PAGE = 500


def listed(
    rest: RestClient, namespace: str | None, kinds: Iterable[Kind] = KINDS
) -> Iterator[tuple[Kind, Resource]]:
    """Yield the objects of these kinds in `namespace`, or in all namespaces for None.

    A kind whose CRD is not installed is skipped. Raises ApiFailure.
    """
    scope = "" if namespace is None else f"/namespaces/{namespace}"
    for kind in kinds:
        source = ListWatch(rest, f"{GROUP_PATH}{scope}/{kind.plural}")
        try:
            for page in pages(source):
                yield from ((kind, Resource(item)) for item in page.items)
        except StatusError as error:
            if error.kind is not StatusKind.UNKNOWN_RESOURCE:
                raise


def pages(source: ListWatch) -> Iterator[ListPage]:
    """Yield each page of a Kubernetes list request, following the continue tokens."""
    page = source.list("", PAGE, "")
    yield page
    while page.continue_token:
        page = source.list("", PAGE, page.continue_token)
        yield page


def whole_directory(client: Client, own_user: str) -> Directory:
    """Read all accounts and groups from lldap.

    Raises NotAdmin if `own_user` is not in lldap_admin, because the result might be incomplete.
    """
    directory = client.read_directory()
    if user_key(own_user) in admins_of(directory):
        return directory
    raise NotAdmin(f"{own_user} is not in {LLDAP_ADMIN}, so lldap may not show it everything")


def admins_of(directory: Directory) -> frozenset[str]:
    """Return the members of lldap_admin."""
    return next((e.members for e in directory.groups if e.display_name == LLDAP_ADMIN), frozenset())

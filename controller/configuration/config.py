"""What the operator can be told: every variable once, as data, and the frozen object made of them.

Each is given by environment variable or by the flag of the same name (`LLDAP_URL`, `--lldap-url`);
the flag wins; an empty text counts as not given. Mistakes are reported all at once.
"""

import argparse
import socket
from collections.abc import Callable, Collection, Mapping
from dataclasses import dataclass, field, fields
from pathlib import Path
from typing import Any, Final

from controller.api import DEFAULT_INSTANCE
from controller.configuration import values
from controller.configuration.contradictions import Found, Mistake, contradictions, misspellings
from controller.configuration.values import Address, Adoption, LogFormat, LogLevel


@dataclass(frozen=True, slots=True)
class Variable:
    """How a text becomes a value, which text stands for none, and what the value means.

    `default` may name fields declared earlier in braces; without it the value is None. `shown` is
    what the docs say instead of `default`. A variable that is added to a released operator has
    `refuses_near_names` off: such a name may be in people's environments already. A variable
    that `selects` what a command works on refuses an empty flag, as an unset shell variable gives.
    """

    parse: Callable[[str], object]
    meaning: str
    default: str | None = None
    shown: str = ""
    required: bool = False
    secret: bool = False
    refuses_near_names: bool = True
    selects: bool = False

    @property
    def shown_default(self) -> str:
        """What the docs say that holds when nothing is set."""
        return "required" if self.required else self.shown or self.default or "none"

    def value(self, text: str, found: Found) -> object:
        """What `text` stands for; "" is the default. Raises ValueError for a mistake.

        Raises KeyError if the default depends on a field that is a mistake itself.
        """
        if text:
            return self.parse(text)
        if self.required:
            raise ValueError(f"is not set. It means: {self.meaning}")
        return None if self.default is None else self.parse(self.default.format_map(found))


def setting(parse: Callable[[str], object], meaning: str, **more: Any) -> Any:  # noqa: ANN401 -- as dataclasses.field
    """A field of Config: see Variable."""
    variable = Variable(parse, meaning, **more)
    return field(metadata={"variable": variable}, repr=not variable.secret)


@dataclass(frozen=True, slots=True, kw_only=True)
class Config:
    """The configuration of one operator, valid as a whole. No secret is in its repr."""

    lldap_url: str = setting(
        values.url, "Base URL of lldap; a path below the host is allowed.", required=True
    )
    lldap_admin_username: str = setting(
        values.text_value,
        "The operator's account in lldap, a member of `lldap_admin`.",
        default="admin",
    )
    lldap_admin_password: str | None = setting(
        values.password,
        "The password of that account. There is no flag, because everybody on the host can read "
        "a command line.",
        shown="required, unless LLDAP_ADMIN_PASSWORD_FILE is set",
        secret=True,
    )
    lldap_admin_password_file: Path | None = setting(
        values.file_with(values.read_password),
        "A file with that password. It is read again at each login. A trailing newline is not "
        "part of the password.",
        shown="required, unless LLDAP_ADMIN_PASSWORD is set",
    )
    lldap_ca_file: Path | None = setting(
        values.file_with(values.read_certificates),
        "CA certificates for lldap, in PEM.",
        shown="the system's",
    )
    lldap_instance: str = setting(
        values.instance,
        "The instance that this operator serves: the objects with that value in the instance "
        f"label. Objects without the label belong to `{DEFAULT_INSTANCE}`.",
        default=DEFAULT_INSTANCE,
        selects=True,
    )
    watch_namespaces: tuple[str, ...] = setting(
        values.namespaces,
        "Namespaces to watch, separated by commas. `all` or `*` is every namespace; write `all,` "
        "for one that is called all.",
        default="",
        shown="all",
        selects=True,
    )
    pod_namespace: str = setting(
        values.namespace,
        "The operator's own namespace.",
        shown="that of the service account, else `default`",
    )
    pod_name: str = setting(
        values.text_value,
        "The operator's name in events and in the Lease.",
        shown="the host's name",
    )
    lldap_virtual_group_namespace: str = setting(
        values.namespace,
        "The namespace in which the operator creates the LldapGroups of lldap's built-in groups.",
        default="{pod_namespace}",
        shown="POD_NAMESPACE",
    )
    lldap_cluster_id: str | None = setting(
        values.cluster,
        "The name of this cluster in lldap's owner attributes. Required if the operator "
        "may not read the namespace kube-system.",
        shown="the uid of kube-system",
    )
    lldap_dead_clusters: tuple[str, ...] = setting(
        values.several(values.cluster),
        "Ids of clusters that no longer exist, separated by commas. Objects in this cluster may "
        "adopt their accounts.",
        default="",
        shown="none",
    )
    lldap_adoption: Adoption = setting(
        values.choice(Adoption),
        "Whether objects may adopt existing accounts and groups that have no owner: `Always`, "
        "`IfUnprivileged`, `Never`.",
        default=Adoption.IF_UNPRIVILEGED.value,
    )
    lldap_allow_unmanaged_references: bool = setting(
        values.boolean,
        "Whether a membership may name users and groups that no object manages.",
        default="false",
    )
    lldap_require_attribute_schema: bool = setting(
        values.boolean, "Whether a custom attribute needs an LldapAttributeSchema.", default="true"
    )
    lldap_ldap_url: str | None = setting(
        values.ldap_url,
        "The LDAP URL at which applications reach lldap. The operator writes it into generated "
        "Secrets.",
        refuses_near_names=False,
    )
    lldap_base_dn: str | None = setting(
        values.base_dn,
        "lldap's base DN, such as `dc=example,dc=com`. The operator writes it into generated "
        "Secrets.",
        refuses_near_names=False,
    )
    lldap_user_object_classes: tuple[str, ...] = setting(
        values.several(values.object_class),
        "LDAP object classes that all users of lldap get, separated by commas. A class that you "
        "remove from the list stays in lldap.",
        default="",
        shown="lldap's own",
        refuses_near_names=False,
    )
    lldap_group_object_classes: tuple[str, ...] = setting(
        values.several(values.object_class),
        "LDAP object classes that all groups of lldap get, separated by commas. Linux and NAS "
        "systems look for `posixGroup`.",
        default="",
        shown="lldap's own",
        refuses_near_names=False,
    )
    lldap_password_hash_key_file: Path | None = setting(
        values.file_with(values.read_hash_key),
        "A file with at least 32 random bytes: the key for password hashes and signatures"
        " in the status.",
    )
    lldap_max_deletions_per_minute: int = setting(
        values.whole(0, values.MAX_DELETIONS),
        "How many users, groups and attributes each namespace may delete per minute. Further "
        "deletions wait. 0 is no limit.",
        default="60",
    )
    lldap_deletion_delay_seconds: float = setting(
        values.seconds,
        "How long an account or group stays unchanged after its object was deleted, so that "
        "another object can take it over.",
        default="0",
        refuses_near_names=False,
    )
    lldap_recycle_bin_seconds: float = setting(
        values.seconds,
        "How long a deleted account or group stays in the recycle bin, such as `7d`. After the "
        "deletion delay an account there is disabled, and a group loses its name and members. "
        "Applying its object again restores it. 0 is no recycle bin.",
        default="0",
        refuses_near_names=False,
    )
    lldap_mass_deletion_threshold: int = setting(
        values.whole(0, values.MAX_DELETIONS),
        "If so many LldapUsers, or so many LldapGroups, are deleted within one deletion delay, "
        "the delay lasts until you confirm. So it does for the last admin. 0 is never.",
        default="0",
        refuses_near_names=False,
    )
    lldap_recreate_deleted_accounts: bool = setting(
        values.boolean,
        "Whether a person's account is created again after somebody deleted it in lldap. An "
        "account with `Generate` or `Manage` always is, and so are all in a new lldap. If false, "
        "a new object does not enable a disabled account either.",
        default="true",
        refuses_near_names=False,
    )
    lldap_poll_seconds: float = setting(
        values.seconds,
        "The shortest time between two polls, which read lldap to notice changes made there. The "
        "operator polls less often if polling would take more than 1 % of the time. 0 is never.",
        default="15",
        refuses_near_names=False,
    )
    resync_seconds: float = setting(
        values.seconds,
        "How often everything is compared with lldap, in seconds. 0 is never, and also switches "
        "polling off.",
        default="600",
    )
    workers: int = setting(
        values.whole(1, values.MAX_WORKERS), "The total number of worker threads.", default="16"
    )
    leader_elect: bool = setting(
        values.boolean,
        "Whether a replica works only while it holds the Lease.",
        shown="true in a cluster, else false",
    )
    lease_name: str = setting(
        values.object_name,
        "Name of the Lease.",
        default="lldap-operator-{lldap_instance}",
        shown="lldap-operator-INSTANCE",
    )
    lease_namespace: str = setting(
        values.namespace,
        "Namespace of the Lease.",
        default="{pod_namespace}",
        shown="POD_NAMESPACE",
    )
    lease_seconds: int = setting(
        values.lease_seconds,
        "How long the Lease lasts without renewal, in whole seconds.",
        default="15",
    )
    renew_seconds: float = setting(
        values.positive_seconds,
        "A leader that cannot renew the Lease for this long exits. Must be below LEASE_SECONDS.",
        default="10",
    )
    retry_seconds: float = setting(
        values.positive_seconds,
        "Pause between two attempts to get or renew the Lease. 1.2 times this must be below "
        "RENEW_SECONDS.",
        default="2",
    )
    call_seconds: float = setting(
        values.positive_seconds,
        "Timeout of one call to lldap or the API server; at most LEASE_SECONDS - RETRY_SECONDS - "
        "LEASE_SECONDS/15.",
        default="8",
    )
    metrics_address: Address | None = setting(
        values.address, "The listen address of `/metrics`. 0 switches it off.", default=":8080"
    )
    metrics_tls_cert_file: Path | None = setting(
        values.file_with(values.read_certificates),
        "A certificate chain in PEM, to serve `/metrics` over TLS. It is read again when the "
        "file changes.",
        shown="plain HTTP",
    )
    metrics_tls_key_file: Path | None = setting(
        values.file_with(values.read_file), "The private key of that certificate, in PEM."
    )
    metrics_auth: bool = setting(
        values.boolean,
        "Whether `/metrics` requires a bearer token with the RBAC permission to `get` that path. "
        "Needs TLS.",
        default="false",
    )
    health_address: Address | None = setting(
        values.address,
        "The listen address of `/healthz` and `/readyz`. 0 switches them off.",
        default=":8081",
    )
    log_level: LogLevel = setting(
        values.choice(LogLevel, warn=LogLevel.WARNING),
        "`debug`, `info`, `warning` or `error`.",
        default="info",
    )
    log_format: LogFormat = setting(
        values.choice(LogFormat), "`text` or `json`.", shown="text on a terminal, else json"
    )
    kubeconfig: str | None = setting(
        values.text_value,
        "The kubeconfig with which to reach the API server from outside the cluster.",
        shown="in the cluster its service account, else the user's file",
    )

    def admin_password(self) -> str:
        """The likeliest of `admin_passwords`."""
        return self.admin_passwords()[0]

    def admin_passwords(self) -> tuple[str, ...]:
        """What to try at one login: the file is read anew, so a rotated Secret needs no restart.

        Raises CredentialsError if the file cannot be read, or is empty.
        """
        if self.lldap_admin_password_file is None:
            return values.password_readings(self.lldap_admin_password or "")
        try:
            return values.password_readings(values.read_password(self.lldap_admin_password_file))
        except ValueError as error:
            raise CredentialsError(f"LLDAP_ADMIN_PASSWORD_FILE: {error}") from None


VARIABLES: Final[Mapping[str, Variable]] = {
    each.name: each.metadata["variable"] for each in fields(Config)
}
"""All variables by field, in the order in which people need them."""


class CredentialsError(Exception):
    """The password cannot be had now. Names the variable, never quotes the file's content."""


_ON_COMMAND_LINE: Final = (
    "is a flag here, and everybody on the host can read a command line. Write it into a file and "
    "the file's path into {}_FILE."
)


class ConfigError(Exception):
    """The configuration cannot be used. Names every mistake; quotes no secret. Exit code 2."""

    def __init__(self, mistakes: tuple[Mistake, ...]) -> None:
        self.mistakes = mistakes
        lines = "\n".join(f"  {mistake}" for mistake in mistakes)
        super().__init__(f"The configuration has mistakes:\n{lines}")


def mistaken(variable: str, why: str) -> ConfigError:
    """The error of one variable that turned out to be of no use."""
    return ConfigError((Mistake(variable, why),))


def flag_of(name: str) -> str:
    """The flag of a field."""
    return "--" + name.replace("_", "-")


def add_flags(parser: argparse.ArgumentParser, only: Collection[str] = VARIABLES) -> None:
    """Give `parser` a flag for each variable, or for some. Make it with allow_abbrev=False."""
    for name in only:
        variable = VARIABLES[name]
        default = variable.shown_default
        meaning = variable.meaning + ("" if "required" in default else f" Default: {default}.")
        # The flag of a secret is taken only to be refused: argparse would quote an unknown one.
        shown = argparse.SUPPRESS if variable.secret else meaning.replace("%", "%%")
        parser.add_argument(flag_of(name), dest=name, type=str, metavar="VALUE", help=shown)


def load(
    environ: Mapping[str, str], flags: Mapping[str, str | None], detected: Mapping[str, str]
) -> Config:
    """The configuration, from the environment and, by field, from flags and what was detected.

    Raises ConfigError with every mistake in it. Reads the files that are named.
    """
    found, mistakes = _parse(environ, flags, detected)
    mistakes += contradictions(found)
    mistakes += [each for meant, each in _misspelt(environ) if meant.refuses_near_names]
    if mistakes:
        raise ConfigError(tuple(mistakes))
    return Config(**found)


def ignored_variables(environ: Mapping[str, str]) -> list[Mistake]:
    """Names that are nearly one of ours and do not stop the start."""
    return [each for meant, each in _misspelt(environ) if not meant.refuses_near_names]


def _misspelt(environ: Mapping[str, str]) -> list[tuple[Variable, Mistake]]:
    found = misspellings(environ, [name.upper() for name in VARIABLES])
    return [(VARIABLES[meant.lower()], mistake) for meant, mistake in found]


def load_some(
    only: Collection[str],
    environ: Mapping[str, str],
    flags: Mapping[str, str | None],
    detected: Mapping[str, str],
) -> Mapping[str, Any]:
    """The values of some variables by field, for a command that needs no others.

    Raises ConfigError with every mistake in them.
    """
    found, mistakes = _parse(environ, flags, detected)
    in_them = tuple(mistake for mistake in mistakes if mistake.variable.lower() in only)
    if in_them:
        raise ConfigError(in_them)
    return found


def _parse(
    environ: Mapping[str, str], flags: Mapping[str, str | None], detected: Mapping[str, str]
) -> tuple[dict[str, Any], list[Mistake]]:
    """The values by field, and the mistakes; a field with a mistake has no value."""
    found: dict[str, Any] = {}
    mistakes = []
    for name, variable in VARIABLES.items():
        flag = flags.get(name)
        text = flag or environ.get(name.upper(), "")
        if variable.selects and flag == "":
            why = f"{flag_of(name)} is empty. Give it a value, or leave the flag out."
            mistakes.append(Mistake(name.upper(), why))
            continue
        if variable.secret and flag is not None:
            mistakes.append(Mistake(name.upper(), _ON_COMMAND_LINE.format(name.upper())))
            continue
        if not variable.secret and not name.endswith("_file"):
            text = values.unwrapped(text)
        try:
            found[name] = variable.value(text or detected.get(name, ""), found)
        except ValueError as error:
            mistakes.append(Mistake(name.upper(), str(error)))
        except KeyError:  # its default depends on a value that is a mistake: one report is enough
            continue
    return found, mistakes


_NAMESPACE_FILE: Final = Path("/var/run/secrets/kubernetes.io/serviceaccount/namespace")


def detect(
    environ: Mapping[str, str], *, terminal: bool, namespace_file: Path = _NAMESPACE_FILE
) -> dict[str, str]:
    """What the machine says where nobody else does, as texts by field.

    `terminal`: whether the log goes to one.
    """
    return {
        "pod_namespace": _content(namespace_file) or "default",
        "pod_name": socket.gethostname(),
        "leader_elect": "true" if "KUBERNETES_SERVICE_HOST" in environ else "false",
        "log_format": "text" if terminal else "json",
    }


def require_own_namespace(environ: Mapping[str, str], flags: Mapping[str, str | None]) -> None:
    """Raise ConfigError unless the namespace of the built-in groups is known.

    In the operator's Pod it is. Elsewhere a command does not guess: who may write there may make
    admins.
    """
    name = "LLDAP_VIRTUAL_GROUP_NAMESPACE"
    in_a_pod = "KUBERNETES_SERVICE_HOST" in environ or environ.get("POD_NAMESPACE")
    if not (in_a_pod or environ.get(name) or flags.get(name.lower())):
        why = (
            "is not set. Give --lldap-virtual-group-namespace with the namespace of lldap's "
            "built-in groups: people with the setup for one admin, otherwise by default the "
            "operator's. `kubectl get lldapgroups -A` shows them."
        )
        raise mistaken(name, why)


def _content(path: Path) -> str:
    try:
        return path.read_text().strip()
    except (OSError, ValueError):
        return ""

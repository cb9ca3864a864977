"""Finds out whether the operator's Pods run with the settings that a command has read.

A container reads its variables once, when it starts. If a user edits the ConfigMap and forgets the
restart, or if the new Pods do not start, the old Pods keep their old settings until their container
restarts. `plan` would then predict, for example, that an adoption is blocked, although the running
operator adopts the account.

The operator does not publish its settings, so there are two ways to notice this:

- The plugin reads the settings from the ConfigMap. It compares the time of the ConfigMap's last
  change, which is in `metadata.managedFields`, with the times at which the containers started.
  It therefore also warns after a new label or a change that was taken back. It can miss a setting
  that was removed with another tool than the one that applied the file, such as `kubectl edit`.
- A command in the operator's Pod has the same variables as that Pod's operator. It compares these
  variables with the values that a new Pod would get.
"""

import datetime
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from typing import Final

from controller.commands.cluster.connections import Installer, OperatorDeployment
from controller.commands.cluster.installers import is_generated_name
from controller.commands.plugin.discovery import Found
from controller.commands.plugin.ownsettings import OwnSettings
from controller.commands.plugin.reader import Reader
from controller.commands.plugin.rollout import Obstacle, Rollout, start_of
from controller.commands.plugin.variablenames import intended_setting, is_known, looks_like_setting
from controller.commands.terminal.text import join_names
from controller.configuration.config import VARIABLES, ConfigError, detect, flag_of, load
from informers import Object

# These settings belong to one process, so they are neither validated nor compared.
_OF_ONE_PROCESS: Final = frozenset({"pod_name", "pod_namespace", "kubeconfig"})


@dataclass(frozen=True, slots=True)
class Mismatch:
    """One reason why the operator's Pods may not do what its manifest says, with the remedy."""

    subject: str
    found: str
    fix: str
    is_fault: bool = False
    """Whether the installation is broken, as opposed to waiting for a restart or a rollout."""


class RunningOperator:
    """Compares the operator's Deployment with its Pods. Methods raise DiscoveryError.

    `own_environ` is the command's environment if the command runs in one of these Pods.
    """

    def __init__(
        self,
        found: Found,
        reader: Reader,
        own_environ: Mapping[str, str] | None = None,
        *,
        now: datetime.datetime,
    ) -> None:
        self.deployment = found.deployment
        self.rollout = Rollout(found.manifest, found.container, reader, now)
        self.own_settings = OwnSettings(found.deployment.name, found.container)
        self._container = found.container
        self._own_environ = own_environ

    def mismatches(self) -> list[Mismatch]:
        """Return the reasons why the Pods may run with other settings than the command has read."""
        refused = self._refused_settings()
        found = [*refused.values(), *self._ignored_settings(but=refused), *self._unseen_flags()]
        found += self._settings_without_effect()
        if self.rollout.has_old_pods:
            found.append(self._unfinished_rollout(is_refused=bool(refused)))
        if self.own_settings.is_missing():
            # A restart alone would take the settings from the Pods that still have them.
            return [self._missing_settings(), *found]
        is_settled = not (refused or self.rollout.has_old_pods)
        if is_settled and (outdated := self._describe_outdated_pods()):
            found.append(Mismatch("settings", outdated, _restart(self.deployment)))
        return found

    # --- the user's own ConfigMap --------------------------------------------------------------

    def _missing_settings(self) -> Mismatch:
        operator = self.deployment
        return Mismatch(
            "settings",
            f"ConfigMap {operator.namespace}/{self.own_settings.name} does not exist, so each Pod "
            f"of {operator} that starts logs in to lldap as admin, and has none of your settings",
            f"apply your {operator.settings_file}, which docs/run/install.md shows, and "
            f"{_restart(operator)}",
        )

    def _settings_without_effect(self) -> Iterator[Mismatch]:
        """Yield a mismatch if the operator does not get a value of the user's own ConfigMap."""
        operator = self.deployment
        own = self.own_settings
        if not (names := own.without_effect()):
            return
        if own.is_read:
            cause = "overrides them"
            fix = "remove these settings from the Deployment's `env`, `args` and later `envFrom`"
        else:
            cause = "does not read that ConfigMap"
            fix = f"copy these settings into {operator.settings_file}, then delete the ConfigMap"
        found = (
            f"the values of {join_names(names)} in ConfigMap {operator.namespace}/{own.name} have "
            f"no effect, because {operator} {cause}"
        )
        yield Mismatch("settings", found, fix)

    # --- settings that the operator refuses or ignores -----------------------------------------

    def _refused_settings(self) -> dict[str, Mismatch]:
        """Return the mistakes for which a new Pod would refuse to start, by variable."""
        environ = dict.fromkeys(self._container.variable_names(), "")
        for name in VARIABLES.keys() - _OF_ONE_PROCESS:
            # Skip what only a new Pod knows: the files in its volumes, and values such as its IP.
            is_checked = not (name.endswith("_file") or self._container.is_set_by_pod(name))
            environ[name.upper()] = self._container.setting(name) if is_checked else ""
        # Without the files, these two values avoid mistakes about the password and the certificate.
        environ["LLDAP_ADMIN_PASSWORD"] = "not checked here"  # noqa: S105 - a placeholder
        environ["METRICS_AUTH"] = ""
        try:
            load(environ, {}, detect({}, terminal=False))
        except ConfigError as error:
            return {
                each.variable: Mismatch(
                    each.variable,
                    f"{each.message.rstrip('.')}. Until then, no new Pod of {self.deployment} "
                    "starts, and the running Pods work only until their next restart",
                    _correct(self.deployment),
                    is_fault=True,
                )
                for each in error.mistakes
            }
        return {}

    def _ignored_settings(self, but: Mapping[str, Mismatch]) -> Iterator[Mismatch]:
        """Yield a mismatch for each unknown variable that is meant as a setting of the operator.

        Every key of the user's own ConfigMap is meant as one. Any other variable counts only if it
        looks like a setting, because a platform may give the same variables to all its containers.
        """
        names = {*filter(looks_like_setting, self._container.variable_names())}
        for name in sorted((names | self.own_settings.names()) - but.keys()):
            if not (is_known(name) or self._container.refers_to(name)):
                meant = intended_setting(name)
                advice = f"Write {meant}, or leave it out" if meant else "Leave it out"
                found = f"is not a known variable, so the operator ignores it. {advice}"
                yield Mismatch(name, found, _correct(self.deployment))

    def _unseen_flags(self) -> Iterator[Mismatch]:
        """Yield a mismatch if the operator has flags, which a command in its Pod does not get."""
        if self._own_environ is None:
            return
        flags = [
            flag_of(name)
            for name in VARIABLES
            if name.startswith(("lldap_", "watch_")) and self._container.flag(name)
        ]
        if flags:
            yield Mismatch(
                "settings",
                f"{self.deployment} gives the operator {join_names(flags)}, but a command in its "
                "Pod reads only the variables",
                "set variables instead of these flags, or use the kubectl plugin",
            )

    # --- Pods that still have old settings -----------------------------------------------------

    def _unfinished_rollout(self, *, is_refused: bool) -> Mismatch:
        operator = self.deployment
        effect = "The old Pods keep their old settings only until their next restart"
        if self.rollout.is_paused:
            target = f"deployment/{operator.name}"
            fix = f"run `kubectl -n {operator.namespace} rollout resume {target}`"
            return Mismatch("rollout", f"{operator} is paused. {effect}", fix)
        # A refused setting explains the rollout even if the user may not list the Pods.
        obstacle = self.rollout.obstacle()
        if is_refused and not (obstacle and obstacle.is_failure):
            obstacle = Obstacle("its new Pods refuse their settings")
        if obstacle:
            state = "is stuck" if obstacle.is_failure else "has not replaced all its Pods yet"
            found = f"{operator} {state}: {obstacle.cause}. {effect}"
            fix = _correct(operator) if is_refused else how_to_remove(obstacle, operator)
            return Mismatch("rollout", found, fix, is_fault=obstacle.is_failure)
        return Mismatch(
            "rollout",
            f"{operator} has not replaced all its Pods yet. {effect}",
            f"wait, or see `kubectl -n {operator.namespace} get pods`",
        )

    def _describe_outdated_pods(self) -> str:
        """Say why a Pod may have older settings than a new Pod would get, or return ""."""
        started = self.rollout.oldest_start()
        if self._own_environ is not None:
            name = self._own_environ["POD_NAME"]
            # A Pod that is terminating is not among these Pods, and needs no further restart.
            own = next((e for e in self.rollout.pods or () if e["metadata"]["name"] == name), None)
            if own and (variables := self._outdated_variables(self._own_environ)):
                return (
                    f"Pod {name} started before the last change of {join_names(variables)}, so the "
                    "operator and this command still use the old settings"
                )
            if own and start_of(own) == started:
                # The oldest Pod has the current values, so no change has concerned a setting.
                return ""
        changed = [
            f"{source['kind']} {self.deployment.namespace}/{source['metadata']['name']}"
            for source in self._container.variable_sources()
            if started and any(time > started for time in _times_of_changes(source))
        ]
        if not changed:
            return ""
        return (
            f"{join_names(changed)} changed after a Pod of {self.deployment} had started, so the "
            "operator may run with older settings than this command has read"
        )

    def _outdated_variables(self, environ: Mapping[str, str]) -> list[str]:
        return [
            name.upper()
            for name in VARIABLES
            if name not in _OF_ONE_PROCESS
            and not self._container.is_set_by_pod(name)
            and self._container.variable(name) != environ.get(name.upper(), "")
        ]


def _times_of_changes(source: Object) -> Iterator[datetime.datetime]:
    """Yield when each field manager that owns data of a ConfigMap or Secret last changed it.

    The API server keeps a manager's time if an apply changes nothing, but updates it for a new
    label too. Kustomize gives a ConfigMap with new data a new name, so with Kustomize only a
    manager without labels and annotations counts, such as `kubectl edit`.
    """
    is_generated = is_generated_name(source["metadata"]["name"])
    for entry in source["metadata"].get("managedFields") or ():
        fields = entry.get("fieldsV1") or {}
        has_data = any(key in fields for key in ("f:data", "f:stringData"))
        if has_data and entry.get("time") and not (is_generated and "f:metadata" in fields):
            yield datetime.datetime.fromisoformat(entry["time"])


def how_to_remove(obstacle: Obstacle, operator: OperatorDeployment) -> str:
    """Return advice for a Pod that does not become ready."""
    if obstacle.crashed_pod:
        return f"`kubectl -n {operator.namespace} logs {obstacle.crashed_pod}` says why"
    if obstacle.waiting_pod:
        describe = f"`kubectl -n {operator.namespace} describe pod {obstacle.waiting_pod}`"
        return f"{'see' if obstacle.is_failure else 'wait, or see'} the events in {describe}"
    return f"remove that cause, in the cluster or in {operator.installer.value}"


def _restart(operator: OperatorDeployment) -> str:
    return f"run `kubectl -n {operator.namespace} rollout restart deployment/{operator.name}`"


def _correct(operator: OperatorDeployment) -> str:
    place = f"correct the setting in {operator.settings_file}"
    if operator.settings_installer is Installer.HELM:
        return f"{place}, and upgrade the Helm release"
    if operator.settings_installer is Installer.KUSTOMIZE:
        return f"{place}, and apply that"
    return f"{place}, apply that, and {_restart(operator)}"

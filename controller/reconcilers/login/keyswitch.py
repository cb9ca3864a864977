"""Switches an account's SSH keys off while it is locked out, and on again afterwards.

An SSH key needs no password, so programs that read keys from lldap would otherwise still let a
leaver in. `lldap.sshkeys` defines the mark that switches a key off.
"""

from dataclasses import dataclass

from controller.api.reasons import Reason
from controller.harness import ReasonedError, Resource
from controller.login.keys import describe_key_switch, keys_to_switch
from controller.reconcilers.common.changes import Update
from controller.reconcilers.common.directory import LiveDirectory
from controller.reconcilers.common.failures import Failures
from controller.telemetry.events import EventReason, EventRecorder
from lldap import Rejected, User


class KeysRefusedError(ReasonedError):
    """lldap has refused to write an attribute whose SSH keys were to be switched."""


@dataclass(frozen=True, kw_only=True)
class KeySwitch:
    """Rewrites the attributes that hold SSH keys. The caller must hold the account's lock."""

    directory: LiveDirectory
    events: EventRecorder

    def switch(self, user: User, told: Resource, *, off: bool) -> None:
        """Switch the account's SSH keys off or on, update the mirror, and send an event to `told`.

        No request is sent if the mirror shows no key to switch. Each attribute gets its own
        request, so that an attribute which lldap refuses does not keep the other keys working.
        """
        if not keys_to_switch(self.directory.mirrored(user).attributes, off=off):
            return
        # Read the account first, because the mirror has only digests of other long values.
        live = self.directory.read_user(user.id)
        if live is None or live.uuid != user.uuid:
            return
        failures = Failures()
        switched = []
        for name, values in sorted(keys_to_switch(live.attributes, off=off).items()):
            with failures.deferred():
                self._write(live, name, values, off=off)
                switched.append(name)
        if switched:
            note = f"user {user.id}: {describe_key_switch(switched, off=off)}"
            self.events.normal(told, EventReason.UPDATED, note)
            with failures.deferred():
                self.directory.read_user(user.id)
        failures.raise_first()

    def _write(self, user: User, name: str, values: tuple[str, ...], *, off: bool) -> None:
        try:
            self.directory.update(user, Update(insert={name: values}))
        except Rejected as error:
            raise KeysRefusedError(
                Reason.REFUSED,
                f"lldap refused to {describe_key_switch([name], off=off)} of user {user.id}, "
                "perhaps because that attribute is full. Remove some of its values in lldap's "
                "web UI",
            ) from error

"""Renews the operator's login to lldap, and reports a password that lldap refuses.

A token of lldap stays valid for up to a day. The operator would therefore notice a wrong password
in its Secret only much later, for example after a restart. So it tries a changed password file at
once. If lldap refuses that password, the operator warns and goes on with its token, because a typo
must not stop lock-outs. From lldap 0.6.4 on, a new password in lldap ends that token.

Only the leader runs this code. A standby has no token, and reads the file when it takes over.
"""

import logging
import math
from collections.abc import Callable

from controller.configuration.config import CredentialsError
from controller.dispatch.errors import OLDER_LLDAP, UPGRADE_LLDAP, explain_probe
from controller.dispatch.gate import CHECK_SECONDS
from controller.harness import Resource
from controller.process.clock import Clock
from controller.telemetry.events import EventReason, EventRecorder
from lldap import LldapError, LoginRefused, Session

# The longest back-off, in seconds, after lldap has refused the operator's login. Retries back off
# because a refused login can cost lldap an expensive password hash, and adds lines to its log.
LONGEST_LOGIN_PAUSE = 120.0

_LOG = logging.getLogger("controller.dispatch.ownlogin")


class OwnLogin:
    """Logs the operator in again, with a back-off while lldap refuses its credentials.

    `admin_group` returns the LldapGroup of lldap_admin, which gets the events, or None if that
    object does not exist. Only the gate's thread may call `renew` and `step`.
    """

    def __init__(
        self,
        session: Session,
        *,
        events: EventRecorder,
        admin_group: Callable[[], Resource | None],
        clock: Clock,
    ) -> None:
        self._session = session
        self._events = events
        self._admin_group = admin_group
        self._clock = clock
        self._refused_since: float | None = None
        self._next_login_at = 0.0
        # The earliest time at which `step` repeats a failed attempt, even with new credentials.
        self._next_attempt_at = 0.0
        self._has_warned = False
        self._has_named_older_lldap = False

    def relies_on_earlier_login(self) -> bool:
        """Return whether logins fail while an earlier token still works. Any thread may call it."""
        return self._session.relies_on_old_token()

    def renew(self) -> None:
        """Log in again, or raise the last refusal if the back-off has not ended yet.

        While lldap or a proxy refuses the login with HTTP 401, the pause between attempts doubles,
        up to LONGEST_LOGIN_PAUSE. A change of the operator's credentials ends the pause.
        """
        now = self._clock.monotonic()
        refusal = self._session.refusal()
        if refusal is None or self._refused_since is None:
            self._refused_since = now
        elif now < self._next_login_at:
            raise refusal
        self._next_login_at = now + min(now - self._refused_since, LONGEST_LOGIN_PAUSE)
        self._session.renew()
        self._refused_since = None
        if self._session.last_known_to_end_sessions is False and not self._has_named_older_lldap:
            self._has_named_older_lldap = True
            _LOG.warning("%s: %s", OLDER_LLDAP, UPGRADE_LLDAP)

    def step(self) -> float:
        """Try the credentials if they have changed or were refused, and report the result.

        This is a job of the open gate, which runs it at least every CHECK_SECONDS. A failed login
        raises nothing, because the token may still work. The gate's own check finds out if the
        token has stopped working, or if lldap is down.

        Refused credentials are tried again, because an admin may update the Secret first and lldap
        second.
        """
        is_new = self._session.has_new_credentials()
        if not is_new and not self._session.relies_on_old_token():
            self._report_success(is_new=False)
            return math.inf
        if self._is_waiting(is_new=is_new):
            return math.inf
        try:
            self.renew()
        except (LldapError, CredentialsError) as error:
            self._next_attempt_at = self._clock.monotonic() + CHECK_SECONDS
            is_refusal = isinstance(error, CredentialsError) or self._session.refusal() is not None
            if is_refusal and self._session.relies_on_old_token():
                self._warn(error)
        else:
            self._report_success(is_new=True)
        return math.inf

    def _is_waiting(self, *, is_new: bool) -> bool:
        """Return whether it is too early for another attempt.

        A refusal that `step` has not reported yet does not wait for the back-off.
        """
        now = self._clock.monotonic()
        is_backing_off = self._has_warned and not is_new and now < self._next_login_at
        return is_backing_off or now < self._next_attempt_at

    def _warn(self, error: Exception) -> None:
        cause = explain_probe(error).message.removesuffix(".")
        if type(error) is LoginRefused:
            cause = (
                f"lldap refuses the password of {error.username} that is in the operator's Secret. "
                "Set the same password in lldap and in the Secret, as in \"Change the operator's "
                'password" in the manual'
            )
        message = (
            f"{cause}. The operator goes on with its earlier login, which lasts for at most a day. "
            "It ends earlier if the operator restarts, another replica takes over, or a person "
            "logs out of lldap's web UI with the operator's account. From lldap 0.6.4 on, a new "
            "password in lldap ends it too"
        )
        if group := self._admin_group():
            self._events.warning(group, EventReason.LOGIN_REFUSED, message)
        elif not self._has_warned:
            _LOG.warning("%s", message)
        self._has_warned = True

    def _report_success(self, *, is_new: bool) -> None:
        if not (is_new or self._has_warned):
            return
        self._has_warned = False
        message = "the operator has logged in to lldap with the password that is now in its Secret"
        if group := self._admin_group():
            self._events.normal(group, EventReason.LOGIN_RENEWED, message)
        else:
            _LOG.info("%s", message)

"""Checks the promises that docs/guides/passwords.md makes about passwords and Secrets.

The model does not predict the values of passwords or Secrets. It receives the observed values after
each step, and records the conditions that must hold at the end of the round.
"""

from typing import NamedTuple

from tests.fuzz.sequences.access.state import ENFORCING, USERS, State

FOR_PEOPLE = ("InitialOnly", "GenerateOnce")
GENERATING = ("Generate", "GenerateOnce")
OWN = "a password of her own"


class Logins(NamedTuple):
    """The observed Secrets, and the passwords with which users can log in."""

    # The password in each Secret, by the Secret's name.
    secrets: dict
    # Each user's password, if it is `OWN` or was found in a Secret.
    passwords: dict
    # The users whose password was set with lldap's current server key.
    working: set

    def facts(self):
        known = {"her own password": OWN} | {f"Secret {k}": v for k, v in self.secrets.items()}
        found = {f"{name} exists" for name in known if name.startswith("Secret")}
        return found | {
            f"{user} logs in with {name}"
            for user in self.working
            for name, password in known.items()
            if password == self.passwords[user]
        }


class PasswordPromises(State):
    def can_use_secret(self, user):
        name = self.secret_of(user)
        return name not in self.written if self.policy(user) in GENERATING else name in self.secrets

    def is_owed_password(self, user):
        policy, lacks = self.policy(user), self.entries[user].lacks_password
        is_first = lacks == "never set" or (lacks and policy == "GenerateOnce")
        is_due = policy in FOR_PEOPLE and (is_first or self.objects[user].wants_reset)
        return policy in ENFORCING or bool(is_due)

    def generated_for(self, user):
        names = self.secrets.keys() - self.written - self.released
        return {name: self.secrets[name] for name in sorted(names) if name.startswith(user)}

    def _source(self, user):
        return user in self.objects and (self.policy(user), self.secret_of(user), self.edits)

    def expect_password(self, user):
        """Record which password the account must have at the end of the round.

        The password must stay unchanged, unless the spec requires a lock-out or the Secret's
        password.
        """
        obj, account = self.objects[user], self.entries[user]
        policy, name = self.policy(user), self.secret_of(user)
        if policy not in GENERATING:
            self.released |= self.generated_for(user).keys()
        if obj.wants_reset:
            obj.ignores_reset = policy not in FOR_PEOPLE or self.locks_out(obj)
            obj.wants_reset = not (obj.ignores_reset or obj.is_new)
        if self.protectors(user):
            return
        if self.can_use_secret(user):
            account.is_managed = policy in ENFORCING
        if account.disabled:
            account.trusted_by = obj.uid
            self.lock_out(user)
        elif not obj.deleted and self.is_owed_password(user) and self.can_use_secret(user):
            self.void |= {account.password} if obj.wants_reset and policy in GENERATING else set()
            kept = set(self.generated_for(user).values()) - self.void
            account.password = kept.pop() if policy == "Generate" and len(kept) == 1 else None
            self.released -= {name} if policy in GENERATING else set()
            account.follows, account.trusted_by = self._source(user), obj.uid
            account.lacks_password, account.has_lost_key, obj.wants_reset = "", False, False
        elif (self.dates == "none" or account.is_undated) and not self.is_owed_password(user):
            account.lacks_password = ""

    def give_up_first_passwords(self):
        """Stop expecting first passwords and resets after an interruption, if lldap has no dates.

        Without password dates, the operator cannot know whether the person has chosen a password
        since the interrupted write.
        """
        for user in filter(self.acting, USERS if self.dates == "none" else ()):
            obj, account = self.objects[user], self.entries[user]
            if self.policy(user) in FOR_PEOPLE and self.can_use_secret(user):
                obj.ignores_reset |= obj.wants_reset
                obj.wants_reset, account.lacks_password = False, ""

    def lock_out(self, user):
        account = self.entries[user]
        self.void |= set(self.generated_for(user).values())
        account.password, account.follows, account.is_undated = None, (), self.dates == "none"
        account.lacks_password = account.lacks_password or "revoked"

    def lost_secrets(self, logins):
        """Yield a message for each Secret that the last step wrongly changed or deleted.

        Then store the observed Secrets for the next step.
        """
        for name, value in self.secrets.items():
            if name in self.written and value not in {None, logins.secrets.get(name)}:
                yield f"Secret {name} is somebody else's, and was changed"
            if value in set(logins.passwords.values()) - set(logins.secrets.values()) - self.void:
                yield f"Secret {name} had the only copy of a password"
        self.secrets = dict(logins.secrets)
        self.released &= self.secrets.keys()

    def broken_promises(self, logins):
        """Yield a message for each wrong password or Secret at the end of a round."""
        for user in USERS:
            account, password = self.entries.get(user), logins.passwords.get(user)
            left = {n for n in logins.secrets.keys() - self.written - self.released if user in n}
            if not account:
                yield from (f"Secret {name} has outlived its account" for name in left)
                continue
            if account.password not in {None, password}:
                yield f"the password of {user} was replaced"
            if account.disabled and password:
                yield f"{user} is disabled and has a password"
            if account.follows == self._source(user):
                in_secret = logins.secrets.get(self.secret_of(user))
                if user not in logins.working or password != in_secret:
                    yield f"{user} cannot log in with its Secret"
                elif password in self.void and self.policy(user) in GENERATING:
                    yield f"{user} has a password again that was revoked or reset"
            obj = self.acting(user)
            is_served = obj and not (obj.deleted or account.disabled or self.protectors(user))
            for name in left if is_served and self.can_use_secret(user) else ():
                works = user in logins.working and not account.has_lost_key
                is_other = (works or not password) and logins.secrets[name] != password
                if is_other or name != self.secret_of(user):
                    yield f"Secret {name} is out of date"

    def note_passwords(self, logins):
        for user in filter(self.entries.get, USERS):
            account = self.entries[user]
            account.password, account.follows = logins.passwords.get(user), ()
            account.had_password |= account.password not in {None, OWN}
            if self.dates == "none" and not account.disabled:
                # Without password dates, the operator can no longer see that the account lacks a
                # password.
                account.lacks_password = ""

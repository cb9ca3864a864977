"""Which password an account has and which Secrets exist, by docs/guides/passwords.md."""

from tests.sequences.access.state import State

FOR_PEOPLE = ("InitialOnly", "GenerateOnce")
GENERATING = ("Generate", "GenerateOnce")


class PasswordRules(State):
    def policy(self, user):
        return self.objects[user].spec["passwordPolicy"]

    def secret_of(self, user):
        return self.objects[user].spec["passwordSecretRef"]["name"]

    def generated_for(self, user):
        """The Secret that was generated last and the one that the spec names, if they are its."""
        names = dict.fromkeys([self.entries[user].secret, self.secret_of(user)])
        return [n for n in names if n in self.generated and self.policy(user) in GENERATING]

    def forget_secret(self, name):
        self.generated.discard(name)
        self.released.discard(name)
        return self.secrets.pop(name)

    def follow_password_policy(self, user):
        obj = self.acting(user)
        if not obj:
            return
        account, policy = self.entries[user], self.policy(user)
        if policy not in GENERATING:
            self.released |= {name for name in self.generated if name.startswith(user)}
        if self.protectors(user):
            for name in self._outdated_secrets(user) if policy == "GenerateOnce" else ():
                self.forget_secret(name)
            return
        if policy not in GENERATING:
            account.secret = ""
        obj.wants_reset &= policy in FOR_PEOPLE and not (account.disabled or obj.is_new)
        if account.disabled:
            self.lock_out(user)
            account.trusted_by = obj.uid
        elif not obj.deleted:
            if account.password_state == "revoked" and account.never_had_password:
                account.trusted_by = obj.uid  # Once enabled, it is like a new account.
            rules = {
                "Manage": self._manage,
                "Generate": self._generate,
                "InitialOnly": self._set_initial,
                "GenerateOnce": self._generate_once,
                "Ignore": lambda _: None,
            }
            rules[policy](user)

    def lock_out(self, user):
        self.void |= {self.secrets[each] for each in self.generated_for(user)}
        self.entries[user].password, self.entries[user].password_state = None, "revoked"

    def _set(self, user, password):
        account, obj = self.entries[user], self.objects[user]
        account.password, account.password_state, account.trusted_by = password, "set", obj.uid
        account.last_set = password
        account.never_had_password = obj.wants_reset = False

    def needs_first_password(self, user):
        account = self.entries[user]
        was_enabled = account.password_state == "revoked" and self.policy(user) == "GenerateOnce"
        return account.never_had_password or was_enabled or self.objects[user].wants_reset

    def _manage(self, user):
        if password := self.secrets.get(self.secret_of(user)):
            self._set(user, password)

    def _set_initial(self, user):
        if self.needs_first_password(user):
            self._manage(user)

    def names_foreign_secret(self, user):
        return self.secret_of(user) in self.secrets.keys() - self.generated

    def _generate(self, user):
        if not self.names_foreign_secret(user):
            old, *_ = [*map(self.forget_secret, self.generated_for(user)), None]
            self._write(user, old if old and old not in self.void else self.new_number())

    def _write(self, user, password):
        name = self.entries[user].secret = self.secret_of(user)
        self.secrets[name] = password
        self.generated.add(name)
        self._set(user, password)

    def _outdated_secrets(self, user):
        """Return the Secrets with a first password that is no longer the account's."""
        account = self.entries[user]
        # A new object has no status that vouches for the password, so it tries it.
        is_void = self.objects[user].is_new and account.password != account.last_set
        is_in_use = account.password_state != "changed" and not is_void
        kept = {account.last_set} if is_in_use else set()
        return [name for name in self._first_secrets(user) if self.secrets[name] not in kept]

    def _first_secrets(self, user):
        return [name for name in self.generated_for(user) if name not in self.released]

    def _generate_once(self, user):
        is_due = self.needs_first_password(user)
        if is_due and self.names_foreign_secret(user):
            return
        account = self.entries[user]
        for name in self.generated_for(user) if is_due else self._outdated_secrets(user):
            self.forget_secret(name)
        if is_due:
            self._write(user, self.new_number())
        elif self._first_secrets(user) and self.secret_of(user) not in self.secrets:
            name = self.secret_of(user)
            self.secrets[name], account.secret = self.forget_secret(account.secret), name
            self.generated.add(name)

"""Cluster test steps that use the plugin to create users, reset passwords and disable users."""

from tests.e2e.cluster.installation import NAME
from tests.e2e.cluster.plugin import BIND_HELP_DESK
from tests.e2e.cluster.population import PEOPLE

OWN = "what the person chose"


class Chores:
    """Everyday account tasks, done by an admin and by a help desk, and checked by logging in.

    Each public method is a step of the cluster test, and returns a summary for the table of
    results.
    """

    def __init__(self, place, lldap, people, laptop):
        self._place, self._lldap, self._people, self._laptop = place, lldap, people, laptop

    def as_admin(self):
        laptop = self._laptop
        self._join_and_leave("carol", "")
        self._apply("carol")
        laptop.expect("password carol", 1, err="is disabled")
        self._log_in_with("enable carol", "carol")
        self._people.wait_for_groups({"carol": ["carol-club"]})

        self._lldap.add_user("erik", OWN)
        options = f"--user erik -n {PEOPLE} --deletion-policy Delete --invite --output erik"
        laptop.expect(f"export --access-only {options}")
        self._apply("erik")
        laptop.expect("password erik", 1, err="no password that the operator made")
        self._reset("erik", "")
        laptop.run("kubectl delete -R -f carol -f erik --timeout=120s")
        return "created, first password, reset, disabled, enabled; an exported person is reset"

    def as_help_desk(self):
        laptop, as_hal = self._laptop, f"--context hal -n {PEOPLE}"
        laptop.expect(f"disable first0 --yes {as_hal}", 2, err="lldap-operator-help-desk")
        try:
            self._place.shell(BIND_HELP_DESK)
            refused = laptop.run(f"kubectl --context hal -n {NAME} get secret {NAME}", 1)[1]
            assert "Forbidden" in refused, refused
            laptop.expect("password first0 --context hal", 2, err="namespace with -n")
            self._join_and_leave("dora", as_hal)
            laptop.run("kubectl delete -R -f dora --timeout=120s")
        finally:
            self._place.kubectl("delete", "-n", PEOPLE, "rolebinding/help-desk", check=False)
            self._place.kubectl("delete", "-k", "deploy/plugin-role", check=False)
        return "first password, reset and disabled by a user who cannot read the operator's Secret"

    def _join_and_leave(self, name, options):
        """Create the user `name`, reset the password, and disable the user.

        The plugin's commands get `options`, which may select the help desk's context. The manifests
        are written to the folder `name`, and are always applied as the admin.
        """
        laptop = self._laptop
        # Without -n, `create` would use the namespace of the context, which does not exist here.
        into = f"--output {name} {options or f'-n {PEOPLE}'}"
        laptop.expect(f"create group {name}-club {into}")
        laptop.expect(f"create user {name} --email {name}@example.org --group {name}-club {into}")
        laptop.expect(f"validate -R -f {name}", out="0 mistakes")
        self._apply(name)
        self._log_in_with(f"password {name} {options}", name)
        self._people.wait_for_groups({name: [f"{name}-club"]})
        self._lldap.set_password(name, OWN)
        password = self._reset(name, options)
        laptop.expect(f"disable {name} --yes {options}", err=f"{PEOPLE}/{name}")
        assert not self._lldap.login(name, password), f"{name} can still log in"
        assert self._lldap.content()[name].groups == []

    def _reset(self, name, options):
        self._laptop.expect(f"reset-password {name} {options}", 1, err="--yes")
        assert self._lldap.login(name, OWN), f"{name} has lost the password"
        password = self._log_in_with(f"reset-password {name} --yes {options}", name)
        assert not self._lldap.login(name, OWN), "the former password still works"
        return password

    def _log_in_with(self, command, name):
        password = self._laptop.expect(command).removesuffix("\n")
        assert self._lldap.login(name, password), f"what {command} printed does not work"
        return password

    def _apply(self, folder):
        self._laptop.run(f"kubectl apply --server-side -R -f {folder}")

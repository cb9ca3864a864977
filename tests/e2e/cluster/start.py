"""Cluster test steps that follow the README, the start guides and the release notes.

Each step begins with an empty cluster, and empties the cluster again when it succeeds.
"""

import re
import secrets
import tempfile
import time
from contextlib import contextmanager
from pathlib import Path

import requests
from prometheus_client.parser import text_string_to_metric_families

from tests.docs.household import START
from tests.docs.readme import PASSWORD, follow_default_route
from tests.docs.recoveries import BackupPage
from tests.docs.sections import (
    ADD_PEOPLE,
    ADOPT,
    BACK_OUT,
    INSTALLERS,
    QUICK_START,
    TRY_THE_PLUGIN,
    WITH_HELM,
)
from tests.e2e.cluster.installation import BASE_DN, NAME, Installation, install_lldap
from tests.e2e.cluster.place import Lldap, OwnCluster, wait
from tests.e2e.cluster.publishing import publish
from tests.e2e.cluster.reader import Reader
from tests.support.docpages import ROOT, blocks, standby_edits

HAND_MADE = {
    "kubernetes": ["lldap_admin"],
    "alice": ["family", "lldap_admin"],
    "bob": ["family"],
    "ida": ["family"],
    "jon": ["family", "lldap_admin"],
    "kim": ["family"],
    "authelia": ["lldap_password_manager"],
}
APPLY = "kubectl apply --server-side -R -f accounts"
(INGRESS,) = (each.text for each in blocks(QUICK_START) if "create ingress" in each.text)
(MAIL,) = (each.text for each in blocks(QUICK_START) if "LLDAP_SMTP_" in each.text)
POLL_SECONDS = 20
DELAY_SECONDS = 30


def password_of(name):
    return f"password of {name}"


def sum_of(metric, scraped):
    """Return the sum of all series of a metric in a scrape, or 0 if there are none."""
    families = text_string_to_metric_families(scraped)
    return sum(each.value for family in families for each in family.samples if each.name == metric)


class FirstSteps:
    """The steps that install the operator as a new user would, by following the manual.

    Each public method except `close` is a step of the cluster test, and returns a summary for the
    table of results.
    """

    def __init__(self, place):
        self._place = place
        self._password = secrets.token_hex(16)
        self._lldap = Lldap(place, self._password)
        self._operator, self._server = Installation(place), Installation(place, "lldap", "lldap")
        self._home = tempfile.TemporaryDirectory()

    def close(self):
        self._home.cleanup()

    def _reader(self):
        return Reader(self._place, Path(self._home.name), password_of("kubernetes")).check_out()

    @contextmanager
    def _lldap_with_people(self):
        self._place.kubectl("create", "namespace", "auth")
        install_lldap(self._place, self._password)
        self._lldap.add_group("family")
        for name, groups in HAND_MADE.items():
            self._lldap.add_user(name, password_of(name))
            for group in groups:
                self._lldap.add_member(name, group)
        yield
        self._empty_cluster()

    def _empty_cluster(self):
        self._operator.uninstall_backwards()
        self._place.kubectl("delete", "namespace", NAME, "people", "auth", "lldap")
        self._place.free_volume()

    def _stored(self, name, key="password", namespace="people"):
        template = f'--output=go-template={{{{index .data "{key}" | base64decode}}}}'
        return self._place.kubectl("get", "-n", namespace, f"secret/{name}-password", template)

    def _bind_as_authelia(self):
        dn, password = (self._stored("svc-authelia", k, "auth") for k in ("bind-dn", "password"))
        assert self._lldap.binds(dn, password), f"{dn} cannot bind"
        return password

    def _follow_readme(self, reader, lldap):
        reader.type(TRY_THE_PLUGIN)
        assert lldap.login("erik", self._stored("erik")), "erik cannot log in"
        wait(lambda: lldap.content()["erik"].groups == ["family"], "erik is back in his group")
        said = reader.type("kubectl lldap doctor")
        assert "nothing is wrong" in said, said

    def readme(self):
        """Install install.yaml as the README says, log in, scrape both replicas, and fail over."""
        with self._lldap_with_people():
            reader, before = self._reader(), self._lldap.content()
            follow_default_route(reader)
            assert self._lldap.login("dana", PASSWORD), "dana cannot log in"
            assert self._lldap.binds(f"uid=dana,ou=people,{BASE_DN}", PASSWORD), "dana cannot bind"
            assert self._lldap.content()["dana"].groups == ["engineering"]
            self._check_metrics()
            seen = self._fail_over(reader)
            self._operator.wait_rolled_out()
            self._check_metrics()
            assert self._lldap.content()["dana"].groups == ["engineering"]
            self._check_access(before, {name: password_of(name) for name in HAND_MADE}, "the end")
        return f"dana logs in and binds; both replicas serve metrics; {seen}"

    def _check_metrics(self):
        """Scrape both replicas. Only the holder of the Lease may report that it is the leader."""
        leader, pods = self._operator.leader(), [pod["name"] for pod in self._operator.pods()]
        assert len(pods) == 2, pods
        assert leader in pods, f"{leader} is not among {pods}"
        for pod in pods:
            with self._place.forwarded(NAME, f"pod/{pod}", 8080) as url:
                text = requests.get(f"{url}/metrics", timeout=30).text
            assert sum_of("lldap_operator_build_info", text) == 1, f"{pod}: {text[:500]}"
            assert sum_of("leader_election_master_status", text) == int(pod == leader), pod
            if pod == leader:
                assert sum_of("controller_runtime_reconcile_total", text) > 0

    def _fail_over(self, reader):
        """End the leader, change dana's password Secret, and wait until the new password works."""
        leader = self._operator.leader()
        (standby,) = {pod["name"] for pod in self._operator.pods()} - {leader}
        can_kill = isinstance(self._place, OwnCluster)
        if can_kill:
            self._place.kill(leader)
        ended = time.monotonic()
        # Delete the Pod, because a killed container would restart in it and compete for the Lease.
        self._operator.kubectl("delete", "pod", leader, "--timeout=120s")
        manifest, changed = reader.folder / "dana.yaml", password_of("dana")
        manifest.write_text(manifest.read_text().replace(PASSWORD, changed))
        reader.type("kubectl apply --server-side -f dana.yaml")
        wait(lambda: self._lldap.login("dana", changed), "dana's new password works", pause=2.0)
        taken = time.monotonic() - ended
        assert not self._lldap.login("dana", PASSWORD), "dana's old password still works"
        successor = self._operator.leader()
        assert successor != leader
        who = "the standby" if successor == standby else "the replacement Pod"
        how = "killed" if can_kill else "deleted"
        return f"{who} set a new password {taken:.0f} s after the leader was {how}"

    def quick_start(self):
        reader = self._reader()
        reader.replacements |= {BASE_DN: "dc=home,dc=example", "read -rs PASSWORD\n": ""}
        self._place.kubectl("create", "namespace", "auth")
        reader.go(QUICK_START, stop=ADD_PEOPLE)
        reader.go(START, stop=ADOPT)
        said = reader.go(QUICK_START, start=ADD_PEOPLE)
        for name in ("alice", "bob", "frank"):
            assert self._stored(name) in said.splitlines()
            assert self._lldap.login(name, self._stored(name)), f"{name} cannot log in"
        self._bind_as_authelia()
        lldap = Lldap(self._place, self._stored("alice"), "alice")
        self._follow_readme(reader, lldap)
        self._keep_lldap(reader, lldap)
        self._empty_cluster()
        return "three people, an application, the README; a dump restored, also on a new volume"

    def _keep_lldap(self, reader, lldap):
        reader.type(INGRESS)
        Installation(self._place, "lldap", "lldap-mail").create_secret("password", "unused")
        with (reader.folder / "lldap-server/kustomization.yaml").open("a") as file:
            file.write(MAIL)
        reader.type("kubectl apply --server-side -k lldap-server")
        self._server.wait_rolled_out()
        with self._place.forwarded("lldap", "service/lldap", 17170) as url:
            assert requests.get(f"{url}/settings", timeout=30).json()["password_reset_enabled"]
        before = lldap.content()
        backup = reader.type(f'{BackupPage.back_up}echo "BACKUP=$BACKUP"').split()[-1]
        restore = BackupPage.restore_database + BackupPage.start_lldap
        lldap.add_user("later", password_of("later"))
        reader.type(f"{backup}\n{BackupPage.revert_password}{restore}")
        self._server.wait_rolled_out()
        assert lldap.content() == before
        self._empty_cluster()
        reader.type(f"PASSWORD=\n{backup}\n{BackupPage.create_secrets}{restore}")
        self._place.kubectl("create", "namespace", "auth")
        reader.type(f"{backup}\n{BackupPage.restore_generated_secrets}")
        reader.go(START, start=WITH_HELM, stop=ADOPT)
        reader.type(f"{APPLY}\nkubectl lldap password svc-authelia")
        self._bind_as_authelia()
        assert lldap.content() == before

    def installers(self):
        for page, part in INSTALLERS.values():
            with self._lldap_with_people():
                reader = self._reader()
                reader.go(START, stop=WITH_HELM)
                reader.go(page, **part)
                self._follow_readme(reader, self._lldap)
                self._follow_warning(reader)
        return f"the README, and the advice of a deletion's warning, after {', '.join(INSTALLERS)}"

    def _follow_warning(self, reader):
        file = "accounts/people/users/jon.yaml"
        said = reader.type(f"kubectl delete -f {file}; rm {file}")
        assert self._lldap.login("jon", password_of("jon"))
        reader.type(re.search("Warning: .*jon will still be able to log in.*`(.*)`", said)[1])
        assert not self._lldap.login("jon", password_of("jon"))

    def start_page(self):
        with self._lldap_with_people():
            reader, kept = self._reader(), self._lldap.content()
            passwords = {name: password_of(name) for name in HAND_MADE}

            def check(block):
                if "disable bob" in block.text:
                    del kept["bob"]
                    assert not self._lldap.login("bob", passwords.pop("bob"))
                self._check_access(kept, passwords, block)

            reader.go(START, stop=BACK_OUT, check=check)
            passwords["carol"] = self._stored("carol")
            assert self._lldap.content()["carol"].groups == ["family"]
            self._bind_as_authelia()
            seen = "no rebuild: that needs CLUSTER"
            if isinstance(self._place, OwnCluster):
                del passwords["ida"], passwords["jon"]
                seen = self._rebuild(reader, passwords)
            kept = self._lldap.content()
            reader.go(START, start=BACK_OUT, check=check)
            reader.type(f"helm uninstall {NAME} -n {NAME} --wait")
            wait(lambda: not self._operator.cluster_objects(), "the operator has gone")
            self._check_access(kept, passwords, "the end")
        return f"adopted, added, disabled; {seen}; backed out, and no account changed"

    def _rebuild(self, reader, passwords):
        """Rebuild the cluster from the manifests, and check that people who left stay locked out.

        ida is disabled with the plugin, and jon is deleted in lldap. Neither change is in the
        manifests, so the new operator has to learn about both from lldap.
        """
        reader.type("kubectl lldap disable ida")
        self._lldap.delete_user("jon")
        jon = ("get", "-n", "people", "lldapuser/jon")
        wait(lambda: "DeletedInLldap" in self._place.kubectl(*jon), "jon's deletion is noticed")
        before, former_password = self._lldap.content(), self._bind_as_authelia()
        server_keys = self._server.kubectl("get", "secret/lldap", "--output=yaml")
        self._place.rebuild()
        self._place.apply("-k", "deploy/lldap")
        self._server.kubectl("create", "-f", "-", text=server_keys)
        self._server.wait_rolled_out()
        self._place.kubectl("create", "namespace", "auth")
        reader.go(START, stop=ADOPT)
        reader.type(f"{APPLY}\nkubectl -n auth wait --for=condition=Ready lldapuser/svc-authelia")
        time.sleep(POLL_SECONDS)
        assert self._bind_as_authelia() != former_password
        assert "DeletedInLldap" in self._place.kubectl(*jon)
        assert self._lldap.content() == before
        self._check_access(before, passwords, "the rebuild")
        assert not any(self._lldap.login(name, password_of(name)) for name in ("bob", "ida", "jon"))
        return "in a rebuilt cluster people log in, Authelia binds, and three leavers stay out"

    def _check_access(self, accounts, passwords, when):
        assert self._lldap.content().items() >= accounts.items(), f"lldap changed at {when}"
        for name, password in passwords.items():
            assert self._lldap.login(name, password), f"{name} is locked out at {when}"

    def standby(self):
        if not isinstance(self._place, OwnCluster):
            return "not tried: needs CLUSTER"
        with self._lldap_with_people():
            reader = self._reader()
            delay = f"settings: {{LLDAP_DELETION_DELAY_SECONDS: {DELAY_SECONDS}s}}"
            reader.replacements["clusterId:"] = f"{standby_edits()[0]}\n{delay}\nclusterId:"
            reader.go(START, stop=ADOPT)
            self._operator.wait_rolled_out()
            ready = "kubectl -n people wait --for=condition=Ready lldapusers --all --timeout=120s"
            reader.type(f"kubectl lldap adopt --output accounts\n{APPLY}\n{ready}")
            passwords = {name: password_of(name) for name in ("bob", "ida", "kim")}
            accounts = {name: self._lldap.content()[name] for name in passwords}

            def are_held():
                said = reader.type("kubectl lldap deletions")
                return all(re.search(f"user/{name} .*can still log in", said) for name in passwords)

            reader.type(f"kubectl -n people delete lldapuser {' '.join(passwords)}")
            wait(are_held, "three deletions are held", pause=2.0)
            leader = self._operator.leader()
            (standby,) = {pod["name"] for pod in self._operator.pods()} - {leader}
            self._place.kill(leader)
            killed = time.monotonic()
            # Delete the Pod, because the killed container would restart and compete for the Lease.
            self._operator.scale_down(leader)
            reader.type("kubectl lldap disable jon --output accounts")
            taken = time.monotonic() - killed
            assert not self._lldap.login("jon", password_of("jon"))
            assert self._operator.leader() == standby, "the standby did not acquire the Lease"
            self._operator.scale(2)
            time.sleep(DELAY_SECONDS)
            assert are_held()
            self._check_access(accounts, passwords, "the end of the delay")
            reader.type(f"{APPLY}\n{ready}")
            assert "no deletion is held" in reader.type("kubectl lldap deletions")
            self._check_access(accounts, passwords, "the revert")
            assert self._lldap.content()["jon"].groups == []
        return f"a leaver is out {taken:.0f} s after the leader was killed; the hold outlasts that"

    def release_notes(self):
        if not isinstance(self._place, OwnCluster):
            return "not tried: needs CLUSTER"
        notes, raw, add = ROOT / "dist/notes.md", "### Or with the raw manifest", "### Add a person"
        events = ""
        with publish(self._place) as image, tempfile.TemporaryDirectory() as home:
            for start, stop in ((WITH_HELM, raw), (raw, add)):
                with self._lldap_with_people():
                    reader = Reader(self._place, Path(home), password_of("kubernetes"))
                    reader.go(notes, start="## Install", stop=WITH_HELM)
                    reader.go(notes, start=start, stop=stop)
                    said = reader.go(notes, start=add)
                    assert self._stored("erin") in said.splitlines()
                    assert self._lldap.login("erin", self._stored("erin"))
                    (pod,) = self._place.get("-n", NAME, "pods")["items"]
                    assert pod["spec"]["containers"][0]["image"] == image
                    events += self._operator.kubectl("get", "events")
        assert f'Successfully pulled image "{image}"' in events
        return "without a checkout: plugin, chart and raw manifest, each up to a login"

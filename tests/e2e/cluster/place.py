"""Gives the cluster test access to its Kubernetes cluster and to the cluster's lldap server."""

import json
import os
import re
import shutil
import subprocess
import tarfile
import tempfile
import time
from contextlib import closing, contextmanager
from pathlib import Path
from typing import NamedTuple

import requests

from controller.process.clock import SystemClock
from controller.version import VERSION
from lldap.opaque import Argon2, Version
from tests.e2e.reallldap.bed import RealLldap
from tests.e2e.reallldap.ldap import Ldap
from tests.e2e.reallldap.servers import FOLDER as LLDAP_SERVERS
from tests.support import webforms
from tests.support.kustomize import KUBECTL, ROOT
from tests.support.lldap_session import log_in

# The timeout for a command is long enough to build an image on a busy machine.
SECONDS = 1800.0
LARGEST_MB = 155


def run(*command, text=None, check=True, **environ):
    """Run a command in the repository's root, and return its stdout.

    With `check`, a failure raises RuntimeError with the end of the command's output.
    """
    ran = subprocess.run(
        command,
        cwd=ROOT,
        env={**os.environ, **environ},
        input=text,
        capture_output=True,
        text=True,
        timeout=SECONDS,
        check=False,
    )
    if check and ran.returncode:
        msg = f"{' '.join(command)}: {(ran.stdout + ran.stderr)[-1500:]}"
        raise RuntimeError(msg)
    return ran.stdout


def wait(condition, what, seconds=120.0, pause=0.2):
    """Poll until `condition()` is true, and return the elapsed seconds."""
    started = time.monotonic()
    while not condition():
        if time.monotonic() - started > seconds:
            msg = f"not within {seconds:g} s: {what}"
            raise RuntimeError(msg)
        time.sleep(pause)
    return time.monotonic() - started


class Place:
    """An existing cluster, reached through a kubeconfig. It must already have the test's images."""

    def __init__(self, kubeconfig):
        self.kubeconfig = kubeconfig

    def start(self):
        """Build the release files in dist/, without building the image."""
        run("make", "release", "BUILD_IMAGE=true")
        return "without the image, which is there"

    def kubectl(self, *arguments, text=None, check=True):
        return run(KUBECTL, f"--kubeconfig={self.kubeconfig}", *arguments, text=text, check=check)

    def apply(self, *arguments, text=None):
        self.kubectl("apply", "--server-side", "--force-conflicts", *arguments, text=text)

    def shell(self, script, *, check=True):
        """Run a shell script against the cluster. With `check`, raise at the first failure."""
        return run(
            "bash", "-ec" if check else "-c", script, check=check, KUBECONFIG=self.kubeconfig
        )

    def build(self, source, tag):
        """Do nothing, because an existing cluster must already have the image."""

    def provide_lldap(self, source):
        """Do nothing, because an existing cluster pulls the image that the sample lldap names."""

    @contextmanager
    def checkout(self, commit):
        """Yield a folder with the files of `commit`, after making its image available to Pods."""
        with tempfile.TemporaryDirectory() as folder:
            run("sh", "-ec", f"git archive {commit} | tar -x -C '{folder}'")
            self.build(folder, commit)
            yield Path(folder)

    def free_volume(self):
        """Do nothing, because the cluster's storage class reclaims lldap's database volume."""

    def get(self, *arguments):
        """Return the parsed JSON output of `kubectl get`."""
        return json.loads(self.kubectl("get", "--output=json", *arguments))

    @contextmanager
    def forwarded(self, namespace, target, port):
        """Forward a local port to a Pod or Service, and yield the URL of the local port."""
        command = [KUBECTL, f"--kubeconfig={self.kubeconfig}", f"--namespace={namespace}"]
        with subprocess.Popen(
            [*command, "port-forward", target, f":{port}"], stdout=subprocess.PIPE, text=True
        ) as process:
            try:
                found = re.search(r"127\.0\.0\.1:\d+", process.stdout.readline())
                assert found, f"no way to {target}"
                yield f"http://{found[0]}"
            finally:
                process.terminate()

    def close(self):
        """Do nothing, because the test did not start this cluster and must not stop it."""


class OwnCluster(Place):
    """A cluster on this machine, started and stopped by the scripts `up` and `down` in `folder`.

    If the cluster was already running before the test, it keeps running afterwards.
    """

    def __init__(self, folder):
        self._folder = folder
        self._work = Path(self._settings("echo $WORK").strip())
        super().__init__(str(self._work / "kubeconfig"))
        self._was_up = Path(self.kubeconfig).exists() and "ok" in self.kubectl(
            "get", "--raw=/readyz", check=False
        )

    def _settings(self, script):
        """Run a shell script after sourcing the cluster's settings.sh and parts.sh."""
        return run(
            "bash", "-ec", f'. "$0/settings.sh"; . "$0/parts.sh"; {script}', str(self._folder)
        )

    def start(self):
        if not self._was_up:
            run(str(self._folder / "up"), str(ROOT))
        archive = self.archive(VERSION)
        build = f"{self._folder}/images.sh . {VERSION} && cp {archive} dist/"
        run("make", "release", f"BUILD_IMAGE={build}")
        self._settings(f"client images import dist/{archive.name}")
        size = own_size(archive) / 1e6
        assert size < LARGEST_MB, f"the image has {size:.0f} MB"
        return f"the image has {size:.0f} MB on top of its base"

    def archive(self, tag):
        """Return the path at which images.sh saves the operator's image with this tag."""
        return self._work / "images" / f"lldap-operator-{tag}.tar"

    def build(self, source, tag):
        """Build an image from the folder `source`, and import it into the cluster's node."""
        run(str(self._folder / "images.sh"), str(source), tag)
        self._settings(f"client images import {self.archive(tag)}")

    def provide_lldap(self, source):
        """Build an image for the sample lldap of the checkout `source`, and name it in the sample.

        The node cannot pull images, so this replaces the program in the image that `up` has built.
        """
        manifest = source / "deploy/lldap/lldap.yaml"
        tag = "lldap-" + re.search(r"image: lldap/lldap:v([\d.]+)", manifest.read_text())[1]
        with tempfile.TemporaryDirectory() as folder:
            shutil.copy(LLDAP_SERVERS / tag, folder)
            Path(folder, "Dockerfile").write_text(f"FROM cluster/lldap:1\nCOPY {tag} /app/lldap\n")
            self.build(folder, tag)
        image = f"image: lldap-operator:{tag}"
        manifest.write_text(re.sub(r"image: \S+", image, manifest.read_text()))

    def on_the_node(self):
        """Return a command prefix that runs a command in the node's network namespace."""
        return "nsenter", f"--net=/run/netns/{self._settings('echo $NETWORK').strip()}", "--"

    def kill(self, pod):
        """Send SIGKILL to the operator's container in `pod`, as the OOM killer would."""
        labels = f'labels."io.kubernetes.pod.name"=={pod}'
        container = f'{labels},labels."io.kubernetes.container.name"==operator'
        self._settings(f"client tasks kill -s KILL $(client containers ls -q '{container}')")

    def rebuild(self):
        """Destroy the cluster and create a new cluster, keeping only lldap's database volume."""
        run(str(self._folder / "down"))
        saved = (self._work / "volume").rename(self._work / "saved-volume")
        run(str(self._folder / "down"), "--all")
        saved.rename(self._work / "volume")
        run(str(self._folder / "up"), str(ROOT))

    def stop_api_server(self):
        self._settings("stop apiserver KILL")

    def start_api_server(self):
        self._settings("part_apiserver")

    def close(self):
        if not self._was_up:
            run(str(self._folder / "down"), "--all")

    def free_volume(self):
        self._settings('rm -rf "${WORK:?}"/volume/*')
        self.kubectl(
            "patch", "pv", "postgres", "--type=merge", '--patch={"spec":{"claimRef":null}}'
        )


def own_size(archive):
    """Return the size in bytes that the operator's image adds to its base image.

    The Dockerfile's final stage adds the last two layers, with a COPY and a RUN instruction.
    """
    with tarfile.open(archive) as tar:
        layers = json.load(tar.extractfile("manifest.json"))[0]["Layers"][-2:]
        return sum(tar.getmember(layer).size for layer in layers)


def _attributes(entry):
    return {each["name"]: each["value"] for each in entry["attributes"]}


class Account(NamedTuple):
    uuid: str
    email: str
    groups: list[str]


class Lldap:
    """A client for the cluster's lldap, which connects through `kubectl port-forward`."""

    def __init__(self, place, password, admin="admin"):
        self._place = place
        self._admin = admin
        self._password = password

    def login(self, user, password):
        """Log in to lldap, and return the token, or "" if lldap refuses the login."""
        with self._place.forwarded("lldap", "service/lldap", 17170) as url:
            return self._token(url, user, password)

    @staticmethod
    def _token(url, user, password):
        body = {"username": user, "password": password}
        answer = requests.post(f"{url}/auth/simple/login", json=body, timeout=30)
        return str(answer.json()["token"]) if answer.ok else ""

    def _admins_token(self, url):
        return self._token(url, self._admin, self._password)

    def _graphql(self, query, variables=None):
        with self._place.forwarded("lldap", "service/lldap", 17170) as url:
            headers = {"authorization": f"Bearer {self._admins_token(url)}"}
            answer = requests.post(
                f"{url}/api/graphql",
                json={"query": query, "variables": variables},
                headers=headers,
                timeout=60,
            )
        assert answer.json().get("data"), answer.text
        return answer.json()["data"]

    def content(self):
        """Return all lldap accounts, keyed by username."""
        return {
            user["id"]: Account(
                user["uuid"], user["email"], sorted(each["displayName"] for each in user["groups"])
            )
            for user in self._graphql("{users{id uuid email groups{displayName}}}")["users"]
        }

    def entries(self):
        """Return all attributes of each account and group by name, including a group's members."""
        values = "attributes{name value}"
        found = self._graphql(
            f"{{users{{id {values}}} groups{{displayName users{{id}} {values}}}}}"
        )
        entries = {user["id"]: _attributes(user) for user in found["users"]}
        for group in found["groups"]:
            members = sorted(user["id"] for user in group["users"])
            entries[f"group {group['displayName']}"] = _attributes(group) | {"members": members}
        return entries

    def add_user(self, user, password):
        self._graphql(*webforms.create_user(user, mail=[f"{user}@example.org"]))
        self.set_password(user, password)

    def delete_user(self, user):
        self._graphql(f'mutation{{deleteUser(userId:"{user}"){{ok}}}}')

    def binds(self, dn, password):
        with (
            self._place.forwarded("lldap", "service/lldap", 3890) as url,
            closing(Ldap(int(url.rpartition(":")[2]))) as ldap,
        ):
            ldap._client.bind_simple(dn, password)
            return ldap._exchange()[-1].result.result_code.value == 0

    def set_password(self, user, password):
        with (
            self._place.forwarded("lldap", "service/lldap", 17170) as url,
            closing(RealLldap(url, SystemClock())) as server,
        ):
            session = log_in(server, self._admin, self._password)
            assert session.register(user, password, Version.V0_7, Argon2(permits=1)) == (200, 200)

    def add_group(self, group):
        self._graphql(f'mutation{{createGroup(name:"{group}"){{id}}}}')

    def add_member(self, user, group):
        """Add an account to a group directly in lldap, as an admin would in the web UI."""
        number = self._id_of(group)
        self._graphql(f'mutation{{addUserToGroup(userId:"{user}",groupId:{number}){{ok}}}}')

    def remove_member(self, user, group):
        number = self._id_of(group)
        self._graphql(f'mutation{{removeUserFromGroup(userId:"{user}",groupId:{number}){{ok}}}}')

    def delete_group(self, group):
        self._graphql(f"mutation{{deleteGroup(groupId:{self._id_of(group)}){{ok}}}}")

    def _id_of(self, group):
        groups = self._graphql("{groups{id displayName}}")["groups"]
        (number,) = (each["id"] for each in groups if each["displayName"] == group)
        return number

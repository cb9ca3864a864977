"""The cluster that the test runs on, and what is asked of it by kubectl alone."""

import json
import os
import re
import subprocess
import tarfile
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
from tests.support import webforms
from tests.support.kustomize import KUBECTL, ROOT
from tests.support.lldap_session import log_in

SECONDS = 1800.0  # an image on a busy machine
LARGEST_MB = 140


def run(*command, text=None, check=True, **environ):
    """What a command writes to stdout; RuntimeError with its last words if it fails."""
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
    """Look again and again until `condition` holds; the seconds that it took."""
    started = time.monotonic()
    while not condition():
        if time.monotonic() - started > seconds:
            msg = f"not within {seconds:g} s: {what}"
            raise RuntimeError(msg)
        time.sleep(pause)
    return time.monotonic() - started


class Place:
    """A cluster that a kubeconfig leads to; it must find the operator's images by itself."""

    def __init__(self, kubeconfig):
        self.kubeconfig = kubeconfig

    def start(self):
        """Have it ready, and what would be released now in dist/."""
        run("make", "release", "BUILD_IMAGE=true")
        return "without the image, which is there"

    def kubectl(self, *arguments, text=None, check=True):
        return run(KUBECTL, f"--kubeconfig={self.kubeconfig}", *arguments, text=text, check=check)

    def apply(self, *arguments, text=None):
        self.kubectl("apply", "--server-side", "--force-conflicts", *arguments, text=text)

    def shell(self, script, *, check=True):
        """Run commands of the manual; with `check`, the first that fails ends them."""
        return run(
            "bash", "-ec" if check else "-c", script, check=check, KUBECONFIG=self.kubeconfig
        )

    def build(self, source, tag):
        """Nothing to do: the image is there."""

    def free_volume(self):
        """Nothing to do: the cluster's storage class sees to it."""

    def get(self, *arguments):
        """What `kubectl get` finds, as JSON."""
        return json.loads(self.kubectl("get", "--output=json", *arguments))

    @contextmanager
    def forwarded(self, namespace, target, port):
        """A URL on loopback that leads to a Pod or Service."""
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
        """Leave the cluster as it was found."""


class OwnCluster(Place):
    """The cluster of a folder with the programs `up` and `down`, on this machine.

    What was up before stays up.
    """

    def __init__(self, folder):
        self._folder = folder
        self._work = Path(self._settings("echo $WORK").strip())
        super().__init__(str(self._work / "kubeconfig"))
        self._was_up = Path(self.kubeconfig).exists() and "ok" in self.kubectl(
            "get", "--raw=/readyz", check=False
        )

    def _settings(self, script):
        """Run a few lines of shell that know where the cluster's parts are."""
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
        """Where an image of the operator is when it was built."""
        return self._work / "images" / f"lldap-operator-{tag}.tar"

    def build(self, source, tag):
        """Have the node know an image of `source`, on the base that this cluster has."""
        run(str(self._folder / "images.sh"), str(source), tag)
        self._settings(f"client images import {self.archive(tag)}")

    def on_the_node(self):
        """What to put before a command, so that it runs in the node's network."""
        return "nsenter", f"--net=/run/netns/{self._settings('echo $NETWORK').strip()}", "--"

    def kill(self, pod):
        """Kill the operator in a Pod, as a lack of memory does."""
        labels = f'labels."io.kubernetes.pod.name"=={pod}'
        container = f'{labels},labels."io.kubernetes.container.name"==operator'
        self._settings(f"client tasks kill -s KILL $(client containers ls -q '{container}')")

    def rebuild(self):
        """Lose all of the cluster but the volume of lldap's database, and make a new one."""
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
    """Bytes of what the last stage of the Dockerfile adds by its COPY and its RUN."""
    with tarfile.open(archive) as tar:
        layers = json.load(tar.extractfile("manifest.json"))[0]["Layers"][-2:]
        return sum(tar.getmember(layer).size for layer in layers)


class Account(NamedTuple):
    uuid: str
    email: str
    groups: list[str]


class Lldap:
    """lldap as a person reaches it, by its page's address."""

    def __init__(self, place, password, admin="admin"):
        self._place = place
        self._admin = admin
        self._password = password

    def login(self, user, password):
        """A token, or "" if lldap refuses."""
        with self._place.forwarded("lldap", "service/lldap", 17170) as url:
            return self._token(url, user, password)

    @staticmethod
    def _token(url, user, password):
        body = {"username": user, "password": password}
        answer = requests.post(f"{url}/auth/simple/login", json=body, timeout=30)
        return str(answer.json()["token"]) if answer.ok else ""

    def _graphql(self, query, variables=None):
        with self._place.forwarded("lldap", "service/lldap", 17170) as url:
            headers = {"authorization": f"Bearer {self._token(url, self._admin, self._password)}"}
            answer = requests.post(
                f"{url}/api/graphql",
                json={"query": query, "variables": variables},
                headers=headers,
                timeout=60,
            )
        assert answer.json().get("data"), answer.text
        return answer.json()["data"]

    def content(self):
        """Every account by its name."""
        return {
            user["id"]: Account(
                user["uuid"], user["email"], sorted(each["displayName"] for each in user["groups"])
            )
            for user in self._graphql("{users{id uuid email groups{displayName}}}")["users"]
        }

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
        """As an admin does in lldap's web page."""
        number = self._id_of(group)
        self._graphql(f'mutation{{addUserToGroup(userId:"{user}",groupId:{number}){{ok}}}}')

    def delete_group(self, group):
        self._graphql(f"mutation{{deleteGroup(groupId:{self._id_of(group)}){{ok}}}}")

    def _id_of(self, group):
        groups = self._graphql("{groups{id displayName}}")["groups"]
        (number,) = (each["id"] for each in groups if each["displayName"] == group)
        return number

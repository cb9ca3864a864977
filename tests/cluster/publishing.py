"""`make publish` into a real registry on loopback, and an install from what was pushed."""

import json
import shutil
import socket
import subprocess
import tempfile
from contextlib import ExitStack, contextmanager
from pathlib import Path

import yaml

from controller.version import VERSION
from tests.cluster.installation import NAME
from tests.cluster.place import OwnCluster, run, wait
from tests.support.docpages import DOCS, ROOT, blocks
from tests.tools import helm

PUBLISH, INSTALL = (block.text for block in blocks(DOCS / "releases.md") if block.language == "sh")


@contextmanager
def registry(place):
    """Yield its address. The node has a loopback of its own, so two processes share the storage."""
    with socket.create_server(("127.0.0.1", 0)) as probe:
        port = probe.getsockname()[1]
    with tempfile.TemporaryDirectory() as folder, ExitStack() as stack:
        config = {
            "version": 0.1,
            "storage": {"filesystem": {"rootdirectory": folder}},
            "http": {"addr": f"127.0.0.1:{port}"},
        }
        Path(folder, "config.yaml").write_text(yaml.safe_dump(config))
        for prefix in ((), place.on_the_node()):
            command = [*prefix, "docker-registry", "serve", f"{folder}/config.yaml"]
            process = subprocess.Popen(
                command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL
            )
            stack.enter_context(process)
            stack.callback(process.terminate)
        ping = ("curl", "--silent", "--noproxy", "*", f"http://127.0.0.1:{port}/v2/")
        wait(lambda: run(*ping, check=False), "the registry answers")
        yield f"localhost:{port}"


def publish_and_install(operator, place, exercise):
    """Without a Docker engine, the image that the cluster has built takes the place of buildx's."""
    if not isinstance(place, OwnCluster):
        return "not tried: needs CLUSTER"
    assert shutil.which("docker-registry"), "install Debian's docker-registry and skopeo"
    with registry(place) as host:
        build = f"skopeo copy docker-archive:{place.archive(VERSION)} oci-archive:\\$(IMAGE)"
        command = PUBLISH.replace("registry.example.org/team", f"{host}/Team/").strip()
        run("bash", "-ec", f'{command} PLAIN_HTTP=1 BUILD_IMAGE="{build}"')
        tagged = f"{host}/team/{NAME}:{VERSION}"
        found = run("skopeo", "inspect", "--tls-verify=false", f"docker://{tagged}")
        image = f"{tagged}@{json.loads(found)['Digest']}"
        assert f"image: {image}\n" in (ROOT / "dist" / "install.yaml").read_text()
        run("sh", "-ec", "cd dist && sha256sum --check SHA256SUMS")
        command = (
            INSTALL.replace("registry.example.org", host)
            .replace("https://lldap.example.org", "http://lldap.lldap.svc:17170")
            .replace(f"--namespace {NAME}", f"--namespace {operator.namespace}")
            .replace("helm ", f"{helm.find()} ")
        )
        place.shell(f"cd /; {command.strip()} --plain-http")
        operator.wait_rolled_out()
        pods = place.get("-n", operator.namespace, "pods")["items"]
        assert {pod["spec"]["containers"][0]["image"] for pod in pods} == {image}
        assert f'Successfully pulled image "{image}"' in operator.kubectl("get", "events")
        seen = exercise()
    return f"the node pulled the image by its digest; {seen}"

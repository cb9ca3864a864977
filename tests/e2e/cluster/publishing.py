"""Runs `make publish` against a local image registry, and serves the release files over HTTP."""

import json
import shutil
import socket
import subprocess
import tempfile
import threading
from contextlib import ExitStack, contextmanager
from functools import partial
from http.server import HTTPServer, SimpleHTTPRequestHandler
from pathlib import Path

import yaml

from controller.version import VERSION
from tests.e2e.cluster.installation import NAME
from tests.e2e.cluster.place import run, wait
from tests.support.docpages import DOCS, ROOT, blocks

(PUBLISH,) = (block.text for block in blocks(DOCS / "publishing.md") if block.language == "sh")


@contextmanager
def registry(place):
    """Start an image registry on loopback, and yield its address.

    The cluster's node is in another network namespace with its own loopback interface. A second
    registry process therefore runs there, on the same port and with the same storage.
    """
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


@contextmanager
def downloads():
    handler = partial(SimpleHTTPRequestHandler, directory=ROOT / "dist")
    with HTTPServer(("127.0.0.1", 0), handler) as server:
        threading.Thread(target=server.serve_forever).start()
        try:
            yield f"http://127.0.0.1:{server.server_port}"
        finally:
            server.shutdown()


@contextmanager
def publish(place):
    """Publish the release to a local registry, and yield the image's reference with its digest.

    No Docker engine is needed, because skopeo copies the image that `OwnCluster.start` has built.
    """
    assert shutil.which("docker-registry"), "install Debian's docker-registry and skopeo"
    with registry(place) as host, downloads() as url:
        build = f"skopeo copy docker-archive:{place.archive(VERSION)} oci-archive:\\$(IMAGE)"
        command = PUBLISH.replace("registry.example.org/team", f"{host}/Team/").strip()
        run("bash", "-ec", f'{command} DOWNLOADS={url} PLAIN_HTTP=1 BUILD_IMAGE="{build}"')
        tagged = f"{host}/team/{NAME}:{VERSION}"
        found = run("skopeo", "inspect", "--tls-verify=false", f"docker://{tagged}")
        image = f"{tagged}@{json.loads(found)['Digest']}"
        assert f"image: {image}\n" in (ROOT / "dist" / "install.yaml").read_text()
        run("sh", "-ec", "cd dist && sha256sum --check SHA256SUMS")
        assert "  generated-passwords.yaml\n" in (ROOT / "dist" / "SHA256SUMS").read_text()
        yield image

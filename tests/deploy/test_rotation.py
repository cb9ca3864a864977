"""Tests that a running operator picks up a rotated service account token and CA certificate."""

import shutil
import ssl
import subprocess

import pytest

from tests.support.certificates import Authority
from tests.support.live import Replica, new_lldap, running
from tests.support.proxy import Proxy, Way
from tests.support.sandboxed import Sandbox

pytestmark = pytest.mark.slow

ACCOUNT = "/var/run/secrets/kubernetes.io/serviceaccount"
NO_UNSHARE = "needs the right to mount in a namespace of its own (unshare)"


def renew(context, authority, folder):
    """Issue a server certificate from `authority`, and serve it to new connections."""
    certificate, key = folder / "served.crt", folder / "served.key"
    authority.issue(certificate, key)
    context.load_cert_chain(certificate, key)


def in_cluster(account):
    """Return a command prefix that mounts the folder `account` at a Pod's service account path.

    Skip the test if this process may not create a mount namespace.
    """
    unshare = shutil.which("unshare") or "unshare"
    script = (
        f"mount -t tmpfs none /var/run && mkdir -p {ACCOUNT} && "
        f'mount --bind "$0" {ACCOUNT} && exec "$@"'
    )
    prefix = (unshare, "--mount", "sh", "-c", script, str(account))
    try:
        subprocess.run([*prefix, "true"], check=True, capture_output=True, timeout=10)
    except (OSError, subprocess.SubprocessError):
        pytest.skip(NO_UNSHARE)
    return prefix


def test_operator_keeps_reconciling_after_service_account_token_and_ca_rotate(tmp_path):
    first, second = Authority("first"), Authority("second")
    account = tmp_path / "account"
    account.mkdir()
    (account / "ca.crt").write_bytes(first.pem)
    (account / "namespace").write_text("lldap-operator")
    (account / "token").write_text("token-1")
    sandbox, served = Sandbox(), ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    sandbox.let_in("token-1", "operator")
    renew(served, first, tmp_path)
    with (
        sandbox.served() as server,
        Proxy(server.url, tls=served) as proxy,
        new_lldap().door() as url,
    ):
        environ = {
            "LLDAP_URL": url,
            "KUBERNETES_SERVICE_HOST": "127.0.0.1",
            "KUBERNETES_SERVICE_PORT": str(proxy.port),
        }
        replica = Replica("rotation", tmp_path / "operator", environ, in_cluster(account))
        with running(replica):
            replica.wait_working()
            sandbox.user("alice")
            sandbox.wait("alice")

            sandbox.let_in("token-2", "operator")
            (account / "token").write_text("token-2")
            del sandbox.tokens["token-1"]
            renew(served, second, tmp_path)
            (account / "ca.crt").write_bytes(second.pem)
            proxy.turn(Way.CUT)
            proxy.turn(Way.OPEN)

            sandbox.user("bob")
            sandbox.wait("bob")
            assert " 401 " not in replica.text()
            assert replica.stop() == 0

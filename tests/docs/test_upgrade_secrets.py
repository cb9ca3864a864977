"""Runs the upgrade page's search for passwords from Git, with kubectl and a real API server."""

import json

import pytest
import yaml

from tests.docs.recoveries import UpgradePage
from tests.support.docshell import Shell
from tests.support.kustomize import KUBECTL, NO_KUBECTL
from tests.support.placeholders import UNFILLED

pytestmark = [
    pytest.mark.skipif(not KUBECTL, reason=NO_KUBECTL),
    pytest.mark.slow,
    pytest.mark.envtest,
]

SOPS = "ENC[AES256_GCM,data:bWFkZSB1cA==,iv:bm90IGFuIGl2,tag:bm90IGEgdGFn,type:str]"
FROM_GIT = [
    *(each.encode() for each in UNFILLED),
    SOPS.encode(),
    # SOPS writes a whole encrypted file in one of these two forms.
    json.dumps({"data": SOPS, "sops": {}}, indent="\t").encode(),
    yaml.safe_dump({"data": SOPS, "sops": {}}).encode(),
    b"-----BEGIN AGE ENCRYPTED FILE-----\nYWdl\n",
]
HARMLESS = [b"", b"correct horse", b"x7${ab}Qz", b'{"auths": {}}', b"\xff\x00\n${A} b", b'a "$B']


def test_command_lists_placeholders_and_encrypted_files_but_no_values(crds, namespace, tmp_path):
    shell = Shell(tmp_path, {"KUBECONFIG": str(crds.write_kubeconfig(crds.admin))}, {}, "")
    secrets = [{"name": "empty"}]
    for number, value in enumerate([*FROM_GIT, *HARMLESS]):
        (shell.folder / f"value{number}").write_bytes(value)
        secrets.append({"name": f"s{number}", "files": [f"password=value{number}"]})
    options = {"disableNameSuffixHash": True}
    kustomization = {
        "namespace": namespace,
        "secretGenerator": secrets,
        "generatorOptions": options,
    }
    (shell.folder / "kustomization.yaml").write_text(yaml.safe_dump(kustomization))
    code, said = shell.run("kubectl apply --server-side -k .", lambda: None)
    assert code == 0, said
    code, said = shell.run(UpgradePage.list_passwords_from_git, lambda: None)
    listed = {line for line in said.splitlines() if line.startswith(f"{namespace}/")}
    assert listed == {f"{namespace}/s{number} password" for number in range(len(FROM_GIT))}
    assert (code, {len(line.split()) for line in said.splitlines()}) == (0, {2})

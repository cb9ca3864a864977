"""Runs the manual's pages that need a whole cluster, in sequence, on a real API server."""

import re
import shutil
from shlex import quote

import pytest

from lldap.opaque import Argon2
from tests.docs.household import START
from tests.docs.inline import kubectl_commands
from tests.docs.readme import (
    PASSWORD,
    edit_settings,
    follow_default_route,
    follow_production_page,
    restrict_namespaces,
)
from tests.docs.sections import (
    ADD_PEOPLE,
    ADOPT,
    APPLY_AGAIN,
    BACK_OUT,
    CREATE_USER,
    INSTALL,
    INSTALLERS,
    MAINTENANCE,
    ON_A_CLUSTER,
    ONE_ADMIN_ROUTE,
    OPTIONS,
    QUICK_START,
    README,
    TRY_THE_PLUGIN,
    WITH_HELM,
)
from tests.support.cluster import new_cluster
from tests.support.docnodes import cluster_walk
from tests.support.docpages import DOCS, blocks
from tests.support.docsetups import make_family, own_password
from tests.support.envtest import wait_until
from tests.support.examples import FOLDER, applied_files, header_commands
from tests.support.helm import CHART, HELM, NO_HELM, is_helm_3
from tests.support.lldap_session import log_in

pytestmark = [pytest.mark.slow, pytest.mark.envtest]

PAGES = [
    "quickstart.md",
    "run/troubleshooting.md",
    "run/uninstall.md",
    "run/install.md",
    "run/upgrade.md",
    "../CHANGELOG.md",
    "guides/tenants.md",
]
FIRST_PASSWORD = (
    "kubectl -n people get secret alice-password -o jsonpath={.data.password} | base64 -d"
)
DOCTOR = "kubectl -n lldap-operator exec deployment/lldap-operator -- lldap-operator doctor"
SWITCH, GENERATED_PASSWORDS = "### Switch to Helm", "## Generated passwords"
REASON = '{.status.conditions[?(@.type=="Ready")].reason}'
OBJECTS = "kubectl get lldap -A -o jsonpath={..metadata.uid}"
WHAT_STAYS = "kubectl get -A -o name namespaces,secrets,statefulsets,services"
WHAT_GOES = "kubectl get -A -o name crds,deployments,roles,clusterroles,validatingadmissionpolicies"


@pytest.fixture
def reader(tmp_path):
    with new_cluster() as cluster, cluster_walk(cluster, tmp_path) as walk:
        yield walk


def install(reader, installer):
    page, part = INSTALLERS[installer]
    reader.go(START, stop=WITH_HELM)
    reader.go(page, **part)


def install_sample_lldap(reader):
    """Follow "Install an lldap", whose reader keeps PASSWORD and skips the command `read`."""
    reader.shell.replacements |= {"PASSWORD=$(": "export PASSWORD=$(", "read -rs PASSWORD\n": ""}
    reader.go(QUICK_START, stop=ADD_PEOPLE)


def try_the_plugin(reader):
    code, output = reader.shell.run(TRY_THE_PLUGIN, reader._meanwhile)
    assert code == 0, output
    password = run(reader, FIRST_PASSWORD.replace("alice", "erik"))
    assert reader.nodes.lldap.login("erik", password) == 200


@pytest.mark.short
def test_readme_steps_lead_from_install_yaml_to_a_login_and_working_examples(reader):
    """The operator runs with the token of its service account, so only its Roles apply."""
    follow_default_route(reader)
    lldap = reader.nodes.lldap
    groups = log_in(lldap.lldap, "dana", PASSWORD).data('{user(userId: "dana") {groups {id}}}')
    assert len(groups["user"]["groups"]) == 1
    shown = "kubectl -n lldap-operator get deployment/lldap-operator -o jsonpath="
    assert run(reader, shown + "{.spec.replicas}/{..image}").startswith("2/registry.example.org/")

    examples = sorted(FOLDER.glob("*.yaml"))
    generating = [each for each in examples if applied_files(each)[0].parent != FOLDER]
    for example in (each for each in examples if each not in generating):
        run(reader, "\n".join(header_commands(example)))

    run(reader, "kubectl apply --server-side -f docs/examples/program.yaml")
    ready = '{.status.conditions[?(@.type=="Ready")]'
    run(reader, f"kubectl wait lldapuser/jellyfin --for=jsonpath='{ready}.reason}}'=Forbidden")
    message = run(reader, f"kubectl get lldapuser/jellyfin -o jsonpath='{ready}.message}}'")
    run(reader, re.search("`(kubectl apply .*?)`", message)[1])
    run(reader, "kubectl wait lldapuser/jellyfin --for=condition=Ready --timeout=60s")
    # An upgrade applies install.yaml again, which must not take the new permission away.
    run(reader, "kubectl apply --server-side --force-conflicts -f install.yaml")
    account = "system:serviceaccount:lldap-operator:lldap-operator"
    run(reader, f"kubectl auth can-i create secrets --as={account}")
    for example in generating:
        run(reader, "\n".join(header_commands(example)))

    manifest = reader.shell.folder / "dana.yaml"
    manifest.write_text(manifest.read_text().replace(PASSWORD, own_password("dana")))
    run(reader, "kubectl apply --server-side -f dana.yaml")
    wait_until(lambda: lldap.login("dana", own_password("dana")) == 200, "the new password works")
    run(reader, "kubectl delete -f dana.yaml")
    assert lldap.login("dana", own_password("dana")) == 401

    lock_out_retained_account_as_the_warning_advises(reader, manifest)


def lock_out_retained_account_as_the_warning_advises(reader, manifest):
    """Delete dana's LldapUser with Retain, and end her access without the plugin."""
    lldap = reader.nodes.lldap
    text = manifest.read_text()
    username = "  username: dana\n"
    manifest.write_text(text.replace(username, f"{username}  deletionPolicy: Retain\n"))
    run(reader, "kubectl apply --server-side -f dana.yaml")
    run(reader, "kubectl -n people wait --for=condition=Ready --timeout=60s lldapuser/dana")
    said = run(reader, "kubectl -n people delete lldapuser dana")
    assert lldap.login("dana", own_password("dana")) == 200

    field = re.search(r"Warning: .* apply the LldapUser again with (.*?)\. ", said)[1]
    manifest.write_text(manifest.read_text().replace(username, f"{username}  {field}\n"))
    run(reader, "kubectl apply --server-side -f dana.yaml")
    run(reader, f"kubectl -n people wait lldapuser/dana --for=jsonpath='{REASON}'=Disabled")
    assert lldap.login("dana", own_password("dana")) == 401


@pytest.mark.parametrize(
    ("start", "stop"),
    [
        ("### Settings in Git", "### Kustomize for one admin"),
        pytest.param("## Helm", "### Values", marks=pytest.mark.skipif(not HELM, reason=NO_HELM)),
    ],
    ids=["Kustomize", "Helm"],
)
def test_each_installer_installs_the_defaults_on_which_the_index_example_works(reader, start, stop):
    reader.go(INSTALL, stop="## Build the image")
    reader.go(OPTIONS, start=start, stop=stop)
    shown = "kubectl -n lldap-operator get deployments -o jsonpath={..spec.replicas}"
    assert run(reader, shown) == "2"

    reader.go(DOCS / "index.md")
    run(reader, "kubectl -n people wait --for=condition=Ready --timeout=60s lldapuser/finn")
    run(reader, "kubectl -n people wait --for=condition=GroupsReady --timeout=60s lldapuser/finn")
    assert reader.nodes.lldap.login("finn", "replace-this-password") == 200

    log_in(reader.nodes.lldap.lldap).create_user("hana", email="hana@example.org")
    run(reader, "sed s/finn/hana/ finn.yaml | kubectl apply --server-side -f -")
    run(reader, f"kubectl -n people wait lldapuser/hana --for=jsonpath='{REASON}'=NotAdopted")


def test_safeguards_keep_accounts_after_restriction_upgrade_and_new_address(reader):
    """The walk begins with the sample lldap, which has no admin besides the operator.

    Each `doctor --strict` of these pages must exit with 0, although the application jellyfin is in
    no group and the account wiki is in its deletion delay.
    """
    install_sample_lldap(reader)
    follow_default_route(reader)
    lldap = reader.nodes.lldap
    uuid = "kubectl -n people get lldapuser dana -o jsonpath={.status.uuid}"
    assert "note    admins: lldap has no admin" in run(reader, DOCTOR)
    before = run(reader, uuid)
    follow_production_page(reader)
    assert log_in(lldap.lldap, "grace", reader.shell.typed).rights() == "admin"
    run(reader, "kubectl delete namespace people --timeout=60s")
    assert lldap.login("dana", PASSWORD) == 200
    run(reader, "for name in people team-a team-b; do kubectl create namespace $name; done")
    reader.go(README, start=CREATE_USER, stop=ONE_ADMIN_ROUTE)
    assert run(reader, uuid) == before
    reader.go(INSTALL, start=GENERATED_PASSWORDS)
    reader.go(DOCS / "guides/passwords.md", stop="## Rotate a password")
    run(reader, "kubectl -n people delete lldapuser wiki --timeout=60s")

    restrict_namespaces(reader, reader.shell.folder)
    upgrade_restricted_operator(reader)
    reader.go(MAINTENANCE, stop="## A new address")
    with lldap.door() as new_address:
        edit_settings(reader.shell.folder, LLDAP_URL=new_address)
        reader.go(MAINTENANCE, start="## A new address")
        assert f"can log in at {new_address}" in reader._output
        for note in ("applications: .* jellyfin", "recycle bin: user wiki"):
            assert re.search(f"^note +{note}", reader._output, re.MULTILINE), reader._output
        run(reader, "kubectl -n people delete lldapuser dana --timeout=60s")
    assert lldap.login("dana", PASSWORD) == 200


def test_quickstart_uninstall_and_reinstall_pages_work_in_sequence(reader):
    in_other_tests = ("run/production.md", "run/settings.md", "run/maintenance.md", "start.md")
    in_other_tests += ("run/install-options.md",)
    assert {DOCS / page for page in (*PAGES, *in_other_tests)} == ON_A_CLUSTER
    _, trouble, uninstall, _, *again = (DOCS / page for page in PAGES)
    run(reader, "kubectl create namespace auth")
    install_sample_lldap(reader)
    install(reader, "raw manifest")
    reader.go(QUICK_START, start=ADD_PEOPLE)
    lldap, password = reader.nodes.lldap, run(reader, FIRST_PASSWORD)
    assert log_in(lldap.lldap, "alice", password).rights() == "admin"
    try_the_plugin(reader)
    reader.go(trouble)
    run_what_sentences_name(reader)
    before = run(reader, WHAT_STAYS)
    reader.go(uninstall)
    assert lldap.login("alice", password) == 200, "the uninstall took somebody away"
    assert run(reader, WHAT_STAYS) == before
    assert "lldap-operator" not in run(reader, WHAT_GOES)
    run(reader, "kubectl delete namespace lldap-operator people")
    install(reader, "Kustomize")
    reader.go(OPTIONS, start="### With Kustomize or Helm", stop="## The setup for one admin")
    for page in again:
        reader.go(page)


@pytest.mark.skipif(not HELM, reason=NO_HELM)
def test_helm_page_installs_and_uninstalls_two_releases(reader):
    install(reader, "Helm")
    make_family(reader.nodes.lldap.lldap, Argon2(permits=1))
    try_the_plugin(reader)
    reader.go(OPTIONS, start="### Values", stop=SWITCH)
    left = run(reader, "kubectl -n lldap-operator get -o name secrets,deployments")
    assert left.split() == ["secret/lldap-operator"]


@pytest.mark.skipif(not HELM, reason=NO_HELM)
def test_switching_from_kustomize_to_helm_keeps_objects_and_allows_upgrade(reader):
    install(reader, "Kustomize")
    make_family(reader.nodes.lldap.lldap, Argon2(permits=1))
    try_the_plugin(reader)
    before = run(reader, OBJECTS), reader.nodes.lldap.directory()
    (values,) = (block for block in blocks(START) if block.file)
    (reader.shell.folder / values.file).write_text(values.text)
    if is_helm_3():
        above_the_block = OPTIONS.read_text().partition(SWITCH)[2].partition("```")[0]
        assert "With Helm 3, leave out `--force-conflicts`" in above_the_block
        reader.shell.replacements[" --force-conflicts"] = ""
    run(reader, "kubectl apply --server-side --force-conflicts -f deploy/generated-passwords.yaml")
    reader.go(OPTIONS, start=SWITCH, stop=GENERATED_PASSWORDS)
    roles = run(reader, "kubectl get -o name clusterroles,clusterrolebindings")
    assert "generated-passwords" not in roles
    run(reader, "kubectl lldap doctor")
    assert (run(reader, OBJECTS), reader.nodes.lldap.directory()) == before

    newer = shutil.copytree(CHART, reader.shell.folder / "newer")
    crd = newer / "files/crds/lldapusers.yaml"
    crd.write_text(crd.read_text().replace("name: Email", "name: Mail"))
    upgrade = "helm upgrade lldap-operator newer -n lldap-operator -f values.yaml"
    if not is_helm_3():
        code, output = reader.shell.run(upgrade, lambda: None)
        assert code == 1
        assert "conflict" in output
        (flags,) = re.findall(r"With Helm 4, add `(.*?)` to later upgrades", OPTIONS.read_text())
        upgrade += f" {flags}"
    run(reader, upgrade)
    assert "Mail" in run(reader, "kubectl get crds -o jsonpath={..additionalPrinterColumns}")


@pytest.mark.skipif(not HELM, reason=NO_HELM)
def test_start_page_installation_recovers_from_deleted_namespaces_and_uninstalls(reader):
    run(reader, "kubectl create namespace auth")
    reader.go(START, stop=ADOPT)
    lldap = reader.nodes.lldap
    make_family(lldap.lldap, Argon2(permits=1))
    reader.go(START, start=ADOPT, stop=BACK_OUT)
    run(reader, "kubectl delete namespace people --timeout=60s")
    run(reader, APPLY_AGAIN)
    run(reader, "until kubectl -n people get lldapgroup/default--lldap-admin; do sleep 0.2; done")
    run(reader, "kubectl -n people wait --for=condition=GroupsReady lldapuser/alice")
    assert "nothing is wrong" in run(reader, "kubectl lldap doctor")
    run(reader, "kubectl delete namespace lldap-operator --timeout=60s")
    reader.nodes.look()
    reader.shell.replacements["kubectl create namespace people\n"] = ""
    reader.go(START, stop=ADOPT)
    assert "nothing is wrong" in run(reader, "kubectl lldap doctor")
    reader.go(START, start=BACK_OUT)
    reader.go(OPTIONS, start="### Uninstall", stop=SWITCH)
    assert "lldap-operator" not in run(reader, WHAT_GOES)
    assert log_in(lldap.lldap, "alice", own_password("alice")).rights() == "admin"


def upgrade_restricted_operator(reader):
    """Upgrade the raw manifest, with the two options that the page names below its commands."""
    page = DOCS / "run/upgrade.md"
    (commands,) = (block.text for block in blocks(page) if "-f install.yaml" in block.text)
    options = re.findall(r"`(-[fl] [^`]+)`", page.read_text())
    assert len(options) == 2
    run(reader, commands.replace("-f install.yaml", " ".join(("-f install.yaml", *options))))


def run_what_sentences_name(reader):
    """Run the manual's inline kubectl commands in one shell, and assert that none prints an error.

    Each command is echoed first. Exit code 1 is allowed, because a grep in a pipe may find nothing.
    """
    commands = sorted(kubectl_commands())
    assert len(commands) > 10
    text = "\n".join(f"echo {quote(f'$ {each}')}; {each} || [ $? = 1 ]" for each in commands)
    _, output = reader.shell.run(text, reader._meanwhile)
    assert not re.search("^(error|unable)", output, re.MULTILINE | re.IGNORECASE), output
    assert output.count("$ kubectl") == len(commands), output


def run(reader, command):
    code, output = reader.shell.run(command, lambda: None)
    assert code == 0, output
    return output

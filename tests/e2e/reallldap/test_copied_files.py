"""Copies the manual's files for a second person or application, and tries the logins afterwards.

The API server, kubectl and lldap are real.
"""

import itertools
import re
from typing import NamedTuple

import pytest
import yaml

from controller.api.names import RESET_PASSWORD_ANNOTATION
from tests.docs.readme import PASSWORD
from tests.docs.sections import CREATE_USER, ONE_ADMIN_ROUTE, README
from tests.e2e.reallldap.admin import APPLY, Admin, admin_of_new_cluster
from tests.e2e.reallldap.ldap import binds
from tests.e2e.reallldap.servers import needs_newest
from tests.support.docpages import DOCS, blocks
from tests.support.envtest import wait_until
from tests.support.manifestfiles import secret, user

pytestmark = [needs_newest, pytest.mark.slow, pytest.mark.envtest]

MANAGE, INITIAL = "Manage", "InitialOnly"
IN_GROUPS = "kubectl wait --for=condition=GroupsReady --timeout=60s"
HIS = "what only erik knows"
NUMBERS = itertools.count()


@pytest.fixture(scope="module", params=[Admin.install_as_in_readme, Admin.install_for_one_admin])
def admin(request, tmp_path_factory):
    with admin_of_new_cluster(tmp_path_factory.mktemp("admin")) as admin:
        request.param(admin)
        yield admin


def logs_in(admin, name, password):
    return binds(admin.server.ldap_port, name, password)


def read_files(admin, command, *files):
    """Run `validate` or `plan` on the files. The operator's Pod gets them on standard input."""
    names = " ".join(files)
    if admin.has_plugin:
        return admin.type(f"{admin.program} {command} {names} || test $? = 1")
    joined = f'for file in {names}; do echo ---; cat "$file"; done'
    return admin.type(f"{joined} | {admin.program} {command} - || test $? = 1")


def test_deleting_a_copy_of_the_readmes_file_leaves_the_other_person_in_the_group(admin):
    admin.reader.go(README, start=CREATE_USER, stop=ONE_ADMIN_ROUTE)
    admin.type("mkdir team && cp engineering.yaml dana.yaml team")
    admin.type(f"sed 's/dana/erik/g; s/Dana/Erik/; s/{PASSWORD}/{HIS}/' dana.yaml > team/erik.yaml")
    assert "3 objects, 0 mistakes, 0 warnings" in read_files(admin, "validate", "team/*.yaml")
    admin.type(f"{APPLY} team && {IN_GROUPS} -n people lldapuser/erik")
    admin.wait_for_members("engineering", "dana", "erik")
    assert not logs_in(admin, "dana", HIS)

    admin.type("kubectl delete -f team/dana.yaml --timeout=60s")
    admin.type("kubectl -n people wait --for=condition=Ready --timeout=5s lldapgroup/engineering")
    assert logs_in(admin, "erik", HIS)
    # With the setup for one admin, dana keeps her access during the deletion delay.
    admin.wait_for_members("engineering", "erik", *["dana"] * admin.has_plugin)
    assert logs_in(admin, "dana", PASSWORD) == admin.has_plugin


def test_deleting_one_applications_file_leaves_the_other_application_in_the_group(admin):
    home = "people" if admin.has_plugin else "lldap-operator"
    for block in blocks(DOCS / "guides/applications.md"):
        if block.file:
            text = block.text.replace("namespace: lldap-operator", f"namespace: {home}")
            (admin.folder / block.file).write_text(text)
    if not admin.has_plugin:
        admin.type(f"{APPLY} deploy/generated-passwords.yaml")
    admin.type("kubectl create namespace apps && sed s/wiki/chat/g wiki.yaml > chat.yaml")
    admin.type(f"{APPLY} lldap-strict-readonly.yaml -f wiki.yaml -f chat.yaml")
    admin.type(f"{IN_GROUPS} -f wiki.yaml -f chat.yaml")
    admin.type("kubectl wait --for=condition=Ready --timeout=60s -f wiki.yaml -f chat.yaml")
    generated = yaml.safe_load(admin.type("kubectl -n apps get secret svc-chat-password -o yaml"))
    assert generated["metadata"]["annotations"]["reloader.stakater.com/match"] == "true"

    admin.type("kubectl delete -f wiki.yaml --timeout=60s")
    allowed = f"kubectl -n {home} get lldapgroup default--lldap-strict-readonly -o yaml"
    assert yaml.safe_load(admin.type(allowed))["spec"]["allowedNamespaces"] == ["apps"]
    # The account of the wiki stays too, because its file says Retain.
    admin.wait_for_members("lldap_strict_readonly", "svc-chat", "svc-wiki")


class Person:
    """A person's file, which has a Secret and an LldapUser."""

    def __init__(self, admin, name, policy):
        self.admin = admin
        self.name = name
        self.policy = policy
        self.file = f"{name}.yaml"
        self.secret_name = self.reference = f"{name}-password"
        self.passwords = [f"the first password of {name}"]

    def save(self):
        password = secret(self.secret_name, stringData={"password": self.passwords[-1]})
        password["metadata"]["namespace"] = "people"
        spec = {"passwordPolicy": self.policy, "passwordSecretRef": {"name": self.reference}}
        documents = [password, user(self.name, "people", **spec)]
        (self.admin.folder / self.file).write_text(yaml.safe_dump_all(documents))

    def apply(self):
        self.save()
        self.admin.type(f"{APPLY} {self.file}")
        reason = "Verified" if self.secret_name == self.reference else None
        self._wait('conditions[?(@.type=="Ready")].reason', reason)

    def give_new_password(self):
        """Change the Secret, and request a reset if the policy is InitialOnly."""
        self.passwords.append(f"the next password of {self.name}")
        self.apply()
        if self.policy == INITIAL:
            reset = f"lldapuser {self.name} {RESET_PASSWORD_ANNOTATION}=1"
            self.admin.type(f"kubectl -n people annotate {reset}")
            self._wait("passwordResetAt", "1")

    def _wait(self, field, value):
        condition = f"jsonpath='{{.status.{field}}}'" + (f"={value}" if value else "")
        self.admin.type(f"kubectl -n people wait lldapuser/{self.name} --for={condition}")


class Slip(NamedTuple):
    """A copy of a file in which the Secret's name, the reference to it, or both are unchanged."""

    kept: tuple[str, ...]
    is_applied: bool
    command: str
    """The command whose advice the admin follows. `plan` gets only the copy."""
    policies: tuple[str, str] = MANAGE, MANAGE


BOTH, NAME, REFERENCE = ("secret_name", "reference"), ("secret_name",), ("reference",)
SLIPS = [
    *(Slip(BOTH, True, command) for command in ("validate", "plan", "doctor")),
    *(Slip(kept, False, command) for kept in (BOTH, NAME) for command in ("validate", "plan")),
    Slip(REFERENCE, False, "validate"),
    Slip(REFERENCE, True, "doctor"),
    Slip(NAME, True, "validate"),
    Slip(REFERENCE, False, "validate", (MANAGE, INITIAL)),
    Slip(BOTH, False, "plan", (MANAGE, INITIAL)),
    *(Slip(BOTH, True, command, (MANAGE, INITIAL)) for command in ("validate", "doctor")),
    Slip(BOTH, True, "validate", (INITIAL, INITIAL)),
]


def advice_of(admin, command, original, copy):
    if command == "doctor":
        return "".join(re.findall("shared passwords: .*\n.*", admin.doctor()))
    files = [copy.file] if command == "plan" else [original.file, copy.file]
    return "".join(re.findall("warning: .*", read_files(admin, command, *files)))


@pytest.mark.parametrize("slip", SLIPS, ids=lambda slip: re.sub(r"\W+", " ", str(tuple(slip))))
@pytest.mark.sampled(every=4, ci=4)
def test_each_password_opens_only_its_own_account_after_following_the_advice(admin, slip):
    """The admin takes only the steps that the advice names, and applies only the changed files."""
    number = next(NUMBERS)
    lea = Person(admin, f"lea{number}", slip.policies[0])
    tim = Person(admin, f"tim{number}", slip.policies[1])
    lea.apply()
    for field in slip.kept:
        setattr(tim, field, lea.secret_name)
    tim.save()
    if slip.is_applied:
        tim.apply()

    advice = advice_of(admin, slip.command, lea, tim)
    if re.search("a Secret of its own|in the copy, also in passwordSecretRef", advice):
        tim.secret_name = tim.reference = f"{tim.name}-password"
    tim.apply()
    if slip.is_applied and "every account that has read this Secret a new password" in advice:
        lea.give_new_password()
        tim.give_new_password()

    def working():
        tries = itertools.product((lea.name, tim.name), (*lea.passwords, *tim.passwords))
        return {each for each in tries if logs_in(admin, *each)}

    expected = {(each.name, each.passwords[-1]) for each in (lea, tim)}
    wait_until(lambda: working() == expected, "each password opens only its own account", 60)
    assert advice_of(admin, slip.command, lea, tim) == ""

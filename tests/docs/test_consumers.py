"""Tests the manual's LDAP filters and application settings against a real lldap."""

import base64
import re
from contextlib import ExitStack, closing

import pytest
import yaml

from tests.docs.applications import (
    CONFIGURATION,
    Application,
    fill_in,
    guide_block,
    manifests_of_authelia,
)
from tests.e2e.reallldap.__main__ import real_bed
from tests.e2e.reallldap.bed import LldapAdmin
from tests.e2e.reallldap.ldap import BASE, binds
from tests.e2e.reallldap.servers import VERSIONS, needs_servers, running_lldap
from tests.support.docpages import DOCS, ROOT, pages
from tests.support.docsetups import install
from tests.support.lldap_session import log_in
from tests.support.migration import apply_text

RECIPES = (DOCS / "guides/application-recipes.md").read_text()
FILTER_START = re.compile(r"\((?:[&|!]\(|(?:memberOf|objectClass|uid|mail)=)", re.IGNORECASE)
IDENTIFYING_SETTING = re.compile(
    r"(?:(?:Username|Uid|Identifier) Attribute:|username-attribute|UsernameAttr"
    r'|(?:result_attribute|pass_attrs|username) =) "?(\w+)'
)
INSUFFICIENT_ACCESS = 50


def filters_in(text):
    """Yield each whole LDAP filter of a text."""
    # Join YAML strings that continue on the next line after a backslash.
    text = re.sub(r"\\\n *", "", text)
    position = 0
    while found := FILTER_START.search(text, position):
        position, depth = found.start() + 1, 1
        while depth:
            depth += {"(": 1, ")": -1}.get(text[position], 0)
            position += 1
        yield text[found.start() : position]


FILTERS = sorted(
    {each for page in [*pages(), ROOT / "README.md"] for each in filters_in(page.read_text())}
)


def settings_of_authelia(bed):
    """Return the LDAP settings that the guide's Deployment passes to Authelia from the Secret."""
    deployment = yaml.safe_load(guide_block("secretKeyRef"))
    pod = deployment["spec"]["template"]["spec"]
    (container,), (volume,) = pod["containers"], pod["volumes"]
    secret = bed.get("Secret", volume["secret"]["secretName"], "auth")
    assert secret["metadata"]["annotations"]["reloader.stakater.com/match"] == "true"
    found = {}
    for each in container["env"]:
        if "value" in each:
            key = each["value"].removeprefix(container["volumeMounts"][0]["mountPath"] + "/")
        else:
            reference = each["valueFrom"]["secretKeyRef"]
            assert reference["name"] == secret["metadata"]["name"]
            key = reference["key"]
        name = each["name"].removeprefix("AUTHELIA_AUTHENTICATION_BACKEND_LDAP_")
        found[name] = base64.b64decode(secret["data"][key]).decode()
    return found


@pytest.fixture(scope="module", params=VERSIONS or [""])
def site(request):
    """Set up Authelia's account as the guide describes, on a real lldap with four existing users.

    Yield the bed, an LDAP connection that is bound as Authelia, and the LDAP port.
    """
    with ExitStack() as stack:
        url, port = stack.enter_context(running_lldap(request.param))
        bed = stack.enter_context(real_bed(url, None))
        admin = LldapAdmin(bed)
        for name in ("ann", "sam", "eve", "boss"):
            admin.make_user(name, f"{name}@example.org")
        admin.add("boss", 1)
        for group in ("family", "films"):
            admin.make_group(group, "ann", "sam", "eve")
        install(bed, LLDAP_LDAP_URL=f"ldap://127.0.0.1:{port}", LLDAP_BASE_DN=BASE)
        apply_text(bed, manifests_of_authelia())
        bed.run(3)
        settings = settings_of_authelia(bed)
        assert settings["ADDRESS"] == f"ldap://127.0.0.1:{port}"
        assert settings["USER"] == f"uid=svc-authelia,ou=people,{settings['BASE_DN']}"
        application = stack.enter_context(closing(Application(port)))
        assert application.bind("svc-authelia", settings["PASSWORD_FILE"])
        yield bed, application, port


def test_ldap_filters_extracted_from_manual_include_the_authelia_filter():
    assert len(FILTERS) >= 5
    config = yaml.safe_load(guide_block(CONFIGURATION))
    assert config["authentication_backend"]["ldap"]["users_filter"] in FILTERS


def test_each_application_recipe_contains_a_tested_ldap_filter():
    _, *sections = RECIPES.split("\n## ")
    assert [any(each in section for each in FILTERS) for section in sections] == [True] * 7


@pytest.mark.slow
@needs_servers
def test_gitea_filter_does_not_match_user_by_email_address(site):
    query = next(filters_in(RECIPES.partition("## Gitea")[2]))
    assert not site[1]._values(fill_in(query, "ann@example.org"), "uid")


@pytest.mark.slow
@needs_servers
def test_user_can_change_cn_but_no_attribute_that_recipes_use_as_identifier(site):
    bed, application, _ = site
    recipes = RECIPES.split("\n## ")[1:]
    assert all(IDENTIFYING_SETTING.search(each) for each in recipes)
    identifying = {"entryuuid", *IDENTIFYING_SETTING.findall(RECIPES)}
    LldapAdmin(bed).make_user("ida", "ida@example.org")
    assert application.set_password("ida", "what ida chose") == 0
    session = log_in(bed.lldap, "ida", "what ida chose")

    def read():
        return {name: application._values("(uid=ida)", name) for name in {*identifying, "cn"}}

    before = read()
    assert all(before[name] for name in identifying)
    schema = session.data("{schema {userSchema {attributes {name}}}}")["schema"]["userSchema"]
    for name in identifying | {each["name"] for each in schema["attributes"]}:
        user = {"id": "ida", "insertAttributes": [{"name": name, "value": ["boss"]}]}
        session.send("mutation($u: UpdateUserInput!) {updateUser(user: $u) {ok}}", u=user)
    assert {name for name, values in read().items() if values != before[name]} == {"cn"}
    assert "cn" not in identifying


@pytest.mark.slow
@needs_servers
def test_documented_ldap_filters_exclude_disabled_expired_and_deleted_users(site):
    bed, application, _ = site
    people = {"ann", "sam", "eve", "dan"}
    bed.group("family", "people")
    bed.group("films", "people")
    bed.user("dan", "people", groups=["family", "films"])
    bed.run(5)

    def found():
        return {
            each: {name for name in people if application.finds(each, name)} for each in FILTERS
        }

    assert found() == dict.fromkeys(FILTERS, people)
    bed.user("sam", "people", passwordPolicy="Ignore", disabled=True)
    bed.user("eve", "people", passwordPolicy="Ignore", expiresAt="2001-01-01")
    bed.delete("LldapUser", "dan", "people")
    bed.run(400, step=50)
    assert bed.ready("LldapUser", "sam", "people") == ("True", "Disabled")
    assert bed.ready("LldapUser", "eve", "people") == ("True", "Expired")
    assert found() == {each: {"ann"} for each in FILTERS}
    assert application.finds("(objectClass=person)", "sam"), "which is why a filter is needed"
    assert application.finds("(objectClass=person)", "dan"), "he is in the recycle bin"


@pytest.mark.slow
@needs_servers
def test_authelia_account_can_set_user_passwords_but_not_admin_passwords(site):
    _, application, port = site
    assert application.set_password("ann", "chosen in Authelia") == 0
    assert binds(port, "ann", "chosen in Authelia")
    assert application.set_password("boss", "chosen in Authelia") == INSUFFICIENT_ACCESS

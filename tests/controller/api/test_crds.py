"""What specs the CRDs let through and refuse, on both API servers.

The tables are read by Python too, without a server: both must decide alike.
"""

import pytest
from hypothesis import HealthCheck, given, settings
from hypothesis import strategies as st

from controller.api import (
    LLDAP_ATTRIBUTE_SCHEMA,
    LLDAP_GROUP,
    LLDAP_USER,
    InvalidSpec,
)
from tests.controller.api.specs import (
    ACCEPTED,
    REFUSED,
)
from tests.controller.crd_samples import (
    DRY_RUN,
    PARSERS,
    attributes,
    case_id,
    changed,
)
from tests.support.envtest import manifest

accepted_cases = pytest.mark.parametrize(("kind", "changes"), ACCEPTED, ids=case_id)
refused_cases = pytest.mark.parametrize(("kind", "changes", "field", "says"), REFUSED, ids=case_id)


@accepted_cases
def test_what_the_crds_let_through_can_be_read(kind, changes):
    PARSERS[kind]({"spec": changed(kind, changes)})


@refused_cases
def test_what_the_crds_refuse_is_an_invalid_spec(kind, changes, field, says):
    with pytest.raises(InvalidSpec) as refused:
        PARSERS[kind]({"spec": changed(kind, changes)})
    assert refused.value.field == field


@accepted_cases
def test_the_crds_let_through(admin, kind, changes):
    answer = admin.create(kind, manifest(kind, DRY_RUN, changed(kind, changes)), dryRun="All")
    assert (answer.status, answer.warning) == (201, ""), answer.body


@refused_cases
def test_the_crds_refuse_and_say_what_to_do(admin, kind, changes, field, says):
    answer = admin.create(kind, manifest(kind, DRY_RUN, changed(kind, changes)), dryRun="All")
    assert answer.status == 422
    assert says in answer.causes.get(field, ""), answer.causes


# Texts near the edges of every pattern: what RE2 and Python might read differently.
EDGES = (
    "aZ0@.-_/ \t\n\r\u000b\u001c\u0085\u00a0\u00ad\u1680\u200b\u2028\u3000\ufeff\u00e9\u017f\u212a"
)
bits = st.text(EDGES, max_size=2)
texts = st.text(EDGES, max_size=12) | st.builds("a{}@b{}.c{}".format, bits, bits, bits)


@pytest.mark.parametrize(
    ("kind", "field"),
    [
        (LLDAP_USER, "username"),
        (LLDAP_USER, "email"),
        (LLDAP_GROUP, "displayName"),
        (LLDAP_ATTRIBUTE_SCHEMA, "attributeName"),
    ],
)
@settings(suppress_health_check=[HealthCheck.function_scoped_fixture])
@given(text=texts)
def test_python_and_the_server_agree_about_any_text(admin, kind, field, text):
    obj = manifest(kind, DRY_RUN, changed(kind, {field: text}))
    assert admin.create(kind, obj, dryRun="All").ok is readable(kind, obj)


@settings(suppress_health_check=[HealthCheck.function_scoped_fixture])
@given(names=st.lists(st.sampled_from(["a", "A", "b", "mail", "UUID", "a_b", "kubernetes-owner"])))
def test_python_and_the_server_agree_about_any_attributes(admin, names):
    obj = manifest(LLDAP_USER, DRY_RUN, changed(LLDAP_USER, attributes(*names)))
    assert admin.create(LLDAP_USER, obj, dryRun="All").ok is readable(LLDAP_USER, obj)


def readable(kind, obj):
    try:
        PARSERS[kind](obj)
    except InvalidSpec:
        return False
    return True

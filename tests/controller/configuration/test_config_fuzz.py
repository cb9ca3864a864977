"""Fuzz tests that `load` returns a Config or raises ConfigError, and never quotes a secret."""

import tempfile
from pathlib import Path

from hypothesis import given
from hypothesis import strategies as st

from controller.configuration.config import VARIABLES, Config, ConfigError, load

CANARY = "S3cr3t-CANARY"
NAMES = [name.upper() for name in VARIABLES]
# An environment variable cannot contain NUL. Python decodes invalid UTF-8 in a variable to lone
# surrogates, so the generated texts include surrogates.
TEXTS = st.text(st.characters(exclude_characters="\0"), max_size=40)
NEAR = st.sampled_from(
    [
        "http://[::1", "http://a:b@c", "https://lldap:0", "http://\u0130.example", "1e309", "nan",
        "-0", "\u0663", "+7", "0x10", "10 000", "true ", "TRUE", "a,,b", ",", "*", "0", "[::]:443",
        ":99999", ":8443", "/", "/dev/null", "/proc/self/mem", ".", "\ud800", "A" * 300,
    ]
)  # fmt: skip
VALUES = st.one_of(TEXTS, NEAR)


DETECTED = {"pod_namespace": "lldap-system", "pod_name": "operator-0"}


def mistakes(environ, flags):
    """Return the text of the ConfigError, or "" if the configuration is valid.

    If the error names no variable or an unknown variable, return a text that contains CANARY, so
    that the calling test fails.
    """
    try:
        config = load({"LLDAP_URL": "http://lldap", **environ}, flags, DETECTED)
    except ConfigError as error:
        named = {mistake[0] for mistake in error.mistakes}
        return str(error) if named and named <= set(NAMES) else f"{CANARY}: {named}"
    return "" if isinstance(config, Config) else CANARY


@given(
    st.dictionaries(st.sampled_from(NAMES), VALUES, max_size=8),
    st.dictionaries(st.sampled_from([name.lower() for name in NAMES]), VALUES, max_size=5),
)
def test_load_neither_crashes_nor_leaks_password_on_random_variables_and_flags(environ, flags):
    assert CANARY not in mistakes({"LLDAP_ADMIN_PASSWORD": CANARY, **environ}, flags)


FILES = sorted(name for name in NAMES if name.endswith("_FILE"))


@given(st.sampled_from(FILES), st.binary(max_size=80))
def test_load_neither_crashes_nor_leaks_content_on_random_files(name, content):
    with tempfile.TemporaryDirectory() as folder:
        path = Path(folder) / "file"
        path.write_bytes(CANARY.encode() + content)
        beside = {} if name == "LLDAP_ADMIN_PASSWORD_FILE" else {"LLDAP_ADMIN_PASSWORD": "x" * 8}
        assert CANARY not in mistakes({name: str(path), **beside}, {})

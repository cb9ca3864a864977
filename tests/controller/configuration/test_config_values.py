"""Tests for the values that each configuration variable accepts and rejects."""

import pytest
from cryptography.hazmat.primitives import serialization

from controller.configuration import values
from controller.configuration.config import VARIABLES, CredentialsError, ignored_variables, load
from tests.controller.configuration.loading import DETECTED, SECRET, made, mistakes
from tests.support.certificates import Authority


def test_valid_lldap_url_is_accepted_and_trailing_slash_is_stripped():
    for url in ("http://lldap:17170", "HTTPS://lldap/sub/", "http://[::1]:17170/"):
        assert made(LLDAP_URL=url).lldap_url == url.rstrip("/")


def test_lldap_url_with_invalid_port_is_rejected():
    for url in ("http://lldap:$PORT", "http://lldap:99999"):
        assert "its host or port cannot be read" in mistakes(LLDAP_URL=url)["LLDAP_URL"]


def test_lldap_url_with_password_is_rejected_without_quoting_password():
    url = f"http://admin:{SECRET}@lldap"
    assert "user name or password" in mistakes(LLDAP_URL=url)["LLDAP_URL"]


@pytest.mark.parametrize(
    "name", ["LLDAP_ADMIN_PASSWORD_FILE", "LLDAP_PASSWORD_HASH_KEY_FILE", "LLDAP_CA_FILE"]
)
def test_config_error_does_not_quote_secret_given_instead_of_file_path(name):
    for path in (SECRET, SECRET + "\0"):
        assert "the file that it names cannot be read" in mistakes(**{name: path})[name]


def test_admin_password_keeps_spaces_and_drops_trailing_newlines(tmp_path):
    assert made(LLDAP_ADMIN_PASSWORD=" sec ret \r\n").admin_passwords()[0] == " sec ret "
    file = tmp_path / "password"
    for content, password in {
        b"secret": "secret",
        b"secret\n": "secret",
        b"secret\r\n": "secret",
        b"secret\n\n": "secret",
        "pässword\r\n".encode("utf-8-sig"): "pässword",
        "pässword\r\n".encode("utf-16"): "pässword",
        b"two\nlines\n": "two\nlines",
        b" sec ret ": " sec ret ",
        "pässword\n".encode(): "pässword",
    }.items():
        file.write_bytes(content)
        assert values.password_readings(values.read_password(file))[0] == password
    for content in (b"", b"\n", b"\r\n", b"\xff\xfe", b"\xe4\n"):
        file.write_bytes(content)
        with pytest.raises(ValueError, match=r"Write the password"):
            values.read_password(file)


def test_admin_password_rereads_password_file_on_every_call(tmp_path):
    file = tmp_path / "password"
    file.write_text("first\n")
    environ = {"LLDAP_URL": "http://lldap", "LLDAP_ADMIN_PASSWORD_FILE": str(file)}
    config = load(environ, {}, DETECTED)
    assert config.admin_passwords()[0] == "first"
    assert "Leave one" in mistakes(**environ)["LLDAP_ADMIN_PASSWORD"]
    file.write_text("second\n")
    assert config.admin_passwords()[0] == "second"
    file.unlink()
    with pytest.raises(CredentialsError, match="LLDAP_ADMIN_PASSWORD_FILE"):
        config.admin_passwords()
    assert made().admin_passwords() == (SECRET,)
    assert made(LLDAP_ADMIN_PASSWORD="pasted ").admin_passwords() == ("pasted ", "pasted")


def test_hash_key_file_needs_at_least_32_bytes_including_newlines(tmp_path):
    file = tmp_path / "key"
    file.write_bytes(b"\n" * 31)
    found = mistakes(LLDAP_PASSWORD_HASH_KEY_FILE=str(file))
    assert "31 bytes" in found["LLDAP_PASSWORD_HASH_KEY_FILE"]

    file.write_bytes(b"\xff" * 31 + b"\n")
    path = made(LLDAP_PASSWORD_HASH_KEY_FILE=str(file)).lldap_password_hash_key_file
    assert values.read_hash_key(path) == b"\xff" * 31 + b"\n"


def test_ca_file_is_rejected_unless_it_contains_pem_certificate(tmp_path):
    file = tmp_path / "ca.pem"
    file.write_text("no certificate")
    assert "PEM" in mistakes(LLDAP_CA_FILE=str(file))["LLDAP_CA_FILE"]

    file.write_bytes(Authority("ca").pem)
    assert made(LLDAP_CA_FILE=str(file)).lldap_ca_file == file


@pytest.mark.parametrize(
    ("name", "text"),
    [
        ("LLDAP_URL", "lldap:17170"),
        ("LLDAP_URL", "http://"),
        ("LLDAP_URL", "http://lldap:99999"),
        ("LLDAP_URL", "http://lldap/?"),
        ("LLDAP_URL", "http://lldap/#x"),
        ("LLDAP_URL", "http://lldap\n/"),
        ("LLDAP_URL", "http://[::1"),
        ("LLDAP_INSTANCE", "a" * 41),
        ("LLDAP_INSTANCE", "a\nb"),
        ("WATCH_NAMESPACES", "team-a,-b"),
        ("WATCH_NAMESPACES", ","),
        ("POD_NAMESPACE", "a.b"),
        ("POD_NAME", "a\tb"),
        ("LEASE_NAME", "a..b"),
        ("LLDAP_CLUSTER_ID", "two words"),
        ("LLDAP_DEAD_CLUSTERS", "a/b"),
        ("LLDAP_LDAP_URL", "http://lldap:3890"),
        ("LLDAP_LDAP_URL", "ldap://lldap:3890/dc=example"),
        ("LLDAP_BASE_DN", "example.com"),
        ("LLDAP_USER_OBJECT_CLASSES", "posix Account"),
        ("LLDAP_GROUP_OBJECT_CLASSES", "posixGroup,1a"),
        ("LLDAP_ALLOW_UNMANAGED_REFERENCES", "maybe"),
        ("WATCH_NAMESPACES", " "),
        ("LLDAP_MAX_DELETIONS_PER_MINUTE", "1.5"),
        ("RESYNC_SECONDS", "1h30"),
        ("RESYNC_SECONDS", "1M"),
        ("RESYNC_SECONDS", "99999d"),
        ("RESYNC_SECONDS", "\u0661\u0660"),
        ("WORKERS", "1001"),
        ("WORKERS", "4 4"),
        ("LEASE_SECONDS", "15.5"),
        ("RETRY_SECONDS", "0"),
        ("METRICS_ADDRESS", "localhost"),
        ("METRICS_ADDRESS", ":65536"),
        ("METRICS_ADDRESS", "::1:8080"),
        ("LOG_LEVEL", "loud"),
        ("LOG_FORMAT", "xml"),
    ],
)
def test_invalid_value_is_rejected_with_name_of_its_variable(name, text):
    assert list(mistakes(**{name: text})) == [name]


@pytest.mark.parametrize(
    ("text", "address"),
    [(":8080", ("", 8080)), ("[::1]:8080", ("::1", 8080)), ("localhost:0", ("localhost", 0))],
)
def test_metrics_address_is_parsed_into_host_and_port(text, address):
    found = made(METRICS_ADDRESS=text).metrics_address
    assert (found, str(found)) == (address, text)


@pytest.mark.parametrize(
    ("environ", "name", "says"),
    [
        ({"RENEW_SECONDS": "15"}, "RENEW_SECONDS", "less than 15"),
        ({"RENEW_SECONDS": "2.4"}, "RETRY_SECONDS", "less than 2"),
        ({"CALL_SECONDS": "12.1"}, "CALL_SECONDS", " = 12.00, so"),
        ({"LLDAP_ADMIN_PASSWORD": "\udcff"}, "LLDAP_ADMIN_PASSWORD", "UTF-8"),
        ({"METRICS_ADDRESS": "127.0.0.1:8081"}, "HEALTH_ADDRESS", "another port"),
        (
            {"LLDAP_CLUSTER_ID": "a", "LLDAP_DEAD_CLUSTERS": "b,a"},
            "LLDAP_DEAD_CLUSTERS",
            "this cluster",
        ),
    ],
)
def test_contradictory_settings_are_rejected_with_explanation(environ, name, says):
    assert says in mistakes(**environ)[name]


def test_metrics_tls_requires_matching_certificate_and_key(tmp_path):
    certificate, key, other = (tmp_path / name for name in ("tls.crt", "tls.key", "other.key"))
    authority = Authority("ca")
    authority.issue(certificate, other)
    authority.issue(certificate, key)
    both = {"METRICS_TLS_CERT_FILE": str(certificate), "METRICS_TLS_KEY_FILE": str(key)}
    assert made(**both, METRICS_AUTH="true").metrics_auth

    for environ, name, says in [
        ({"METRICS_TLS_CERT_FILE": str(certificate)}, "METRICS_TLS_KEY_FILE", "is not set"),
        ({"METRICS_TLS_KEY_FILE": str(key)}, "METRICS_TLS_CERT_FILE", "is not set"),
        ({**both, "METRICS_TLS_KEY_FILE": str(other)}, "METRICS_TLS_KEY_FILE", "is not the key"),
        ({**both, "METRICS_TLS_CERT_FILE": str(key)}, "METRICS_TLS_CERT_FILE", "no certificate"),
        ({"METRICS_AUTH": "true"}, "METRICS_AUTH", "without METRICS_TLS_CERT_FILE"),
    ]:
        assert says in mistakes(**environ)[name]


def test_encrypted_metrics_tls_key_is_rejected_without_password_prompt(tmp_path):
    certificate, key = tmp_path / "tls.crt", tmp_path / "tls.key"
    Authority("ca").issue(certificate, key)
    form = serialization.PrivateFormat.PKCS8
    locked = serialization.BestAvailableEncryption(b"password")
    private = serialization.load_pem_private_key(key.read_bytes(), None)
    key.write_bytes(private.private_bytes(serialization.Encoding.PEM, form, locked))

    environ = {"METRICS_TLS_CERT_FILE": str(certificate), "METRICS_TLS_KEY_FILE": str(key)}
    assert "without a password" in mistakes(**environ)["METRICS_TLS_KEY_FILE"]


def test_misspelt_variable_is_rejected_with_suggested_name():
    assert "Write LLDAP_ADOPTION" in mistakes(LLDAP_ADOPTON="Never")["LLDAP_ADOPTON"]


def test_load_ignores_variables_of_kubernetes_services_and_lldap_server():
    kubernetes = "LLDAP_PORT LLDAP_SERVICE_HOST LLDAP_URL_PORT_17170_TCP_ADDR"
    lldap = "LLDAP_JWT_SECRET LLDAP_HTTP_URL LLDAP_KEY_FILE LLDAP_LDAP_USER_PASS"
    assert made(**dict.fromkeys(f"{kubernetes} {lldap}".split(), "x")) == made()


def test_misspelt_ldap_url_and_base_dn_variables_cause_warning_instead_of_error():
    environ = {"LLDAP_LDAPS_URL": "x", "LLDAP_BASEDN": "x"}
    assert made(**environ) == made()
    assert dict(ignored_variables(environ)) == {
        "LLDAP_LDAPS_URL": "is not a known variable. Write LLDAP_LDAP_URL, or leave it out.",
        "LLDAP_BASEDN": "is not a known variable. Write LLDAP_BASE_DN, or leave it out.",
    }


@pytest.mark.parametrize(
    ("name", "text", "value"),
    [
        ("LOG_LEVEL", "INFO", "info"),
        ("LOG_LEVEL", "warn", "warning"),
        ("LOG_FORMAT", '"TEXT"\r', "text"),
        ("LLDAP_ADOPTION", "if-unprivileged", "IfUnprivileged"),
        ("LEADER_ELECT", "Off", False),
        ("LLDAP_ALLOW_UNMANAGED_REFERENCES", "yes", True),
        ("RESYNC_SECONDS", "1h30m", 5400),
        ("RESYNC_SECONDS", "5 min", 300),
        ("RESYNC_SECONDS", "5 minutes", 300),
        ("RESYNC_SECONDS", "1 Hour 30 mins 1 second", 5401),
        ("RESYNC_SECONDS", "7 days", 604_800),
        ("RESYNC_SECONDS", "7D", 604_800),
        ("RESYNC_SECONDS", "1w", 604_800),
        ("RESYNC_SECONDS", "2 weeks", 1_209_600),
        ("RETRY_SECONDS", "500ms", 0.5),
        ("RETRY_SECONDS", "500 milliseconds", 0.5),
        ("LEASE_SECONDS", "1m", 60),
        ("METRICS_ADDRESS", "9090", ("", 9090)),
        ("METRICS_ADDRESS", "off", None),
        ("LLDAP_ADMIN_USERNAME", "operator \n", "operator"),
        ("LLDAP_ADMIN_PASSWORD", '"quotes count" ', '"quotes count" '),
        ("LLDAP_BASE_DN", "o=My Org, c=CH", "o=My Org,c=CH"),
        ("WATCH_NAMESPACES", "all", ()),
        ("WATCH_NAMESPACES", "'*'", ()),
        ("WATCH_NAMESPACES", "all,", ("all",)),
        ("WATCH_NAMESPACES", "a b,\nc", ("a", "b", "c")),
    ],
)
def test_load_accepts_alternative_spellings_of_values(name, text, value):
    assert getattr(made(**{name: text}), name.lower()) == value


@pytest.mark.parametrize("text", ["1M", "1 month", "2 years", "days", "7 days ago", "1,5 days"])
def test_duration_with_unknown_or_ambiguous_unit_is_refused_with_examples(text):
    assert "10m, 1h30m, 7d, 2 weeks" in mistakes(RESYNC_SECONDS=text)["RESYNC_SECONDS"]


@pytest.mark.parametrize("name", [name.upper() for name in VARIABLES if name.endswith("_file")])
def test_file_variables_reject_files_larger_than_8_mib(name, tmp_path):
    with (tmp_path / "large").open("wb") as file:
        file.truncate(2**31)
    assert "more than 8 MiB" in mistakes(**{name: f"{file.name}\n"})[name]

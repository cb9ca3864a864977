"""Tests for loading the configuration from environment variables, flags and defaults."""

import argparse
import dataclasses

import pytest

from controller.configuration.config import (
    VARIABLES,
    Config,
    ConfigError,
    add_flags,
    detect,
    load,
)
from controller.configuration.settings import Settings
from controller.process.election import Times
from tests.controller.configuration.loading import DETECTED, ENOUGH, SECRET, made, mistakes
from tests.support.certificates import Authority
from tests.support.docsetups import reconciler_settings


def everything(folder):
    """Return an environment in which every setting but LLDAP_CA_FILE differs from its default."""
    for name, content in {"password": "from-file\n", "key": "k" * 32}.items():
        (folder / name).write_text(content)
    Authority("ca").issue(folder / "tls.crt", folder / "tls.key")
    return {
        "LLDAP_URL": "https://ldap.example.com/sub/",
        "LLDAP_ADMIN_USERNAME": "operator",
        "LLDAP_ADMIN_PASSWORD_FILE": str(folder / "password"),
        "LLDAP_INSTANCE": "home",
        "WATCH_NAMESPACES": "team-a, team-b,team-a,",
        "POD_NAMESPACE": "ops",
        "POD_NAME": "pod-1",
        "LLDAP_VIRTUAL_GROUP_NAMESPACE": "groups",
        "LLDAP_CLUSTER_ID": "east-1",
        "LLDAP_DEAD_CLUSTERS": "west-1,west-2",
        "LLDAP_ADOPTION": "Always",
        "LLDAP_ALLOW_UNMANAGED_REFERENCES": "TRUE",
        "LLDAP_REQUIRE_ATTRIBUTE_SCHEMA": "false",
        "LLDAP_LDAP_URL": "ldaps://ldap.example.com/",
        "LLDAP_BASE_DN": "dc=example, dc=com",
        "LLDAP_USER_OBJECT_CLASSES": "shadowAccount,sambaSamAccount",
        "LLDAP_GROUP_OBJECT_CLASSES": "posixGroup",
        "LLDAP_PASSWORD_HASH_KEY_FILE": str(folder / "key"),
        "LLDAP_MAX_DELETIONS_PER_MINUTE": "0",
        "LLDAP_DELETION_DELAY_SECONDS": "2m",
        "LLDAP_RECYCLE_BIN_SECONDS": "7d",
        "LLDAP_MASS_DELETION_THRESHOLD": "3",
        "LLDAP_MASS_DELETION_SCOPE": "Namespace",
        "LLDAP_RECREATE_DELETED_ACCOUNTS": "true",
        "LLDAP_POLL_SECONDS": "0",
        "RESYNC_SECONDS": "0",
        "WORKERS": "1",
        "LEADER_ELECT": "false",
        "LEASE_NAME": "a.b",
        "LEASE_NAMESPACE": "leases",
        "LEASE_SECONDS": "30",
        "RENEW_SECONDS": "20",
        "RETRY_SECONDS": "2.5",
        "CALL_SECONDS": "25.5",
        "METRICS_ADDRESS": "127.0.0.1:9090",
        "METRICS_TLS_CERT_FILE": str(folder / "tls.crt"),
        "METRICS_TLS_KEY_FILE": str(folder / "tls.key"),
        "METRICS_AUTH": "true",
        "HEALTH_ADDRESS": "0",
        "LOG_LEVEL": "debug",
        "LOG_FORMAT": "text",
        "KUBECONFIG": "/home/me/.kube/config",
    }


@pytest.mark.parametrize(
    ("period", "delay", "lone", "mass"),
    [
        ("", "", 0, 300),
        ("", "1m", 60, 300),
        ("", "1h", 3600, 3600),
        ("30d", "", 300, 300),
        ("30d", "0", 0, 0),
        ("30d", "1m", 60, 60),
        ("0", "", 0, 0),
        ("0", "1m", 60, 60),
    ],
)
def test_deletion_delay_defaults_to_five_minutes_in_the_recycle_bin(period, delay, lone, mass):
    given = {"LLDAP_RECYCLE_BIN_SECONDS": period, "LLDAP_DELETION_DELAY_SECONDS": delay}
    settings = Settings(**reconciler_settings(given))
    assert settings.deletion_delay_seconds == lone
    assert settings.delay_seconds(in_bin=True) == mass


def test_hold_needs_the_recycle_bin_and_accepts_its_default_delay():
    hold = {"LLDAP_MASS_DELETION_THRESHOLD": "3"}
    with_bin = hold | {"LLDAP_RECYCLE_BIN_SECONDS": "7d"}
    assert reconciler_settings(with_bin)["deletion_delay_seconds"] == 300
    for refused in (hold, with_bin | {"LLDAP_DELETION_DELAY_SECONDS": "0"}):
        with pytest.raises(ConfigError, match="THRESHOLD: has no effect"):
            reconciler_settings(refused)


def test_load_reads_settings_from_environment_variables(tmp_path):
    config = load(everything(tmp_path), {}, DETECTED)

    assert config.lldap_url == "https://ldap.example.com/sub"
    assert config.watch_namespaces == ("team-a", "team-b")
    assert config.call_seconds == 25.5
    assert config.health_address is None
    default = made()
    same = [
        field.name
        for field in dataclasses.fields(Config)
        if getattr(config, field.name) == getattr(default, field.name)
    ]
    assert same == ["lldap_ca_file"], "give the new setting another value in `everything()`"


# Released versions already refuse misspellings of these settings. Never add a name to this list.
REFUSE_NEAR_NAMES = """
    LLDAP_URL LLDAP_ADMIN_USERNAME LLDAP_ADMIN_PASSWORD LLDAP_ADMIN_PASSWORD_FILE LLDAP_CA_FILE
    LLDAP_INSTANCE WATCH_NAMESPACES POD_NAMESPACE POD_NAME LLDAP_VIRTUAL_GROUP_NAMESPACE
    LLDAP_CLUSTER_ID LLDAP_DEAD_CLUSTERS LLDAP_ADOPTION LLDAP_ALLOW_UNMANAGED_REFERENCES
    LLDAP_REQUIRE_ATTRIBUTE_SCHEMA LLDAP_PASSWORD_HASH_KEY_FILE LLDAP_MAX_DELETIONS_PER_MINUTE
    RESYNC_SECONDS WORKERS LEADER_ELECT LEASE_NAME LEASE_NAMESPACE LEASE_SECONDS RENEW_SECONDS
    RETRY_SECONDS CALL_SECONDS METRICS_ADDRESS METRICS_TLS_CERT_FILE METRICS_TLS_KEY_FILE
    METRICS_AUTH HEALTH_ADDRESS LOG_LEVEL LOG_FORMAT KUBECONFIG
"""


def test_no_new_setting_stops_the_start_because_of_a_similar_variable():
    refusing = {name.upper() for name, each in VARIABLES.items() if each.refuses_near_names}
    assert refusing == set(REFUSE_NEAR_NAMES.split()), (
        "Declare a new setting with `refuses_near_names=False`. Otherwise an installation that "
        "already has a variable with a similar name would not start after the upgrade."
    )


def test_default_lease_name_and_namespaces_derive_from_instance_and_pod_namespace():
    config = made(LLDAP_INSTANCE="home", POD_NAMESPACE="ops", WORKERS="")

    assert config.workers == 16, "an empty text is as good as none"
    assert config.lease_name == "lldap-operator-home"
    assert config.lease_namespace == config.lldap_virtual_group_namespace == "ops"
    assert Times.of(config).usable == 14.0


def test_flag_overrides_environment_variable():
    environ = {**ENOUGH, "WORKERS": "3", "LLDAP_INSTANCE": "home"}

    config = load(environ, {"workers": "5", "lldap_instance": None}, DETECTED)

    assert config.workers == 5
    assert config.lldap_instance == "home"


def parsed(*arguments):
    parser = argparse.ArgumentParser(allow_abbrev=False)
    add_flags(parser)
    return vars(parser.parse_args(arguments))


def test_load_reads_settings_from_parsed_command_line_flags():
    config = load(ENOUGH, parsed("--lldap-url", "http://other", "--workers=7"), DETECTED)
    assert (config.lldap_url, config.workers) == ("http://other", 7)


def test_admin_password_flag_is_rejected_without_quoting_password():
    found = mistakes(parsed(f"--lldap-admin-password={SECRET}"))
    assert "into LLDAP_ADMIN_PASSWORD_FILE" in found["LLDAP_ADMIN_PASSWORD"]


def test_config_repr_omits_admin_password():
    assert SECRET not in repr(made())
    assert "lldap_url='http://lldap:17170'" in repr(made())


def test_config_error_lists_every_invalid_variable_by_name():
    found = mistakes(
        LLDAP_URL="ldap://x", LLDAP_INSTANCE="Upper", WORKERS="0", LLDAP_ADOPTION="sometimes"
    )

    assert list(found) == ["LLDAP_URL", "LLDAP_INSTANCE", "LLDAP_ADOPTION", "WORKERS"]
    assert "Always, IfUnprivileged, Never" in found["LLDAP_ADOPTION"]


def test_config_error_lists_only_invalid_variables_and_not_defaults_derived_from_them():
    assert list(mistakes(POD_NAMESPACE="Not a name", LLDAP_INSTANCE="x_y")) == [
        "LLDAP_INSTANCE",
        "POD_NAMESPACE",
    ]


def test_config_error_explains_missing_required_variables():
    with pytest.raises(ConfigError) as caught:
        load({}, {}, DETECTED)

    text = str(caught.value)
    assert "LLDAP_URL: is not set. It means: Base URL of lldap" in text
    assert "LLDAP_ADMIN_PASSWORD_FILE: is not set, nor is LLDAP_ADMIN_PASSWORD." in text


def test_detect_chooses_different_defaults_inside_and_outside_cluster(tmp_path):
    file = tmp_path / "namespace"
    file.write_text("lldap-system\n")

    inside = detect({"KUBERNETES_SERVICE_HOST": "10.0.0.1"}, terminal=False, namespace_file=file)
    outside = detect({}, terminal=True, namespace_file=tmp_path / "none")

    assert inside["pod_namespace"] == "lldap-system"
    assert (inside["leader_elect"], inside["log_format"]) == ("true", "json")
    assert outside["pod_namespace"] == "default"
    assert (outside["leader_elect"], outside["log_format"]) == ("false", "text")
    assert made(outside).pod_namespace == "default"


def test_empty_namespaces_lists_watched_namespace_without_objects(bed):
    bed.user("alice")
    operator = bed.start(settings={"namespaces": frozenset({"lldap-system", "team-a", "taem-b"})})
    bed.settle()
    assert operator.empty_namespaces() == ["taem-b"]

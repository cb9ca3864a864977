"""Helpers that load a configuration from the required variables plus a test's own variables."""

import pytest

from controller.configuration.config import ConfigError, load

SECRET = "S3cr3t-CANARY-é"
ENOUGH = {"LLDAP_URL": "http://lldap:17170", "LLDAP_ADMIN_PASSWORD": SECRET}
DETECTED = {
    "pod_namespace": "lldap-system",
    "pod_name": "operator-0",
    "leader_elect": "true",
    "log_format": "json",
}


def made(*detected, **environ):
    return load({**ENOUGH, **environ}, {}, detected[0] if detected else DETECTED)


def mistakes(*flags, **environ):
    with pytest.raises(ConfigError) as caught:
        load({**ENOUGH, **environ}, flags[0] if flags else {}, DETECTED)
    assert SECRET not in str(caught.value)
    return dict(caught.value.mistakes)

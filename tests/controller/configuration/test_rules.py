"""Tests for `Settings`, the part of the configuration that the reconcilers use."""

from dataclasses import MISSING, fields

import pytest

from controller.configuration.config import ConfigError, load
from controller.configuration.settings import Settings
from controller.configuration.values import Adoption


def rules(cluster="cluster-1", **environ):
    given = {
        "LLDAP_URL": "http://lldap:17170",
        "LLDAP_ADMIN_USERNAME": "Admin",
        "LLDAP_ADMIN_PASSWORD": "admin-password-1",
        "POD_NAMESPACE": "lldap-system",
        "POD_NAME": "operator",
        "LEADER_ELECT": "false",
    }
    return Settings.of(load({**given, **environ}, {}, {}), cluster)


@pytest.mark.parametrize(
    ("adoption", "adopts", "adopts_privileged", "writes_privileged"),
    [
        (Adoption.ALWAYS, "both", "both", "both"),
        (Adoption.IF_UNPRIVILEGED, "both", "ours", "ours"),
        (Adoption.NEVER, "", "", "ours"),
    ],
)
def test_adoption_setting_decides_which_namespaces_may_adopt_and_write_privileged_entries(
    adoption, adopts, adopts_privileged, writes_privileged
):
    """In the table, "both" means any namespace, "ours" only the operator's, and "" none."""
    of = rules(LLDAP_ADOPTION=adoption)
    for namespace, allowed in (("team-a", {"both"}), ("lldap-system", {"both", "ours"})):
        assert of.may_adopt(namespace, privileged=False) is (adopts in allowed)
        assert of.may_adopt(namespace, privileged=True) is (adopts_privileged in allowed)
        assert of.may_write_privileged(namespace) is (writes_privileged in allowed)


@pytest.mark.parametrize(
    "field",
    [each for each in fields(Settings) if each.default is not MISSING],
    ids=lambda e: e.name,
)
def test_field_of_settings_has_the_same_default_as_config(field):
    assert getattr(rules(), field.name) == field.default


def test_settings_take_instance_user_clusters_and_namespaces_from_config():
    made = rules(
        LLDAP_INSTANCE="prod",
        LLDAP_DEAD_CLUSTERS="old-1,old-2",
        WATCH_NAMESPACES="team-a,team-b",
        LLDAP_VIRTUAL_GROUP_NAMESPACE="admins",
    )
    assert (made.cluster, made.instance) == ("cluster-1", "prod")
    # lldap stores usernames in lower case.
    assert made.own_user == "admin"
    assert made.dead_clusters == {"old-1", "old-2"}
    # The namespace of the built-in groups is watched even if WATCH_NAMESPACES omits it.
    assert made.namespaces == {"team-a", "team-b", "admins"}
    assert not made.watches("team-c")
    assert rules().watches("anywhere")


def test_settings_reject_own_cluster_id_in_dead_clusters():
    with pytest.raises(ConfigError, match="LLDAP_DEAD_CLUSTERS"):
        rules("old-1", LLDAP_DEAD_CLUSTERS="old-1")

"""What the reconcilers decide by."""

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
def test_what_may_be_taken_over_and_written(adoption, adopts, adopts_privileged, writes_privileged):
    """By objects in any namespace, or only in the operator's own."""
    of = rules(LLDAP_ADOPTION=adoption)
    for namespace, allowed in (("team-a", {"both"}), ("lldap-system", {"both", "ours"})):
        assert of.may_adopt(namespace, privileged=False) is (adopts in allowed)
        assert of.may_adopt(namespace, privileged=True) is (adopts_privileged in allowed)
        assert of.may_write_privileged(namespace) is (writes_privileged in allowed)


def test_the_rules_follow_the_configuration():
    made = rules(
        LLDAP_INSTANCE="prod",
        LLDAP_DEAD_CLUSTERS="old-1,old-2",
        WATCH_NAMESPACES="team-a,team-b",
        LLDAP_VIRTUAL_GROUP_NAMESPACE="admins",
    )
    assert (made.cluster, made.instance) == ("cluster-1", "prod")
    assert made.own_user == "admin"  # as lldap keeps it
    assert made.dead_clusters == {"old-1", "old-2"}
    assert made.namespaces == {"team-a", "team-b", "admins"}  # the built-in groups' always
    assert not made.watches("team-c")
    assert rules().watches("anywhere")


def test_a_cluster_whose_id_was_looked_up_cannot_be_dead_either():
    with pytest.raises(ConfigError, match="LLDAP_DEAD_CLUSTERS"):
        rules("old-1", LLDAP_DEAD_CLUSTERS="old-1")

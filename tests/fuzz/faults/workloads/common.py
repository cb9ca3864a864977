"""Constants and setup functions that the workloads about access share."""

import datetime

USER, GROUP, MEMBERSHIP = "LldapUser", "LldapGroup", "LldapMembership"
ADMIN, SYSTEM = "lldap_admin", "lldap-system"
FIRST, OWN = "first-password", "alice's own password"


def alice(bed, policy="Ignore", namespace="", secret="pw", **spec):
    if policy in {"Manage", "InitialOnly"}:
        bed.secret(secret, FIRST, namespace)
    if policy != "Ignore":
        spec["passwordSecretRef"] = {"name": secret, "key": "password"}
    bed.user("alice", namespace, passwordPolicy=policy, **spec)


def log_in(bed, policy):
    """Open a session for alice. Under InitialOnly and Ignore, she first sets her own password."""
    bed.work(2)
    if policy in {"InitialOnly", "Ignore"}:
        bed.lldap.set_password("alice", OWN)
    bed.log_in("alice")


def edit_admins(bed, **spec):
    bed.settle()
    bed.merge(GROUP, "default--lldap-admin", {"spec": spec}, SYSTEM)


def in_seconds(bed, seconds):
    """Return the time `seconds` from now, formatted for spec.expiresAt."""
    return (bed.clock.now() + datetime.timedelta(seconds=seconds)).strftime("%Y-%m-%dT%H:%M:%SZ")

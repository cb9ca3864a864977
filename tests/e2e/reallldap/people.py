"""Creates LldapUsers with known passwords in an `Installation`."""

USER, GROUP, MEMBERSHIP = "LldapUser", "LldapGroup", "LldapMembership"

FIRST, OWN = "the first password", "a password of one's own"


def login(name, policy):
    return {"passwordPolicy": policy, "passwordSecretRef": {"name": name}}


def person(site, name, *groups, policy="Manage"):
    """Create an LldapUser, check that its account can bind, and return the password.

    With the policies InitialOnly and Ignore, the password is then set directly in lldap, as if the
    person had chosen it.
    """
    if not policy.startswith("Generate"):
        site.secret(name, FIRST)
    site.user(name, groups=list(groups), **login(name, policy))
    site.wait(USER, name)
    password = site.password_in(name)
    if policy in {"InitialOnly", "Ignore"}:
        site.set_password(name, password := OWN)
    assert site.binds(name, password)
    assert all(name in site.ldap.members(each) for each in groups)
    return password

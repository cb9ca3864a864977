"""Fills an lldap with a small household whose accounts have profiles and custom attributes.

tests/data/export-0.4.0 contains the manifests that release 0.4.0 exported from this data.
"""

from lldap import AttributeSchema, AttributeType, Target
from tests.support.migration import client_of
from tests.support.pictures import picture

ADMINS = 1


def fill_lldap(bed):
    client = client_of(bed)
    own = {"is_list": True, "is_visible": True, "is_editable": True}
    client.add_attribute(Target.USER, AttributeSchema("sshkey", AttributeType.STRING, **own))
    client.add_attribute(Target.USER, AttributeSchema("uidnumber", AttributeType.INTEGER))
    family = client.create_group_with_details("family")
    for name, more in (("ann", {"avatar": [picture()]}), ("ben", {"uidnumber": ["5001"]})):
        client.create_user(name, f"{name}@example.org", attributes={"sshkey": ["old"], **more})
        client.update_user(name, display_name=name.title(), last_name="Example")
        client.add_user_to_group(name, family.id)
    client.add_user_to_group("ann", ADMINS)
    return client

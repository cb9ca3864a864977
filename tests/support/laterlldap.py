"""Hooks that make the simulated lldap respond as a later release of lldap might."""

import orjson

BOOLEAN = {"attributeType": "BOOLEAN"}
READ_ONLY = {"isHardcoded": True, "isReadonly": True}


def rewriting(change):
    """Return a hook that replaces each JSON object in a response with `change(call, object)`."""

    def rewrite(call, value):
        if isinstance(value, dict):
            return change(call, {key: rewrite(call, each) for key, each in value.items()})
        return [rewrite(call, each) for each in value] if isinstance(value, list) else value

    def hook(call, forward):
        response = forward(call)
        if not response.body.startswith(b"{"):
            return response
        return response._replace(body=orjson.dumps(rewrite(call, orjson.loads(response.body))))

    return hook


def redefining(name, definition):
    """Return a hook that changes the fields in `definition` for each attribute called `name`.

    The simulation still accepts writes to the attribute, so a test sees any attempt in its data.
    """

    def change(_call, found):
        return found | definition if "attributeType" in found and found["name"] == name else found

    return rewriting(change)

"""Reads the values of Secrets, and keeps those values out of caches and messages."""

import base64

from controller.harness import Object, fail
from controller.harness.client import path_segment
from informers import RestClient, StatusError, StatusKind


def read_secret(rest: RestClient, namespace: str, name: str, key: str) -> str:
    """Read one key of a Secret from the API server, and return its value as text.

    Raises a ReasonedError with the reason SecretNotFound if the Secret or the key is missing, or if
    the value is not UTF-8.
    """
    path = f"/api/v1/namespaces/{path_segment(namespace)}/secrets/{path_segment(name)}"
    try:
        if name:  # Without a name, the request would list all Secrets.
            return base64.b64decode(rest.get(path)["data"][key]).decode()
        fault = "has an empty name: name a Secret"
    except StatusError as error:
        if error.kind is not StatusKind.NOT_FOUND:
            raise
        fault = "does not exist: create it"
    except KeyError:
        fault = f"has no key {key}: add it"
    except UnicodeDecodeError:
        fault = f"has no text in the key {key}: store the value as UTF-8"
    raise fail("SecretNotFound", f"the Secret {namespace}/{name} {fault}")


def identity_only(secret: Object) -> Object:
    """Reduce a Secret to its name, namespace, uid and resourceVersion, for the informer cache.

    The annotations are dropped too, because `kubectl apply` copies the Secret's values into one.
    """
    kept = ("name", "namespace", "uid", "resourceVersion")
    return {"metadata": {name: secret["metadata"].get(name) for name in kept}}

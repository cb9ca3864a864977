"""Helpers that build manifests and run the `validate` command on them."""

import io

import yaml

from controller.api import API_VERSION
from tests.support.commandline import run_cli


def manifest(kind, name, spec, namespace=None, **metadata):
    metadata = {"name": name, **({"namespace": namespace} if namespace else {}), **metadata}
    return {"apiVersion": API_VERSION, "kind": kind, "metadata": metadata, "spec": spec}


def user(name, namespace=None, metadata=(), **spec):
    whole = {"username": name, "email": f"{name}@example.org", "passwordPolicy": "Ignore", **spec}
    return manifest("LldapUser", name, whole, namespace, **dict(metadata))


def group(name, namespace=None, **spec):
    return manifest("LldapGroup", name, {"displayName": name, **spec}, namespace)


def membership(user, group, namespace=None, **spec):
    whole = {"userName": user, "groupName": group, **spec}
    return manifest("LldapMembership", f"{user}-{group}".replace("_", "-"), whole, namespace)


def schema(name, kind="String", target="User", **spec):
    whole = {"attributeName": name, "attributeType": kind, "target": target, **spec}
    return manifest("LldapAttributeSchema", f"{target}-{name}".lower(), whole)


def secret(name, **fields):
    return {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name}, **fields}


def stream_of(content):
    """Return a binary stream for standard input, from a list of objects, text or bytes."""
    text = yaml.safe_dump_all(content, sort_keys=False) if isinstance(content, list) else content
    return io.BytesIO(text.encode() if isinstance(text, str) else text)


def validate(content="", *flags, paths=("-",), namespace="default"):
    """Run `validate` on `content`, and return its exit code and its lines of output.

    With `namespace=None`, the command gets no --namespace flag.
    """
    named = [f"--namespace={namespace}"] if namespace else []
    ran = run_cli("validate", *paths, *named, *flags, stdin=stream_of(content))
    return ran.code, ran.said.removesuffix("\n").split("\n")


FLUX = {"apiVersion": "kustomize.toolkit.fluxcd.io/v1", "kind": "Kustomization"}

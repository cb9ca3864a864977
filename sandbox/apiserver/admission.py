"""Evaluates ValidatingAdmissionPolicies on writes, after schema validation."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass
from functools import cache

from sandbox.apiserver import cel
from sandbox.apiserver.authorization import Attributes, Authorizer, User
from sandbox.apiserver.errors import StatusError, quote
from sandbox.apiserver.objects import Object, Value, with_metadata
from sandbox.apiserver.resources import Resource
from sandbox.apiserver.store import Store

POLICIES = "validatingadmissionpolicies.admissionregistration.k8s.io"
BINDINGS = "validatingadmissionpolicybindings.admissionregistration.k8s.io"
CODES = {"Forbidden": 403, "Invalid": 422}


@dataclass(frozen=True, slots=True, kw_only=True)
class Admission:
    """The input of an admission plugin: one create, update or delete request."""

    operation: str
    resource: Resource
    subresource: str
    namespace: str
    name: str
    user: User
    new: Object | None
    old: Object | None
    dry_run: bool
    warnings: list[str]

    def request(self) -> Object:
        """Return the value of the CEL variable `request`."""
        resource = self.resource
        return {
            "operation": self.operation,
            "name": self.name,
            "namespace": self.namespace,
            "subResource": self.subresource,
            "kind": {"group": resource.group, "version": resource.version, "kind": resource.kind},
            "resource": {
                "group": resource.group,
                "version": resource.version,
                "resource": resource.plural,
            },
            "userInfo": self.user.info(),
            "dryRun": self.dry_run,
        }


class Policies:
    """Enforces the stored ValidatingAdmissionPolicies. Thread-safe.

    A policy takes effect as soon as its binding is stored. A validation that cannot be evaluated
    counts as failed, whatever the policy's `failurePolicy` is.
    """

    def __init__(self, store: Store, authorizer: Authorizer) -> None:
        self._store = store
        self._authorizer = authorizer

    def admit(self, admission: Admission) -> None:
        """Raise StatusError if a policy denies the write.

        If the policy's binding lacks the Deny action, add a warning instead.
        """
        if not self._store.count(BINDINGS):
            return
        for binding in self._store.snapshot(BINDINGS)[0]:
            policy = self._store.get(POLICIES, binding["spec"]["policyName"])
            if policy is not None and _matches(policy["spec"], admission):
                for message, reason in self._failures(policy["spec"], admission):
                    names = (policy["metadata"]["name"], binding["metadata"]["name"])
                    if "Deny" in binding["spec"]["validationActions"]:
                        raise _denied(admission, names, message, reason)
                    admission.warnings.append(
                        f"Validation failed for ValidatingAdmissionPolicy '{names[0]}' with "
                        f"binding '{names[1]}': {message}"
                    )

    def _failures(self, spec: Object, admission: Admission) -> Iterator[tuple[str, str]]:
        """Yield the message and reason of each validation of the policy that fails."""
        scope = cel.Scope(_variables(admission), self._functions(admission.user))
        conditions = (each["expression"] for each in spec.get("matchConditions") or ())
        if not all(_expression(text).evaluate(scope) is True for text in conditions):
            return
        for each in spec.get("variables") or ():
            # A variable that fails to evaluate stays undefined, so validations that use it fail.
            with suppress(cel.EvaluationError):
                scope.add(each["name"], _expression(each["expression"]).evaluate(scope))
        for each in spec["validations"]:
            text = each["expression"]
            try:
                if _expression(text).evaluate(scope) is not True:
                    said = each.get("message") or _expression(each["messageExpression"]).evaluate(
                        scope
                    )
                    yield str(said), each.get("reason", "Invalid")
            except cel.EvaluationError as error:
                yield f"expression '{text}' resulted in error: {error}", "Invalid"

    def _functions(self, user: User) -> dict[str, Callable[..., Value]]:
        """Return the CEL functions for a policy, including the methods of `authorizer`.

        In a chain such as `authorizer.group(...).check(...).allowed()`, each call adds one
        attribute to a dict. The final `allowed` checks those attributes for `user`.
        """

        def allowed(asked: Mapping[str, str]) -> bool:
            return self._authorizer.allows(user, Attributes(**asked))

        def step(key: str) -> Callable[..., Value]:
            return lambda asked, value: {**asked, key: value}

        chained = {
            name: step(name) for name in ("group", "resource", "subresource", "namespace", "name")
        }
        return {**cel.FUNCTIONS, **chained, "check": step("verb"), "allowed": allowed}


@cache
def _expression(text: str) -> cel.Expression:
    return cel.Expression(text)


def _variables(admission: Admission) -> dict[str, Value]:
    return {
        "object": _for_policy(admission.new),
        "oldObject": _for_policy(admission.old),
        "request": admission.request(),
        "authorizer": {},
    }


def _for_policy(obj: Object | None) -> Value:
    """Return the object without its null fields and without `metadata.managedFields`.

    Unlike kube-apiserver, the sandbox hides managedFields from policies. They are the largest part
    of an object, converting them for CEL is slow, and no policy in deploy/ reads them.
    """
    return obj and cel.without_nulls(with_metadata(obj, managedFields=None))


def _matches(spec: Object, admission: Admission) -> bool:
    resource = admission.resource
    full = (
        f"{resource.plural}/{admission.subresource}" if admission.subresource else resource.plural
    )
    return any(
        {"*", admission.operation} & set(rule["operations"])
        and {"*", resource.group} & set(rule["apiGroups"])
        and {"*", resource.version} & set(rule["apiVersions"])
        and {"*", "*/*", full} & set(rule["resources"])
        for rule in spec["matchConstraints"]["resourceRules"]
    )


def _denied(admission: Admission, names: tuple[str, str], message: str, reason: str) -> StatusError:
    policy, binding = names
    text = (
        f"ValidatingAdmissionPolicy '{policy}' with binding '{binding}' denied request: {message}"
    )
    resource = admission.resource
    details = {"name": admission.name, "group": resource.group, "kind": resource.plural}
    about = f"{resource.qualified} {quote(admission.name)} is forbidden: "
    filled: Object = {key: value for key, value in details.items() if value}
    return StatusError(
        CODES[reason], reason, about + text, {**filled, "causes": [{"message": text}]}
    )

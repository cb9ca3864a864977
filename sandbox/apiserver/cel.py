"""Evaluates CEL for the validation rules of CRDs and for admission policies."""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping
from dataclasses import dataclass

import cel

from sandbox.apiserver.objects import Value


class EvaluationError(Exception):
    """A CEL expression failed at run time. The message is shown to the API client."""


def _lower_ascii(text: str) -> str:
    return "".join(char.lower() if char.isascii() else char for char in text)


def _optional_field(holder: Value, key: str) -> cel.OptionalValue:
    """Evaluate CEL's `holder.?key`. If `holder` is itself an optional, unwrap it first."""
    if isinstance(holder, cel.OptionalValue):
        if not holder.has_value():
            return holder
        holder = holder.value()
    if isinstance(holder, dict) and key in holder:
        return cel.OptionalValue.of(holder[key])
    return cel.OptionalValue.none()


# The CEL library cannot parse `.?field` or `[?'key']`, so both are rewritten to `optionalField`
# calls, except inside string literals.
# The library also compares optionals inside a map incorrectly, so `variables.x` is rewritten to a
# separate variable, `variables__x`.
SUGAR = re.compile(
    r"""(?P<text>'(?:\\.|[^'\\])*'|"(?:\\.|[^"\\])*")"""
    r"""|\.\?\s*(?P<field>\w+)|\[\?\s*(?P<key>'[^']*'|"[^"]*")\s*\]|\bvariables\.(?P<variable>\w+)"""
)
VARIABLE = "variables__"


def _desugar(found: re.Match[str]) -> str:
    if found["field"]:
        return f".optionalField('{found['field']}')"
    if found["key"]:
        return f".optionalField({found['key']})"
    return VARIABLE + found["variable"] if found["variable"] else found[0]


# These are the Kubernetes CEL extensions that our rules use and the CEL library lacks.
FUNCTIONS: dict[str, Callable[..., Value]] = {
    "optionalField": _optional_field,
    "join": lambda texts, separator: separator.join(texts),
    "lowerAscii": _lower_ascii,
    "replace": lambda text, old, new: text.replace(old, new),
}


class Scope:
    """The variables and functions available to CEL expressions. Not thread-safe.

    The values are converted for the CEL library once, and reused for several expressions.
    """

    __slots__ = ("_context",)

    def __init__(
        self,
        variables: Mapping[str, Value],
        functions: Mapping[str, Callable[..., Value]] = FUNCTIONS,
    ) -> None:
        self._context = cel.Context(variables=dict(variables), functions=dict(functions))

    def add(self, name: str, value: Value) -> None:
        """Define `variables.<name>` for the expressions that are evaluated later."""
        self._context.add_variable(VARIABLE + name, value)

    def run(self, program: cel.Program) -> Value:
        """Run a compiled program in this scope. Raise EvaluationError if it fails."""
        try:
            return program.execute(self._context)
        except KeyError as error:
            raise EvaluationError(f"no such key: {error.args[0]}") from error
        except (TypeError, ValueError, RuntimeError) as error:
            raise EvaluationError(str(error)) from error


class Expression:
    """A compiled CEL expression. Thread-safe.

    The supported optional syntax is `.?field`, `[?'key']` and method calls on their results.
    """

    __slots__ = ("_program", "text")

    def __init__(self, text: str) -> None:
        """Compile `text`, or raise ValueError if it is not valid CEL."""
        self.text = text
        self._program = cel.compile(SUGAR.sub(_desugar, text))

    def evaluate(self, scope: Scope) -> Value:
        """Return the expression's value in `scope`. Raise EvaluationError if it fails."""
        return scope.run(self._program)


@dataclass(frozen=True, slots=True)
class Rule:
    """A compiled entry of a schema's `x-kubernetes-validations`."""

    expression: Expression
    message: str
    reason: str
    field_path: str
    is_transition: bool


def compile_rule(source: Mapping[str, Value]) -> Rule:
    """Compile an entry of `x-kubernetes-validations`. Raise ValueError for invalid CEL."""
    text = source["rule"]
    return Rule(
        expression=Expression(text),
        message=source.get("message", f"failed rule: {text}"),
        reason=source.get("reason", "FieldValueInvalid"),
        field_path=source.get("fieldPath", ""),
        is_transition=re.search(r"\boldSelf\b", text) is not None,
    )


def without_nulls(value: Value) -> Value:
    """Return `value` without its null fields, so that CEL's `has()` is false for them."""
    if isinstance(value, dict):
        return {key: without_nulls(each) for key, each in value.items() if each is not None}
    if isinstance(value, list):
        return [without_nulls(each) for each in value]
    return value

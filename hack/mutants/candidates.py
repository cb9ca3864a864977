"""Finds the possible mutants of a source file, each of which is one small edit."""

import ast
import re
from collections import Counter
from dataclasses import dataclass
from itertools import accumulate

from hack.mutants.records import digest

REMOVED = "(removed)"
_COMPARED = {
    ast.Eq: "!=",
    ast.NotEq: "==",
    ast.Lt: "<=",
    ast.LtE: "<",
    ast.Gt: ">=",
    ast.GtE: ">",
    ast.Is: "is not",
    ast.IsNot: "is",
    ast.In: "not in",
    ast.NotIn: "in",
}
_CALCULATED = {
    ast.Add: "-",
    ast.Sub: "+",
    ast.Mult: "/",
    ast.BitOr: "&",
    ast.BitAnd: "|",
}


@dataclass(frozen=True, slots=True, order=True)
class Edit:
    """Replaces the characters `begin:end` of a file with `text`, and keeps the number of lines.

    `line` to `last_line`, `old` and `new` describe the edit to a reader. For a removed operand they
    refer to that operand, although `text` replaces the whole expression.
    """

    line: int
    last_line: int
    begin: int
    end: int
    text: str
    old: str
    new: str

    def applied(self, source):
        """Return the file's source with this edit applied."""
        return source[: self.begin] + self.text + source[self.end :]


@dataclass(frozen=True, slots=True)
class Mutant:
    """One edit of a function. `code` is the line in which the edit begins, without indentation.

    `id` does not depend on line numbers, so it outlasts changes elsewhere in the file.
    """

    id: str
    file: str
    function: str
    code: str
    edit: Edit

    @property
    def name(self):
        edit = self.edit
        return f"{self.id} {self.file}:{edit.line} {self.function}: {edit.old} -> {edit.new}"


def mutants(file, root, lines=None):
    """Return the mutants of a file that still compile, sorted by position.

    If `lines` is a set of line numbers, return only the mutants that edit one of these lines.
    """
    source = file.read_text()
    text = _Text(source)
    name = str(file.relative_to(root))
    functions = {
        edit: function.name
        for function, node in _executed(ast.parse(source))
        for edit in _edits(node, text)
    }
    found = []
    seen = Counter()
    for edit, function in sorted(functions.items()):
        code = text.lines[edit.line - 1].strip()
        identity = (name, function, code, edit.old, edit.new)
        seen[identity] += 1
        is_wanted = lines is None or not lines.isdisjoint(range(edit.line, edit.last_line + 1))
        if is_wanted and _compiles(edit.applied(source)):
            found.append(Mutant(digest(identity, seen[identity])[:8], name, function, code, edit))
    return found


def draw(candidates, count, seed):
    """Return a random sample of `count` mutants.

    A mutant's place in the order depends only on its id and the seed. So a larger sample begins
    with the smaller one, and a change to the product leaves the rest of the sample as it was.
    """
    return sorted(candidates, key=lambda mutant: digest(seed, mutant.id))[:count]


class _Text:
    """Converts the positions of AST nodes into character offsets in the source text."""

    def __init__(self, source):
        self.source = source
        self.lines = source.split("\n")
        self._starts = [0, *accumulate(len(line) + 1 for line in self.lines)]

    def span(self, node):
        """Return the node's start and end offsets."""
        begin = self._offset(node.lineno, node.col_offset)
        return begin, self._offset(node.end_lineno, node.end_col_offset)

    def of(self, node):
        """Return the node's source on one line."""
        return re.sub(r"\s*\n\s*", " ", self.source[slice(*self.span(node))])

    def _offset(self, line, column):
        # `ast` counts columns in bytes, not in characters.
        return self._starts[line - 1] + len(self.lines[line - 1].encode()[:column].decode())


def _executed(tree):
    """Yield each function with each of its statements and expressions, except annotations."""
    for function in ast.walk(tree):
        if not isinstance(function, ast.FunctionDef):
            continue
        for statement in function.body:
            if isinstance(statement, ast.FunctionDef):
                # The outer loop visits nested functions separately.
                continue
            unread = {id(node) for each in _annotations(statement) for node in ast.walk(each)}
            for node in ast.walk(statement):
                if isinstance(node, ast.expr | ast.stmt) and id(node) not in unread:
                    yield function, node


def _annotations(statement):
    """Yield the variable annotations in a statement. Mutating them would change no behaviour."""
    for node in ast.walk(statement):
        if isinstance(node, ast.AnnAssign):
            yield node.annotation


def _edits(node, text):
    match node:
        case ast.Compare(left=left, ops=[operator], comparators=[right]):
            yield from _between(left, right, text, _COMPARED.get(type(operator)))
        case ast.BinOp(left=left, op=operator, right=right):
            yield from _between(left, right, text, _CALCULATED.get(type(operator)))
        case ast.BoolOp(op=operator, values=operands):
            yield from _without_each_operand(node, text)
            if len(operands) == 2:
                new = "or" if isinstance(operator, ast.And) else "and"
                yield from _between(*operands, text, new)
        case ast.UnaryOp(op=ast.Not(), operand=operand):
            yield from _whole(node, text, f"({text.of(operand)})")
        case ast.Constant(value=value) if isinstance(value, bool | int | float):
            other = not value if isinstance(value, bool) else value + 1
            yield from _whole(node, text, repr(other))
        case ast.If(test=test) | ast.IfExp(test=test) | ast.While(test=test):
            yield from _whole(test, text, "True")
            yield from _whole(test, text, "False")
        case ast.Return(value=ast.expr() as value) if not _is_nothing(value):
            yield from _whole(value, text, "None")
        case ast.Expr(value=ast.Call()) | ast.Raise() | ast.AugAssign() | ast.Continue():
            yield from _whole(node, text, "pass")


def _between(left, right, text, new):
    """Yield an edit that replaces the operator between two operands, keeping any parentheses."""
    if new is None or left.lineno != right.end_lineno:
        return
    begin, end = text.span(left)[1], text.span(right)[0]
    middle = text.source[begin:end]
    old = middle.strip("() ")
    at = begin + middle.index(old)
    yield Edit(left.lineno, left.lineno, at, at + len(old), new, old, new)


def _whole(node, text, new):
    """Yield an edit that replaces a node, if the node is on a single line."""
    if node.lineno == node.end_lineno and (old := text.of(node)) != new:
        yield Edit(node.lineno, node.lineno, *text.span(node), new, old, new)


def _without_each_operand(node, text):
    """Yield one edit for each operand of `and` or `or`, which removes that operand.

    The shorter expression is padded with line breaks, because `running.py` finds the functions
    below it by their line numbers.
    """
    padding = "\n" * (node.end_lineno - node.lineno)
    for operand in node.values:
        rest = ast.BoolOp(node.op, [each for each in node.values if each is not operand])
        shorter = f"({ast.unparse(rest)}{padding})"
        lines = operand.lineno, operand.end_lineno
        yield Edit(*lines, *text.span(node), shorter, text.of(operand), REMOVED)


def _is_nothing(value):
    """Return whether a returned expression is the constant None or False.

    Replacing either constant with None would rarely change behaviour. A separate mutant turns False
    into True.
    """
    return isinstance(value, ast.Constant) and (value.value is None or value.value is False)


def _compiles(source):
    try:
        compile(source, "mutant", "exec")
    except SyntaxError:
        return False
    return True

"""Inserts probes into the functions that have mutants, to record which parts a test executes.

A probe is a call `probe_reached(NUMBER)` before a statement, or before an operand of `and` or `or`.
A trace function would slow down all other code too. A set of probes is stored as the bits of an
integer.
"""

import ast
from collections import defaultdict

from hack.mutants.records import digest


class Probes(ast.NodeTransformer):
    """The probes for some mutants.

    `trees` has the syntax tree of each file, with its probes. `version` changes if one of these
    files changes, or if other functions get probes.
    """

    def __init__(self, root, mutants):
        self._count = 0
        self._statements = []
        self._places = {}
        by_file = defaultdict(list)
        for mutant in mutants:
            by_file[mutant.file].append(mutant)
        self.sources = {file: (root / file).read_text() for file in by_file}
        self.trees = {file: ast.parse(source) for file, source in self.sources.items()}
        for file, tree in self.trees.items():
            for function in _outer_functions(tree):
                if inside := [each for each in by_file[file] if _contains(function, each)]:
                    self._insert(function, inside)
            ast.fix_missing_locations(tree)
        self.version = digest([(file, ast.dump(tree)) for file, tree in self.trees.items()])

    def around(self, mutant):
        """Return the probe of the mutant's statement, and all probes of its function."""
        return self._places[mutant.id]

    def visit(self, node):
        self.generic_visit(node)
        if isinstance(node, ast.BoolOp):
            # A probe returns None, so `probe or operand` has the value of the operand.
            node.values[1:] = [ast.BoolOp(ast.Or(), [self._new(), v]) for v in node.values[1:]]
        if not isinstance(node, ast.stmt):
            return node
        self._statements.append((node, 1 << self._count))
        return [ast.Expr(self._new()), node]

    def _insert(self, function, mutants):
        first = self._count
        self._statements.clear()
        self.generic_visit(function)
        whole = (1 << self._count) - (1 << first)
        for mutant in mutants:
            # The list has each statement before the statements that enclose it.
            innermost = next(probe for node, probe in self._statements if _contains(node, mutant))
            self._places[mutant.id] = innermost, whole

    def _new(self):
        self._count += 1
        return ast.Call(ast.Name("probe_reached", ast.Load()), [ast.Constant(self._count - 1)], [])


def _outer_functions(node):
    for child in ast.iter_child_nodes(node):
        if isinstance(child, ast.FunctionDef):
            yield child
        else:
            yield from _outer_functions(child)


def _contains(node, mutant):
    return node.lineno <= mutant.edit.line <= node.end_lineno

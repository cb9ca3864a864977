"""Reads the shipped alerts and dashboard, and finds the metrics that their PromQL uses."""

import json
import re
from dataclasses import dataclass

import yaml

from tests.support.kustomize import DEPLOY

RULES = DEPLOY / "monitoring/rules/prometheusrule.yaml"
DASHBOARD = json.loads((DEPLOY / "monitoring/dashboard/dashboard.json").read_text())
KEYWORDS = {"and", "or", "unless", "by", "without", "on", "ignoring", "bool"}
GROUPING = re.compile(r"\b(?:by|without|on|ignoring)\s*\(([^)]*)\)")
SELECTOR = re.compile(r"([a-z_][a-z0-9_]*)\s*\{([^}]*)\}")
MATCHER = re.compile(r'([a-z_]+)\s*(?:=~|!~|!=|=)\s*"[^"]*"')
NAME = re.compile(r"\b[a-z_][a-z0-9_]*\b(?!\s*\()")


@dataclass(frozen=True)
class Uses:
    """The metric names and label names that a PromQL expression refers to."""

    series: frozenset[str]
    labels: frozenset[str]


def uses(expression):
    """Return the metric names and label names in a PromQL expression."""
    labels = set()
    for grouping in GROUPING.finditer(expression):
        labels.update(part.strip() for part in grouping[1].split(",") if part.strip())
    for selector in SELECTOR.finditer(expression):
        labels.update(MATCHER.findall(selector[2]))
    bare = GROUPING.sub("", re.sub(r"\{[^}]*\}|\[[^\]]*\]|\boffset \w+", "", expression))
    names = frozenset(NAME.findall(bare)) - KEYWORDS
    return Uses(names, frozenset(labels))


def alerts():
    """Return the rules of the shipped PrometheusRule."""
    rule = yaml.safe_load(RULES.read_text())
    return [each for group in rule["spec"]["groups"] for each in group["rules"]]


def rule_file():
    """Return the shipped rules as the text of a plain Prometheus rule file."""
    return yaml.safe_dump({"groups": yaml.safe_load(RULES.read_text())["spec"]["groups"]})


def panels():
    """Yield the panel title and the PromQL expression of each query in the dashboard."""
    for outer in DASHBOARD["panels"]:
        for panel in outer.get("panels", [outer]):  # A collapsed row contains its panels.
            for target in panel["targets"]:
                yield panel["title"], target["expr"]

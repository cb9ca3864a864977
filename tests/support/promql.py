"""The expressions of alerts and dashboard, as far as a test needs to read them."""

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
    """What an expression asks of the scrape: names of series, and labels of theirs."""

    series: frozenset[str]
    labels: frozenset[str]


def uses(expression):
    """Read one expression."""
    labels = set()
    for grouping in GROUPING.finditer(expression):
        labels.update(part.strip() for part in grouping[1].split(",") if part.strip())
    for selector in SELECTOR.finditer(expression):
        labels.update(MATCHER.findall(selector[2]))
    bare = GROUPING.sub("", re.sub(r"\{[^}]*\}|\[[^\]]*\]|\boffset \w+", "", expression))
    names = frozenset(NAME.findall(bare)) - KEYWORDS
    return Uses(names, frozenset(labels))


def alerts():
    """The alerting rules as we ship them."""
    rule = yaml.safe_load(RULES.read_text())
    return [each for group in rule["spec"]["groups"] for each in group["rules"]]


def rule_file():
    """The rules as Prometheus itself reads them."""
    return yaml.safe_dump({"groups": yaml.safe_load(RULES.read_text())["spec"]["groups"]})


def panels():
    """Title and expression of what the dashboard shows."""
    for outer in DASHBOARD["panels"]:
        for panel in outer.get("panels", [outer]):  # A collapsed row contains its panels.
            for target in panel["targets"]:
                yield panel["title"], target["expr"]

"""Parses YAML with libyaml, which is about ten times as fast as `yaml.safe_load_all`.

The difference matters for large texts, such as the CRDs or a rendered chart.
"""

import yaml


def parse_manifests(text):
    """Return the documents of a YAML stream, without the empty documents."""
    return [each for each in yaml.load_all(text, yaml.CSafeLoader) if each]

"""Tests that each printed block of settings is a whole file, or can be appended to one as it is.

kubectl, Kustomize and Helm keep only the last of two equal keys, without a warning. A reader who
pastes a block with a second `data:` or `settings:` would therefore lose the earlier settings.
"""

import re

import pytest
import yaml

from controller.configuration.config import VARIABLES
from tests.docs.readme import PRODUCTION, PRODUCTION_SETTINGS, SETTINGS, SETTINGS_FILE
from tests.docs.sections import OPTIONS, README
from tests.support.docpages import blocks, pages

_SETTING = re.compile(rf"\b({'|'.join(map(str.upper, VARIABLES))})[:=]")
_FILES = {
    "settings": SETTINGS_FILE,
    "kustomization": "kustomization.yaml",
    "literals": "kustomization.yaml",
    "values": "values.yaml",
}
_PART_OF = re.compile(rf"a part of the (?:chart's )?({'|'.join(_FILES)})")
YAML = [block for page in (README, *pages()) for block in blocks(page) if block.language == "yaml"]
PARTS = [e for e in YAML if not e.file and (_PART_OF.match(e.not_run) or _SETTING.search(e.text))]


def entries(text):
    """Return each scalar of the YAML text with its path, and fail if a key appears twice."""
    return {each for document in yaml.compose_all(text) for each in _entries(document, ())}


def _entries(node, path):
    if isinstance(node, yaml.MappingNode):
        _assert_unique([key.value for key, _ in node.value], path)
        for key, value in node.value:
            yield from _entries(value, (*path, key.value))
    elif isinstance(node, yaml.SequenceNode):
        if path[-1:] == ("literals",):
            _assert_unique([each.value.partition("=")[0] for each in node.value], path)
        for each in node.value:
            yield from _entries(each, path)
    elif path[-1:] == ("patch",):
        yield from _entries(yaml.compose(node.value), path)
    else:
        yield path, node.value


def _assert_unique(keys, path):
    twice = {key for key in keys if keys.count(key) > 1}
    assert not twice, f"{sorted(twice)} appears twice in /{'/'.join(path)}"


def file_for(part):
    """Return the printed file that the block's comment names, or else the settings file."""
    kind = _PART_OF.match(part.not_run)
    name = _FILES[kind[1]] if kind else SETTINGS_FILE
    printed = (block for page in (PRODUCTION, part.page, OPTIONS) for block in blocks(page))
    return next(block.text for block in printed if block.file.endswith(name))


def assert_can_be_appended(file, part):
    before, after = entries(file), entries(file + part)
    assert before < after
    for path, _ in after - before:
        assert path[0] not in {"literals", "env"}, f"{path[0]} is in the wrong place"
        if _SETTING.match(f"{path[-1]}:"):
            assert path[:-1] in {("data",), ("settings",)}, f"{path[-1]} is in the wrong place"


@pytest.mark.parametrize("part", PARTS, ids=str)
def test_part_of_a_file_can_be_appended_as_printed(part):
    assert_can_be_appended(file_for(part), part.text)


def test_no_printed_file_has_a_key_twice():
    for block in (each for each in YAML if each.file):
        assert entries(block.text), str(block)


def test_file_of_the_production_page_keeps_the_settings_of_the_installation():
    assert SETTINGS.items() < PRODUCTION_SETTINGS.items()


@pytest.mark.parametrize(
    ("file", "part", "complaint"),
    [
        ("data:\n  LOG_LEVEL: info\n", "data:\n  WORKERS: '8'\n", "twice"),
        ("data:\n  LOG_LEVEL: info\n", "  LOG_LEVEL: debug\n", "twice"),
        ("literals:\n  - LOG_LEVEL=info\n", "  - LOG_LEVEL=debug\n", "twice"),
        ("patch: |\n  env: [a]\n", "  env: [b]\n", "twice"),
        ("data:\n  LOG_LEVEL: info\n", "WORKERS: '8'\n", "wrong place"),
        ("a:\n  literals: [LOG_LEVEL=info]\n", "literals: [WORKERS=8]\n", "wrong place"),
    ],
)
def test_check_refuses_a_part_that_would_lose_a_setting(file, part, complaint):
    with pytest.raises(AssertionError, match=complaint):
        assert_can_be_appended(file, part)

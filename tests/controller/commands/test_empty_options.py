"""Tests for options that are given an empty value.

An unset shell variable, as in `--namespace "$NS"`, must not make a command act on more objects.
"""

import argparse

import pytest

from controller.commands.parser import new_parser
from controller.configuration.config import VARIABLES, ConfigError, detect, load_some
from controller.configuration.values import Adoption


def test_every_command_specific_option_rejects_empty_value(capsys):
    (commands,) = (a for a in new_parser()._actions if isinstance(a, argparse._SubParsersAction))
    tried = set()
    for name, parser in commands.choices.items():
        for action in parser._actions:
            if action.option_strings and action.nargs != 0 and action.dest not in VARIABLES:
                option = action.option_strings[-1]
                with pytest.raises(SystemExit, match="2"):
                    parser.parse_args([option, ""])
                assert f"{option}: " in capsys.readouterr().err, (name, option)
                tried.add((name, option))
    assert ("release", "--namespace") in tried


@pytest.mark.parametrize("name", ["watch_namespaces", "lldap_instance"])
def test_watch_namespaces_and_lldap_instance_flags_reject_empty_value(name):
    with pytest.raises(ConfigError, match="is empty"):
        load_some([name], {}, {name: ""}, detect({}, terminal=False))


def test_empty_adoption_flag_does_not_override_environment_variable():
    environ, flags = {"LLDAP_ADOPTION": "Never"}, {"lldap_adoption": ""}
    found = load_some(flags, environ, flags, detect({}, terminal=False))
    assert found["lldap_adoption"] is Adoption.NEVER

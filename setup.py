"""Builds the package in a temporary folder. setup.cfg describes the package.

By default, setuptools builds in build/lib, and packs everything that it finds there. A module that
an earlier build left behind would then be installed too, and could hide a current module.
"""

import tempfile

from setuptools import setup

with tempfile.TemporaryDirectory() as folder:
    setup(options={"build": {"build_base": folder}})

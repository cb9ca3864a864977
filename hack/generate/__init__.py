"""Implements `make generate`, a developer tool that writes the repository's generated files.

The CRDs, the install manifests, deploy/chart/files/ and some pages in docs/reference/ repeat facts
from the code or from other files in deploy/. Generating them keeps these copies consistent.

For example, after you change the description of a field in controller/api/user.py, one run updates
deploy/crds/lldapusers.yaml, its copy in the chart, the install manifests that contain the CRD, and
docs/reference/lldapuser.md. With `--check`, the tool only reports the files that are out of date.

Read `files.py` first. It collects the output of the other modules and writes the files.
"""

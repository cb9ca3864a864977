"""Builds a Kubernetes control plane (`envtest`), or fetches promtool and libfaketime (`debian`)."""

import argparse
import sys

from hack.tools import debian, gomodules
from hack.tools.cache import ToolError


def main():
    """Build or fetch the requested programs. Return 0, or print the error and return 1."""
    parser = argparse.ArgumentParser(prog="python -m hack.tools", description=__doc__)
    parser.add_argument("what", choices=["envtest", "debian"])
    parser.add_argument("--only", action="append", choices=gomodules.PROGRAMS)
    arguments = parser.parse_args()
    what = arguments.what
    try:
        if what == "envtest" and arguments.only:
            gomodules.envtest(_say, arguments.only)
        elif what == "envtest":
            sys.stdout.write(f"export KUBEBUILDER_ASSETS={gomodules.envtest(_say)}\n")
        else:
            debian.unpack(_say)
    except ToolError as error:
        _say(str(error))
        return 1
    return 0


def _say(text):
    sys.stderr.write(f"tools: {text}\n")
    sys.stderr.flush()


if __name__ == "__main__":
    sys.exit(main())

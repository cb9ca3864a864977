"""Runs the generators for `make generate`."""

import sys

from controller.commands.generate.files import main

if __name__ == "__main__":
    sys.exit(main())

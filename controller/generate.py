"""The path that `controller.commands.generate` had in 0.1.0."""

import sys

from controller.commands.generate import main

if __name__ == "__main__":
    sys.exit(main())

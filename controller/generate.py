"""An alias of `controller.commands.generate`, so that its name from release 0.1.0 still works."""

import sys

from controller.commands.generate import main

if __name__ == "__main__":
    sys.exit(main())

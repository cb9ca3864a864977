"""The entry point of `python -m sandbox.demo`, which equals `lldap-operator-sandbox demo`."""

import sys

from sandbox.demo.demo import main

if __name__ == "__main__":
    sys.exit(main())

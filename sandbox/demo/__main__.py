"""`python -m sandbox.demo` is `lldap-operator-sandbox demo`."""

import sys

from sandbox.demo.demo import main

if __name__ == "__main__":
    sys.exit(main())

"""`kopf` as where the kubernetes package is not installed: it would load it only to log in."""

import runpy
import sys

if __name__ == "__main__":
    sys.modules["kubernetes"] = None  # type: ignore[assignment]
    runpy.run_module("kopf", run_name="__main__")

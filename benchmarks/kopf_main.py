"""Run kopf without the kubernetes package, which kopf would import only to log in."""

import runpy
import sys

if __name__ == "__main__":
    sys.modules["kubernetes"] = None  # type: ignore[assignment]
    runpy.run_module("kopf", run_name="__main__")

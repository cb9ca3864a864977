"""Forwards `python -m tests.released` to `python -m tests.compat.released`."""

import runpy

if __name__ == "__main__":
    runpy.run_module("tests.compat.released", run_name="__main__", alter_sys=True)

"""Forwards `python -m tests.faults` to `python -m tests.fuzz.faults`."""

import runpy

if __name__ == "__main__":
    runpy.run_module("tests.fuzz.faults", run_name="__main__", alter_sys=True)

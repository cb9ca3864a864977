"""Forwards `python -m tests.traces` to `python -m hack.traces`."""

import runpy

if __name__ == "__main__":
    runpy.run_module("hack.traces", run_name="__main__", alter_sys=True)

"""Forwards `python -m tests.mutants` to `python -m hack.mutants`."""

import runpy

if __name__ == "__main__":
    runpy.run_module("hack.mutants", run_name="__main__", alter_sys=True)

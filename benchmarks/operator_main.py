"""`lldap-operator` as in a Pod, with the service account in the folder BENCH_SERVICE_ACCOUNT."""

import os
import runpy
from pathlib import Path

from controller.kubernetes import serviceaccount

if __name__ == "__main__":
    serviceaccount.SERVICE_ACCOUNT = Path(os.environ["BENCH_SERVICE_ACCOUNT"])
    runpy.run_module("controller", run_name="__main__")

"""`lldap-operator` as in a Pod, with the service account in the folder BENCH_SERVICE_ACCOUNT."""

import os
import runpy

from kubernetes.config import incluster_config

if __name__ == "__main__":
    folder = os.environ["BENCH_SERVICE_ACCOUNT"]
    incluster_config.SERVICE_TOKEN_FILENAME = f"{folder}/token"
    incluster_config.SERVICE_CERT_FILENAME = f"{folder}/ca.crt"
    runpy.run_module("controller", run_name="__main__")

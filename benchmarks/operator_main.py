"""`lldap-operator` as in a Pod, with the service account in the folder BENCH_SERVICE_ACCOUNT.

At its end it prints how often it planned an account's access, which no metric counts.
"""

import atexit
import itertools
import os
import runpy

from kubernetes.config import incluster_config

from controller.access import plan


def count_plans() -> None:
    """Count the plans that are made. One that is used again counts once."""
    counter, make = itertools.count(), plan.AccessPlan.__init__

    def counted(*args: object, **kwargs: object) -> None:
        next(counter)
        make(*args, **kwargs)  # type: ignore[arg-type]

    plan.AccessPlan.__init__ = counted  # type: ignore[method-assign]
    atexit.register(lambda: print(f"access plans: {next(counter)}", flush=True))


if __name__ == "__main__":
    folder = os.environ["BENCH_SERVICE_ACCOUNT"]
    incluster_config.SERVICE_TOKEN_FILENAME = f"{folder}/token"
    incluster_config.SERVICE_CERT_FILENAME = f"{folder}/ca.crt"
    count_plans()
    runpy.run_module("controller", run_name="__main__")

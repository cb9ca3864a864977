"""Lists the test cases for the commands that `doctor` advises for a restart or a rollout.

No Deployment controller and no kubelet run, so the steps write the statuses that those would write.
"""

import time

from tests.controller.commands.plugin.installs import CRASHING, pod
from tests.docs.advice import deployment
from tests.docs.advice.steps import doctor, shows
from tests.docs.advice.table import Row
from tests.support.docnodes import DEPLOYMENT, HOME, POD, PODS
from tests.support.kubectl import MERGE

FUTURE = "2100-01-01T00:00:00Z"
CREATING = {"ready": False, "state": {"waiting": {"reason": "ContainerCreating"}}}


def patch(path, body):
    def step(admin):
        assert admin.api.call("PATCH", path, body, content_type=MERGE).ok

    return step


def container(started, **status):
    """Return the steps that make the Pod one of the Deployment's, with this container status."""
    wanted = pod(POD, started, **status)
    metadata = {key: wanted["metadata"][key] for key in ("labels", "ownerReferences")}
    return [
        patch(f"{PODS}/{POD}", {"metadata": metadata}),
        patch(f"{PODS}/{POD}/status", {"status": wanted["status"]}),
    ]


def let_a_second_pass(_admin):
    """Wait, because the API server records the Pod's creation and later changes in seconds."""
    time.sleep(1)


RUNNING = [deployment.replicas(1, 1), *container("2000-01-01T00:00:00Z"), let_a_second_pass]
RESTARTED = container(FUTURE)
UNFINISHED = [deployment.replicas(1, 1), patch(f"{DEPLOYMENT}/status", {"status": {"replicas": 2}})]
EDIT = patch(f"/api/v1/namespaces/{HOME}/configmaps/{HOME}-config", {"data": {"WORKERS": "3"}})
PAUSE = patch(DEPLOYMENT, {"spec": {"paused": True}})

# fmt: off
REPAIRS = [
    Row("plugin/mismatches _restart rollout", [*RUNNING, EDIT], doctor,
        "older settings", shows("restarted"), then=RESTARTED),
    Row("plugin/mismatches _unfinished_rollout rollout", [*UNFINISHED, PAUSE], doctor,
        "is paused", shows("resumed")),
]

READS = [
    Row("plugin/mismatches _unfinished_rollout get", UNFINISHED, doctor,
        "has not replaced", shows(POD)),
    Row("plugin/mismatches how_to_remove logs", [*UNFINISHED, *container(FUTURE, **CRASHING)],
        doctor, "has crashed", shows(deployment.LOG), then=RESTARTED),
    Row("plugin/mismatches how_to_remove describe", [*UNFINISHED, *container(FUTURE, **CREATING)],
        doctor, "has not started", shows("ContainerCreating"), then=RESTARTED),
]
# fmt: on

"""`python file_operator.py FOLDER` keeps a file FOLDER/NAMESPACE/NAME for each File object."""

import random
import signal
import sys
from pathlib import Path

from kubernetes.config import new_client_from_config

from controller import harness as h
from informers import ApiClientTransport, ListWatch, RestClient, SharedInformer

API, NAME = "example.org/v1", "file-operator"


class FileHandler:
    """Keeps the files in a folder. The client of an object is the path of its file."""

    finalizer = "example.org/file"

    def __init__(self, folder: Path) -> None:
        self.folder = folder

    def converge(self, resource: h.Resource, path: Path) -> h.Outcome:
        """Write the file if it differs. Ready follows when a pass has read it back."""
        if not self.plan(resource, path):
            return h.converged("Written", f"{resource.key} has its content")
        path.parent.mkdir(exist_ok=True)
        path.write_bytes(resource.spec["content"].encode())
        return h.progressing("Writing", f"{resource.key} was written")

    def plan(self, resource: h.Resource, path: Path) -> list[str]:
        """List what `converge` would do."""
        if path.is_dir():
            raise h.fail("IsAFolder", f"{resource.key} is a folder: choose another name")
        same = path.exists() and path.read_bytes() == resource.spec["content"].encode()
        return [] if same else [f"write {resource.key}"]

    def delete(self, _resource: h.Resource, path: Path) -> None:
        """Remove the file."""
        path.unlink(missing_ok=True)

    def owns(self, resource: h.Resource) -> bool:
        """Tell whether there is a file to delete. If not, a dry run does not hold the deletion."""
        return (self.folder / resource.key).is_file()

    def deletion_policy(self, resource: h.Resource) -> str:
        """Return Delete or Retain."""
        return str(resource.spec["deletionPolicy"])


def show_phase(resource: h.Resource) -> None:
    """Copy the reason of Ready into a field of the status."""
    resource.status["phase"] = h.ready_of(resource.status)["reason"]


def configure(rest: RestClient, folder: Path, events: h.EventRecorder) -> h.HarnessConfig[Path]:
    """Return the settings of this operator."""
    return h.HarnessConfig(
        kube=h.ObjectClient(rest, API, {"File": "files"}, field_manager=NAME),
        resolve=lambda resource: folder.resolve(strict=True) / resource.key,
        resolve_failure_reason="FolderMissing",
        taxonomy=h.Taxonomy({"IsAFolder": h.Disposition.TERMINAL}),
        cadences=h.Cadences(ready=2.0, progressing=0.1),
        conditions=h.ConditionStyle(h.PROGRESSING, h.DEGRADED),
        deletion=h.DeleteSemantics.BEST_EFFORT_RELEASE,
        requeue_on_finalizer_add=True,
        dry_run_annotation="example.org/dry-run",
        observed_generation=h.ObservedGenPolicy.ON_CONVERGED_ONLY,
        recorder=events.record,
        mirror_status=show_phase,
    )


def main(folder: Path) -> None:
    """Serve the cluster of the kubeconfig until SIGTERM or Ctrl-C."""
    clock, rng = h.SystemClock(), random.SystemRandom()
    transport = ApiClientTransport(new_client_from_config(), user_agent=NAME)
    rest = RestClient(transport, call_seconds=10.0)
    events = h.EventRecorder(
        rest, api_version=API, controller=NAME, instance=NAME, clock=clock, rng=rng
    )
    harness, handler = h.Harness(configure(rest, folder, events)), FileHandler(folder)

    files = ListWatch(rest, f"/apis/{API}/files")
    informer = SharedInformer(files, name="files", clock=clock, random=rng)
    controller = h.Controller(
        informer,
        lambda resource: harness.run(resource, handler),
        clock=clock,
        options=h.controller_options(h.ControllerTuning(max_concurrent_reconciles=2, max_delay=5)),
    )

    signals = {signal.SIGINT, signal.SIGTERM}
    signal.pthread_sigmask(signal.SIG_BLOCK, signals)  # the threads inherit it
    loops = h.Loops(clock)
    loops.run("events", events.step)  # without this thread, no event is sent
    h.run_informer(informer, loops)
    controller.start(loops)
    signal.sigwait(signals)
    loops.stop()
    loops.join(10.0)


if __name__ == "__main__":
    main(Path(sys.argv[1]))

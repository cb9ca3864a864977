"""Reads how far the operator's Deployment has rolled out, and why a Pod does not become ready."""

import datetime
from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from controller.commands.plugin.container import Container
from controller.commands.plugin.reader import NotAllowedError, Reader
from informers import Object

_STARTING = frozenset({"ContainerCreating", "PodInitializing"})
# A new Pod may wait this long for a node and for its container before the wait counts as a failure.
# An autoscaler needs some minutes to add a node.
_NORMAL_WAIT = datetime.timedelta(minutes=5)


@dataclass(frozen=True, slots=True)
class Obstacle:
    """The reason why a Deployment does not get the Pods that it asks for."""

    cause: str
    crashed_pod: str = ""
    """The name of the Pod whose log says more, or empty if no container has exited."""
    waiting_pod: str = ""
    """The name of the Pod whose events say more, or empty if the cause is known."""
    is_failure: bool = True
    """False for a wait that is still normal, and may end without any help."""


class Rollout:
    """The status of a Deployment and its Pods. The constructor raises DiscoveryError.

    `pods` is None if the user may not list Pods. The methods then use only the Deployment's status.
    """

    def __init__(
        self, deployment: Object, container: Container, reader: Reader, now: datetime.datetime
    ) -> None:
        self._deployment = deployment
        self._container = container
        self._now = now
        self._status = deployment.get("status") or {}
        self.pods: Sequence[Object] | None
        try:
            pods = reader.list("", "pods", deployment["metadata"]["namespace"])
        except NotAllowedError:
            self.pods = None
        else:
            self.pods = [
                pod
                for pod in pods
                if deployment_of(pod) == deployment["metadata"]["name"]
                and "deletionTimestamp" not in pod["metadata"]
            ]

    @property
    def has_old_pods(self) -> bool:
        """Whether Pods of an earlier Pod template may still exist."""
        generation = self._deployment["metadata"].get("generation", 0)
        is_observed = self._status.get("observedGeneration", 0) >= generation
        updated = self._status.get("updatedReplicas", 0) if is_observed else 0
        return bool(self._status.get("replicas", 0) > updated)

    @property
    def is_paused(self) -> bool:
        """Whether `kubectl rollout pause` keeps the Deployment from replacing its Pods."""
        return bool(self._deployment["spec"].get("paused"))

    def obstacle(self) -> Obstacle | None:
        """Return why a Pod does not become ready, or None if no reason is known yet.

        The Pods are checked first, because the Deployment reports a failure only after its progress
        deadline of ten minutes, and does not name the cause.
        """
        found = [each for pod in self.pods or () for each in self._obstacles(pod)]
        failure = _condition(self._status, "ReplicaFailure")
        if failure.get("status") == "True":
            found.append(Obstacle(f"no Pod can be created ({_describe(failure)})"))
        if progress := self._failed_progress():
            found.append(Obstacle(progress))
        return max(found, key=lambda each: each.is_failure, default=None)

    def oldest_start(self) -> datetime.datetime | None:
        """Return when the oldest running container read its variables, or None if none runs.

        Without the Pods, this is the end of the last rollout. A Pod that was replaced or restarted
        since then is younger than that.
        """
        if self.pods is not None:
            return min(filter(None, map(start_of, self.pods)), default=None)
        rolled_out = _condition(self._status, "Progressing").get("lastUpdateTime")
        is_running = rolled_out and self._status.get("replicas")
        return datetime.datetime.fromisoformat(str(rolled_out)) if is_running else None

    def _failed_progress(self) -> str:
        progress = _condition(self._status, "Progressing")
        return _describe(progress) if progress.get("status") == "False" else ""

    def _obstacles(self, pod: Object) -> Iterator[Obstacle]:
        name = pod["metadata"]["name"]
        status = pod.get("status", {})
        # A Pod that was evicted stays listed, although the ReplicaSet has already replaced it.
        if status.get("phase") in {"Failed", "Succeeded"}:
            return
        scheduled = _condition(status, "PodScheduled")
        if scheduled.get("status") == "False":
            yield self._wait(pod, f"has no node ({_describe(scheduled)})")
        for each in status.get("initContainerStatuses", []) + status.get("containerStatuses", []):
            if each.get("ready"):
                continue
            state = each.get("state", {})
            waiting = state.get("waiting", {})
            ended = state.get("terminated") or each.get("lastState", {}).get("terminated")
            if waiting.get("reason") not in {None, "CrashLoopBackOff", *_STARTING}:
                yield Obstacle(f"Pod {name} cannot start ({_describe(waiting)})")
            elif ended:
                how = f"{ended.get('reason', 'Error')}, exit code {ended.get('exitCode')}"
                yield Obstacle(f"Pod {name} has crashed ({how})", crashed_pod=name)
            elif waiting.get("reason") in _STARTING:
                # The kubelet reports a volume that it cannot mount only in an event of the Pod.
                if missing := self._container.missing_volume_source():
                    yield Obstacle(f"Pod {name} cannot mount a volume ({missing})")
                yield self._wait(pod, f"has not started its container ({_describe(waiting)})")

    def _wait(self, pod: Object, words: str) -> Obstacle:
        """Describe a wait of a Pod, which is a failure only if it has lasted too long."""
        name = pod["metadata"]["name"]
        created = datetime.datetime.fromisoformat(pod["metadata"]["creationTimestamp"])
        is_late = self._now - created > _NORMAL_WAIT or bool(self._failed_progress())
        return Obstacle(f"Pod {name} {words}", waiting_pod=name, is_failure=is_late)


def deployment_of(pod: Object) -> str | None:
    """Return the name of the Deployment that controls a Pod, or None if there is none.

    A Deployment's ReplicaSet is named after the Deployment and the hash of the Pod template.
    """
    suffix = f"-{(pod['metadata'].get('labels') or {}).get('pod-template-hash')}"
    for owner in pod["metadata"].get("ownerReferences") or ():
        if owner["kind"] == "ReplicaSet" and owner["name"].endswith(suffix):
            return str(owner["name"].removesuffix(suffix))
    return None


def start_of(pod: Object) -> datetime.datetime | None:
    """Return when the operator's container in a Pod started, or None if it is not running."""
    statuses = pod.get("status", {}).get("containerStatuses") or [{}]
    status = next((each for each in statuses if each.get("name") == "operator"), statuses[0])
    if not (started := status.get("state", {}).get("running", {}).get("startedAt")):
        return None
    # The start time comes from the node's clock, which may be behind the API server's clock.
    created = pod["metadata"]["creationTimestamp"]
    return max(map(datetime.datetime.fromisoformat, (started, created)))


def _condition(status: Object, type_: str) -> Object:
    return next((each for each in status.get("conditions") or () if each["type"] == type_), {})


def _describe(state: Object) -> str:
    return ": ".join(filter(None, [state.get("reason"), state.get("message")])).rstrip(".")

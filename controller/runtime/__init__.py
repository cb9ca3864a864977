"""Runs an operator as a process, with informers, leader election, probes and metrics.

`controller.harness` reconciles a single object. This package supplies the process around it.

- `Runtime` builds a complete operator from handlers and environment variables. It is meant for
  people who write their own operator; see docs/own-operator.md.
- `Runner` owns the process's threads and shuts them down in order. Both `Runtime` and the lldap
  operator's `controller.manager` use it.

For example, an author creates a `Runtime`, calls `add_controller` for each kind, and calls `run`.
The process serves its probes, fills the informer caches, acquires the Lease and starts the workers.
On SIGTERM it gives the running reconciles a few seconds to finish. If they do, it releases the
Lease before it exits.

Read `runtime.py` first.
"""

from controller.runtime.runtime import Runtime

__all__ = ["Runtime"]

"""The process of an operator: caches, leader election, probes, metrics and a clean end.

`Runtime` is the entry point; see docs/own-operator.md. It runs on the `Runner`, as the lldap
operator's manager does.
"""

from controller.runtime.runtime import Runtime

__all__ = ["Runtime"]

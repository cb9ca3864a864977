"""Tests that use random input and injected faults to find bugs in unusual orders of events.

`sequences` plays random sequences of edits and other events. `faults` makes each of the operator's
calls to lldap and the API server fail in turn. `failover` runs two replicas as processes, and
forces one failover after another. README.md explains how to start long runs and how to repeat a
failure.
"""

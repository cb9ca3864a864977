"""Fault injection, which tests that the operator recovers from a failure at any of its calls.

A *workload* is a short scenario, such as the creation of a user. A *point* is one call to lldap or
the API server, or one watch event, during that scenario. A *plan* names a workload and the faults
to inject at some of its points. The operator runs on one thread with a simulated clock, against
in-process servers, so a plan can be repeated.

For example, the workload `user-created` first runs without faults. This *undisturbed run* yields
the list of points and the expected end state. From the point `lldap createUser alice#1`,
enumeration.py derives a plan in which lldap creates the account but the response is lost. While
that plan runs, safety.py checks the operator's writes. Afterwards, lldap and Kubernetes must reach
the expected end state, apart from the differences in tolerated.py, and the operator must stop
writing.

Read run.py first.
"""

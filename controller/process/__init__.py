"""The building blocks of an operator's process: threads, time, leader election and HTTP.

- A *loop* (`loop.py`) is a thread that calls a `step()` function repeatedly. Each step returns the
  seconds until the next one, so a test can call the steps directly without a thread.
- A *clock* (`clock.py`) is passed to code that needs the time, so that a test can control it.
- The *election* (`election.py`) uses a Lease to ensure that only one replica writes.

For example, each replica runs `LeaderElector.step` in a loop. One replica acquires the Lease and
keeps renewing it. Before a reconciler writes to lldap or to an object, that replica calls
`check_lease`, which raises `NotLeader` if the Lease could expire before the write ends. Meanwhile
`httpserver.py` serves the probes and metrics of each replica from other loops.

Read `loop.py` first. `controller.commands.run` assembles these parts into the lldap operator's
process, and `controller.runtime` does the same for other operators.
"""

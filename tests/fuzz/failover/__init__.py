"""Forces failovers between two replicas, and checks that only the holder of the Lease writes.

The replicas are real processes that talk HTTP to the sandbox's API server and lldap. A *term* is
the time during which one replica holds the Lease. A *fault* makes the leader lose or release it.

For example, the fault "SIGSTOP" in `faults.py` freezes the leader. `drill.py` waits until the other
replica has taken the Lease and has written, and then resumes the old leader, which must exit.
The servers in `bed.py` record each write with its time. `history.py` reports any write that began
outside the term of the replica that sent it.

Read `drill.py` first. `make failover` runs many failovers in a row.
"""

"""Tests that play random sequences of edits and other events on the operator.

They look for bugs that need an unusual order of events. For example, `test_edits.py` edits an
LldapGroup several times, with an invalid value and a restart in between. lldap must end up in the
same state as if only the last spec had been applied.

- `test_edits.py` and `test_schemas.py` draw their sequences with Hypothesis.
- `test_access.py` compares the operator with the model in `access/`, which is a second
  implementation of the rules of access. Each of its random sequences is called a history.
- `test_plan.py` checks that applying manifests does what `plan` predicted.
- `test_recycle_bin.py` plays the same steps with and without the recycle bin.
- `test_one_admin.py` mixes Git commits with edits in lldap's web UI.
- `test_written_files.py` applies the manifests that `export`, `adopt` and `create` write.

Read `test_edits.py` first. tests/fuzz/README.md explains how to play more sequences.
"""

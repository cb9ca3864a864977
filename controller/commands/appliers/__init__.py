"""Finds out which tool applies an object, and which fields that tool has applied.

kubectl, Flux, Argo CD and Helm differ in what they do with a field that a manifest does not have. A
command that predicts or survives the next apply must therefore know the tool. An *applier* is such
a tool, as far as the object's `metadata.managedFields` and annotations reveal it.

For example, `kubectl lldap disable carol` sets `spec.disabled` in the cluster, but not in Git.
`managers.py` finds that Flux applies carol's LldapUser. `applied.py` finds that Flux does not own
`spec.disabled`, so `doctor` can report that the files lack the lock-out.

Read `managers.py` first. `merging.py` predicts the result of each tool's next apply, and
`selector.py` parses the label selector of `plan --selector`.
"""

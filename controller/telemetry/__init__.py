"""Reports what the operator does, through its log, Kubernetes events and Prometheus metrics.

`log.py` formats log records, and uses `redaction.py` to replace passwords in them with
"[redacted]". `events.py` lists the reasons of the operator's events. `metrics.py` defines the
operator's own metrics, and `clientmetrics.py` the metrics that Go controllers also export. The
reference pages for events and metrics are generated from these definitions.

For example, an admin changes a display name in lldap's web UI, and the operator changes it back to
the value in the LldapUser. The LldapUser gets a `DriftRepaired` event, and the counter
`lldap_operator_drift_repaired_total` goes up.

For metrics, read `metrics.py` first.
"""

# Unit tests of deploy/monitoring/rules for promtool. The first case is a steady system; each
# other one is one fault and the alert that it raises, or does not raise yet.
# Quote values such as "0x90", which YAML would read as one hexadecimal number.
rule_files: [rules.yaml]
evaluation_interval: 1m
tests:
  - name: a steady system with objects that come and go raises nothing
    interval: 1m
    input_series:
      - {series: 'lldap_operator_build_info{namespace="o", pod="a", version="1"}', values: 1x90}
      - {series: 'leader_election_master_status{namespace="o", pod="a", name="l"}', values: 1x90}
      - {series: 'leader_election_master_status{namespace="o", pod="b", name="l"}', values: "0x90"}
      - {series: 'lldap_operator_gate_open{namespace="o", pod="a"}', values: 1x90}
      - {series: 'lldap_operator_mirror_age_seconds{namespace="o", pod="a"}', values: 300x90}
      # Existence checks: a third of all requests are 404 or 409, a third of the calls NotFound.
      - {series: 'rest_client_requests_total{namespace="o", pod="a", method="GET", code="200"}', values: 0+60x90}
      - {series: 'rest_client_requests_total{namespace="o", pod="a", method="GET", code="404"}', values: 0+20x90}
      - {series: 'rest_client_requests_total{namespace="o", pod="a", method="PATCH", code="409"}', values: 0+20x90}
      - {series: 'lldap_operator_lldap_calls_total{namespace="o", pod="a", operation="user", outcome="ok"}', values: 0+60x90}
      - {series: 'lldap_operator_lldap_calls_total{namespace="o", pod="a", operation="user", outcome="NotFound"}', values: 0+30x90}
      - {series: 'lldap_operator_lldap_calls_total{namespace="o", pod="a", operation="createUser", outcome="UniqueViolation"}', values: 0+5x90}
      - {series: 'lldap_operator_lldap_logins_total{namespace="o", pod="a", outcome="ok"}', values: 0+1x90}
      - {series: 'lldap_operator_lldap_logins_total{namespace="o", pod="a", outcome="ConnectionFailed"}', values: 0x40 30x49}
      - {series: 'lldap_operator_password_registrations_total{namespace="o", pod="a", outcome="ok"}', values: 0+1x90}
      - {series: 'lldap_operator_objects{namespace="o", pod="a", kind="LldapUser", ready="True"}', values: 100x90}
      # New objects are not Ready for a minute now and then.
      - {series: 'lldap_operator_objects{namespace="o", pod="a", kind="LldapUser", ready="False"}', values: 0 1 0 0 3 0 0 0 1 1 0x80}
      - {series: 'lldap_operator_conflicts{namespace="o", pod="a", kind="LldapUser"}', values: 0 1 1 0x87}
      - {series: 'lldap_operator_deletions_waiting{namespace="o", pod="a"}', values: 0 9 2 0x87}
      - {series: 'lldap_operator_left_in_lldap_total{namespace="o", pod="a", kind="LldapUser", reason="ProtectedAccount"}', values: _x90}
      - {series: 'lldap_operator_dead_marks{namespace="o", pod="a"}', values: 0 1 1 0x87}
      - {series: 'lldap_operator_drift_found_total{namespace="o", pod="a", kind="LldapUser"}', values: 0x30 2x59}
      - {series: 'controller_runtime_reconcile_panics_total{namespace="o", pod="a", controller="LldapUser"}', values: "0x90"}
      - {series: 'workqueue_longest_running_processor_seconds{namespace="o", pod="a", controller="LldapUser"}', values: 0 3 0 8 0x86}
      # A restart of everything: 5000 keys that get fewer.
      - {series: 'workqueue_depth{namespace="o", pod="a", controller="LldapUser", priority=""}', values: 5000-100x50 0x39}
      - {series: 'lldap_operator_informer_failures_total{namespace="o", pod="a", informer="lldapusers", error="StatusError"}', values: 0x20 2x69}
      - {series: 'lldap_operator_informer_handler_failures_total{namespace="o", pod="a", informer="lldapusers"}', values: "0x90"}
      # A duplicate is deleted, and a lock-out takes a moment.
      - {series: 'lldap_operator_left_in_lldap_total{namespace="o", pod="a", kind="LldapUser", reason="Conflict"}', values: _x5 1x60 2x24}
      - {series: 'lldap_operator_pending_lockouts{namespace="o", pod="a"}', values: 0x3 1 1 0x84}
      # The standby's queue grows, and it knows lock-outs only from statuses.
      - {series: 'lldap_operator_build_info{namespace="o", pod="b"}', values: 1x90}
      - {series: 'workqueue_depth{namespace="o", pod="b", controller="LldapUser"}', values: 0+50x90}
      - {series: 'lldap_operator_pending_lockouts{namespace="o", pod="b"}', values: 1x90}
    promql_expr_test:
      - {eval_time: 5m, expr: 'ALERTS{alertstate="firing"}', exp_samples: []}
      - {eval_time: 8m, expr: 'ALERTS{alertstate="firing"}', exp_samples: []}
      - {eval_time: 15m, expr: 'ALERTS{alertstate="firing"}', exp_samples: []}
      - {eval_time: 16m, expr: 'ALERTS{alertstate="firing"}', exp_samples: []}
      - {eval_time: 30m, expr: 'ALERTS{alertstate="firing"}', exp_samples: []}
      - {eval_time: 36m, expr: 'ALERTS{alertstate="firing"}', exp_samples: []}
      - {eval_time: 45m, expr: 'ALERTS{alertstate="firing"}', exp_samples: []}
      - {eval_time: 60m, expr: 'ALERTS{alertstate="firing"}', exp_samples: []}
      - {eval_time: 62m, expr: 'ALERTS{alertstate="firing"}', exp_samples: []}
      - {eval_time: 75m, expr: 'ALERTS{alertstate="firing"}', exp_samples: []}
      - {eval_time: 89m, expr: 'ALERTS{alertstate="firing"}', exp_samples: []}
  - name: nothing is scraped any more
    interval: 1m
    input_series:
      - {series: 'lldap_operator_build_info{namespace="o", pod="a", version="1"}', values: 1x10}
    promql_expr_test:
      - {eval_time: 12m, expr: 'ALERTS{alertname="LldapOperatorAbsent", alertstate="firing"}', exp_samples: []}
      - eval_time: 22m
        expr: 'ALERTS{alertname="LldapOperatorAbsent", alertstate="firing"}'
        exp_samples: [{labels: 'ALERTS{alertname="LldapOperatorAbsent", alertstate="firing", severity="critical"}', value: 1}]
  - name: the leader goes and nobody follows
    interval: 1m
    input_series:
      - {series: 'lldap_operator_build_info{namespace="o", pod="a", version="1"}', values: 1x90}
      - {series: 'lldap_operator_build_info{namespace="o", pod="b", version="1"}', values: 1x90}
      - {series: 'leader_election_master_status{namespace="o", pod="a", name="l"}', values: 1x5 0x20}
      - {series: 'leader_election_master_status{namespace="o", pod="b", name="l"}', values: "0x25"}
    promql_expr_test:
      - {eval_time: 6m, expr: 'ALERTS{alertname="LldapOperatorNoLeader", alertstate="firing"}', exp_samples: []}
      - eval_time: 10m
        expr: 'ALERTS{alertname="LldapOperatorNoLeader", alertstate="firing"}'
        exp_samples: [{labels: 'ALERTS{alertname="LldapOperatorNoLeader", alertstate="firing", severity="critical", namespace="o", name="l"}', value: 1}]
  - name: a second leader
    interval: 1m
    input_series:
      - {series: 'lldap_operator_build_info{namespace="o", pod="a", version="1"}', values: 1x90}
      - {series: 'lldap_operator_build_info{namespace="o", pod="b", version="1"}', values: 1x90}
      - {series: 'leader_election_master_status{namespace="o", pod="a", name="l"}', values: 1x20}
      - {series: 'leader_election_master_status{namespace="o", pod="b", name="l"}', values: 0x5 1x15}
    promql_expr_test:
      - {eval_time: 5m, expr: 'ALERTS{alertname="LldapOperatorTwoLeaders", alertstate="firing"}', exp_samples: []}
      - eval_time: 8m
        expr: 'ALERTS{alertname="LldapOperatorTwoLeaders", alertstate="firing"}'
        exp_samples: [{labels: 'ALERTS{alertname="LldapOperatorTwoLeaders", alertstate="firing", severity="critical", namespace="o", name="l"}', value: 1}]
  - name: the Lease goes to and fro, and the replica is replaced
    interval: 1m
    input_series:
      - {series: 'lldap_operator_build_info{namespace="o", pod="a", version="1"}', values: 1x10}
      - {series: 'leader_election_master_status{namespace="o", pod="a", name="l"}', values: 1 0 1 0 1 0 1 0 1 0 1}
    promql_expr_test:
      - {eval_time: 4m, expr: 'ALERTS{alertname="LldapOperatorLeaderChangesOften", alertstate="firing"}', exp_samples: []}
      - eval_time: 20m
        expr: 'ALERTS{alertname="LldapOperatorLeaderChangesOften", alertstate="firing"}'
        exp_samples: [{labels: 'ALERTS{alertname="LldapOperatorLeaderChangesOften", alertstate="firing", severity="warning", namespace="o", name="l"}', value: 1}]
  - name: lldap does not answer
    interval: 1m
    input_series:
      - {series: 'lldap_operator_gate_open{namespace="o", pod="a"}', values: 1x5 0x20}
    promql_expr_test:
      - {eval_time: 9m, expr: 'ALERTS{alertname="LldapOperatorGateClosed", alertstate="firing"}', exp_samples: []}
      - eval_time: 12m
        expr: 'ALERTS{alertname="LldapOperatorGateClosed", alertstate="firing"}'
        exp_samples: [{labels: 'ALERTS{alertname="LldapOperatorGateClosed", alertstate="firing", severity="critical", namespace="o", pod="a"}', value: 1}]
  - name: no resync for an hour
    interval: 1m
    input_series:
      - {series: 'lldap_operator_mirror_age_seconds{namespace="o", pod="a"}', values: 0+60x90}
    promql_expr_test:
      - {eval_time: 60m, expr: 'ALERTS{alertname="LldapOperatorMirrorOld", alertstate="firing"}', exp_samples: []}
      - eval_time: 70m
        expr: 'ALERTS{alertname="LldapOperatorMirrorOld", alertstate="firing"}'
        exp_samples: [{labels: 'ALERTS{alertname="LldapOperatorMirrorOld", alertstate="firing", severity="warning", namespace="o", pod="a"}', value: 1}]
  - name: a quarter of the calls get no answer
    interval: 1m
    input_series:
      - {series: 'lldap_operator_lldap_calls_total{namespace="o", pod="a", operation="user", outcome="ok"}', values: 0+60x60}
      - {series: 'lldap_operator_lldap_calls_total{namespace="o", pod="a", operation="user", outcome="OutcomeUnknown"}', values: 0x10 0+20x50}
    promql_expr_test:
      - {eval_time: 10m, expr: 'ALERTS{alertname="LldapOperatorLldapErrors", alertstate="firing"}', exp_samples: []}
      - eval_time: 35m
        expr: 'ALERTS{alertname="LldapOperatorLldapErrors", alertstate="firing"}'
        exp_samples: [{labels: 'ALERTS{alertname="LldapOperatorLldapErrors", alertstate="firing", severity="warning", namespace="o", pod="a"}', value: 1}]
  - name: a wrong password
    interval: 1m
    input_series:
      - {series: 'lldap_operator_lldap_logins_total{namespace="o", pod="a", outcome="LoginRefused"}', values: 0x10 0+1x30}
    promql_expr_test:
      - {eval_time: 10m, expr: 'ALERTS{alertname="LldapOperatorLoginsFail", alertstate="firing"}', exp_samples: []}
      - eval_time: 16m
        expr: 'ALERTS{alertname="LldapOperatorLoginsFail", alertstate="firing"}'
        exp_samples: [{labels: 'ALERTS{alertname="LldapOperatorLoginsFail", alertstate="firing", severity="warning", namespace="o", pod="a"}', value: 1}]
  - name: an empty password file
    interval: 1m
    input_series:
      - {series: 'lldap_operator_relies_on_earlier_login{namespace="o", pod="a"}', values: 0x10 1x30}
    promql_expr_test:
      - {eval_time: 14m, expr: 'ALERTS{alertname="LldapOperatorLoginsFail", alertstate="firing"}', exp_samples: []}
      - eval_time: 17m
        expr: 'ALERTS{alertname="LldapOperatorLoginsFail", alertstate="firing"}'
        exp_samples: [{labels: 'ALERTS{alertname="LldapOperatorLoginsFail", alertstate="firing", severity="warning", namespace="o", pod="a"}', value: 1}]
  - name: a server of another version
    interval: 1m
    input_series:
      - {series: 'lldap_operator_password_registrations_total{namespace="o", pod="a", outcome="UnsupportedServer"}', values: 0x10 0+1x30}
    promql_expr_test:
      - {eval_time: 10m, expr: 'ALERTS{alertname="LldapOperatorPasswordsFail", alertstate="firing"}', exp_samples: []}
      - eval_time: 20m
        expr: 'ALERTS{alertname="LldapOperatorPasswordsFail", alertstate="firing"}'
        exp_samples: [{labels: 'ALERTS{alertname="LldapOperatorPasswordsFail", alertstate="firing", severity="warning", namespace="o", pod="a"}', value: 1}]
  - name: two users stay not Ready on both replicas
    interval: 1m
    input_series:
      - {series: 'lldap_operator_objects{namespace="o", pod="a", kind="LldapUser", ready="False"}', values: 0x5 2x60}
      - {series: 'lldap_operator_objects{namespace="o", pod="b", kind="LldapUser", ready="False"}', values: 0x5 2x60}
    promql_expr_test:
      - {eval_time: 30m, expr: 'ALERTS{alertname="LldapOperatorObjectsNotReady", alertstate="firing"}', exp_samples: []}
      - eval_time: 40m
        expr: 'ALERTS{alertname="LldapOperatorObjectsNotReady", alertstate="firing"}'
        exp_samples: [{labels: 'ALERTS{alertname="LldapOperatorObjectsNotReady", alertstate="firing", severity="warning", namespace="o", kind="LldapUser"}', value: 1}]
  - name: a conflict that nobody mends
    interval: 1m
    input_series:
      - {series: 'lldap_operator_conflicts{namespace="o", pod="a", kind="LldapGroup"}', values: 0x5 1x60}
    promql_expr_test:
      - {eval_time: 15m, expr: 'ALERTS{alertname="LldapOperatorConflicts", alertstate="firing"}', exp_samples: []}
      - eval_time: 25m
        expr: 'ALERTS{alertname="LldapOperatorConflicts", alertstate="firing"}'
        exp_samples: [{labels: 'ALERTS{alertname="LldapOperatorConflicts", alertstate="firing", severity="warning", namespace="o", kind="LldapGroup"}', value: 1}]
  - name: a namespace full of users is deleted
    interval: 1m
    input_series:
      - {series: 'lldap_operator_deletions_waiting{namespace="o", pod="a"}', values: 0x5 200-10x19}
    promql_expr_test:
      - {eval_time: 9m, expr: 'ALERTS{alertname="LldapOperatorDeletionsWaiting", alertstate="firing"}', exp_samples: []}
      - eval_time: 12m
        expr: 'ALERTS{alertname="LldapOperatorDeletionsWaiting", alertstate="firing"}'
        exp_samples: [{labels: 'ALERTS{alertname="LldapOperatorDeletionsWaiting", alertstate="firing", severity="warning", namespace="o"}', value: 1}]
  - name: an account that a rule protects stays
    interval: 1m
    input_series:
      - {series: 'lldap_operator_left_in_lldap_total{namespace="o", pod="a", kind="LldapUser", reason="ProtectedAccount"}', values: _x5 1x60}
    promql_expr_test:
      - {eval_time: 4m, expr: 'ALERTS{alertname="LldapOperatorLeftInLldap", alertstate="firing"}', exp_samples: []}
      - eval_time: 10m
        expr: 'ALERTS{alertname="LldapOperatorLeftInLldap", alertstate="firing"}'
        exp_samples: [{labels: 'ALERTS{alertname="LldapOperatorLeftInLldap", alertstate="firing", severity="info", namespace="o", kind="LldapUser", reason="ProtectedAccount"}', value: 1}]
  - name: three accounts come within seven days of their expiry
    interval: 1m
    input_series:
      - {series: 'lldap_operator_expiring_accounts{namespace="o", pod="a"}', values: 0x5 3x30}
      - {series: 'lldap_operator_expiring_accounts{namespace="o", pod="b"}', values: 0x5 3x30}
    promql_expr_test:
      - {eval_time: 20m, expr: 'ALERTS{alertname="LldapOperatorAccountsExpireSoon", alertstate="firing"}', exp_samples: []}
      - eval_time: 22m
        expr: 'ALERTS{alertname="LldapOperatorAccountsExpireSoon", alertstate="firing"}'
        exp_samples: [{labels: 'ALERTS{alertname="LldapOperatorAccountsExpireSoon", alertstate="firing", severity="info", namespace="o"}', value: 1}]
  - name: marks of objects that are gone
    interval: 1m
    input_series:
      - {series: 'lldap_operator_dead_marks{namespace="o", pod="a"}', values: 0x5 3x90}
    promql_expr_test:
      - {eval_time: 60m, expr: 'ALERTS{alertname="LldapOperatorDeadMarks", alertstate="firing"}', exp_samples: []}
      - eval_time: 70m
        expr: 'ALERTS{alertname="LldapOperatorDeadMarks", alertstate="firing"}'
        exp_samples: [{labels: 'ALERTS{alertname="LldapOperatorDeadMarks", alertstate="firing", severity="info", namespace="o"}', value: 1}]
  - name: somebody changes it back each minute
    interval: 1m
    input_series:
      - {series: 'lldap_operator_drift_found_total{namespace="o", pod="a", kind="LldapUser"}', values: 0+1x60}
    promql_expr_test:
      - {eval_time: 10m, expr: 'ALERTS{alertname="LldapOperatorDriftComesBack", alertstate="firing"}', exp_samples: []}
      - eval_time: 45m
        expr: 'ALERTS{alertname="LldapOperatorDriftComesBack", alertstate="firing"}'
        exp_samples: [{labels: 'ALERTS{alertname="LldapOperatorDriftComesBack", alertstate="firing", severity="info", namespace="o", kind="LldapUser"}', value: 1}]
  - name: a bug
    interval: 1m
    input_series:
      - {series: 'lldap_operator_build_info{namespace="o", pod="a", version="1"}', values: 1x90}
      - {series: 'controller_runtime_reconcile_panics_total{namespace="o", pod="a", controller="LldapUser"}', values: 0x10 1x30}
    promql_expr_test:
      - {eval_time: 9m, expr: 'ALERTS{alertname="LldapOperatorPanics", alertstate="firing"}', exp_samples: []}
      - eval_time: 12m
        expr: 'ALERTS{alertname="LldapOperatorPanics", alertstate="firing"}'
        exp_samples: [{labels: 'ALERTS{alertname="LldapOperatorPanics", alertstate="firing", severity="warning", namespace="o", controller="LldapUser"}', value: 1}]
  - name: a worker that does not come back
    interval: 1m
    input_series:
      - {series: 'lldap_operator_build_info{namespace="o", pod="a", version="1"}', values: 1x90}
      - {series: 'workqueue_longest_running_processor_seconds{namespace="o", pod="a", name="LldapUser", controller="LldapUser"}', values: 0+60x20}
    promql_expr_test:
      - {eval_time: 3m, expr: 'ALERTS{alertname="LldapOperatorWorkerStuck", alertstate="firing"}', exp_samples: []}
      - eval_time: 6m
        expr: 'ALERTS{alertname="LldapOperatorWorkerStuck", alertstate="firing"}'
        exp_samples: [{labels: 'ALERTS{alertname="LldapOperatorWorkerStuck", alertstate="firing", severity="warning", namespace="o", pod="a", controller="LldapUser"}', value: 1}]
  - name: more comes in than gets done
    interval: 1m
    input_series:
      - {series: 'lldap_operator_build_info{namespace="o", pod="a", version="1"}', values: 1x90}
      - {series: 'workqueue_depth{namespace="o", pod="a", name="LldapUser", controller="LldapUser", priority=""}', values: 0+50x60}
    promql_expr_test:
      - {eval_time: 10m, expr: 'ALERTS{alertname="LldapOperatorQueueGrows", alertstate="firing"}', exp_samples: []}
      - eval_time: 30m
        expr: 'ALERTS{alertname="LldapOperatorQueueGrows", alertstate="firing"}'
        exp_samples: [{labels: 'ALERTS{alertname="LldapOperatorQueueGrows", alertstate="firing", severity="warning", namespace="o", pod="a", controller="LldapUser"}', value: 1}]
  - name: a Role loses a right
    interval: 1m
    input_series:
      - {series: 'lldap_operator_build_info{namespace="o", pod="a", version="1"}', values: 1x90}
      - {series: 'rest_client_requests_total{namespace="o", pod="a", method="GET", code="200", host="h"}', values: 0+60x60}
      - {series: 'rest_client_requests_total{namespace="o", pod="a", method="GET", code="403", host="h"}', values: 0x10 0+20x15 300x35}
    promql_expr_test:
      - {eval_time: 10m, expr: 'ALERTS{alertname="LldapOperatorApiServerErrors", alertstate="firing"}', exp_samples: []}
      - eval_time: 25m
        expr: 'ALERTS{alertname="LldapOperatorApiServerErrors", alertstate="firing"}'
        exp_samples: [{labels: 'ALERTS{alertname="LldapOperatorApiServerErrors", alertstate="firing", severity="warning", namespace="o", pod="a"}', value: 1}]
  - name: the API server stumbles
    interval: 1m
    input_series:
      - {series: 'lldap_operator_build_info{namespace="o", pod="a", version="1"}', values: 1x90}
      - {series: 'rest_client_requests_total{namespace="o", pod="a", method="GET", code="200", host="h"}', values: 0+60x60}
      - {series: 'rest_client_requests_total{namespace="o", pod="a", method="GET", code="500", host="h"}', values: 0x10 0+20x15 300x35}
    promql_expr_test:
      - {eval_time: 10m, expr: 'ALERTS{alertname="LldapOperatorApiServerErrors", alertstate="firing"}', exp_samples: []}
      - eval_time: 25m
        expr: 'ALERTS{alertname="LldapOperatorApiServerErrors", alertstate="firing"}'
        exp_samples: [{labels: 'ALERTS{alertname="LldapOperatorApiServerErrors", alertstate="firing", severity="warning", namespace="o", pod="a"}', value: 1}]
  - name: secrets cannot be listed
    interval: 1m
    input_series:
      - {series: 'lldap_operator_informer_failures_total{namespace="o", pod="a", informer="secrets", error="StatusError"}', values: 0x5 0+2x60}
    promql_expr_test:
      - {eval_time: 15m, expr: 'ALERTS{alertname="LldapOperatorInformerFails", alertstate="firing"}', exp_samples: []}
      - eval_time: 45m
        expr: 'ALERTS{alertname="LldapOperatorInformerFails", alertstate="firing"}'
        exp_samples: [{labels: 'ALERTS{alertname="LldapOperatorInformerFails", alertstate="firing", severity="warning", namespace="o", pod="a", informer="secrets"}', value: 1}]
  - name: a handler raises
    interval: 1m
    input_series:
      - {series: 'lldap_operator_informer_handler_failures_total{namespace="o", pod="a", informer="secrets"}', values: 0x5 1x60}
    promql_expr_test:
      - {eval_time: 4m, expr: 'ALERTS{alertname="LldapOperatorHandlerFails", alertstate="firing"}', exp_samples: []}
      - eval_time: 8m
        expr: 'ALERTS{alertname="LldapOperatorHandlerFails", alertstate="firing"}'
        exp_samples: [{labels: 'ALERTS{alertname="LldapOperatorHandlerFails", alertstate="firing", severity="warning", namespace="o", informer="secrets"}', value: 1}]
  - name: a lock-out fails, without leader election
    interval: 1m
    input_series:
      - {series: 'lldap_operator_pending_lockouts{namespace="o", pod="a"}', values: 0x9 1x20}
    promql_expr_test:
      - {eval_time: 11m, expr: 'ALERTS{alertname="LldapOperatorLockOutFails", alertstate="firing"}', exp_samples: []}
      - eval_time: 12m
        expr: 'ALERTS{alertname="LldapOperatorLockOutFails", alertstate="firing"}'
        exp_samples: [{labels: 'ALERTS{alertname="LldapOperatorLockOutFails", alertstate="firing", severity="critical", namespace="o"}', value: 1}]
  - name: a mass deletion is in its delay, and the first scrape that shows it raises the alert
    interval: 1m
    input_series:
      - {series: 'lldap_operator_delayed_deletions{namespace="o", pod="a"}', values: 0x9 130x4 0x9}
      - {series: 'lldap_operator_delayed_deletions{namespace="o", pod="b"}', values: "0x24"}
    promql_expr_test:
      - {eval_time: 9m, expr: 'ALERTS{alertname="LldapOperatorDeletionsDelayed", alertstate="firing"}', exp_samples: []}
      - eval_time: 10m
        expr: 'ALERTS{alertname="LldapOperatorDeletionsDelayed", alertstate="firing"}'
        exp_samples: [{labels: 'ALERTS{alertname="LldapOperatorDeletionsDelayed", alertstate="firing", severity="critical", namespace="o"}', value: 1}]
  - name: a folder is pruned
    interval: 1m
    input_series:
      - {series: 'lldap_operator_held_deletions{namespace="o", pod="a"}', values: 0x9 20x20}
    promql_expr_test:
      - {eval_time: 9m, expr: 'ALERTS{alertname="LldapOperatorDeletionsHeld", alertstate="firing"}', exp_samples: []}
      - eval_time: 10m
        expr: 'ALERTS{alertname="LldapOperatorDeletionsHeld", alertstate="firing"}'
        exp_samples: [{labels: 'ALERTS{alertname="LldapOperatorDeletionsHeld", alertstate="firing", severity="critical", namespace="o"}', value: 1}]
  - name: lldap's own admin outlasts a start and a failover, and then a second admin appears
    interval: 1m
    input_series:
      - {series: 'lldap_operator_undeclared_privileged_accounts{namespace="o", pod="a"}', values: 0 1x8 stale}
      - {series: 'lldap_operator_mirror_age_seconds{namespace="o", pod="a"}', values: NaN 5x8 stale}
      - {series: 'lldap_operator_undeclared_privileged_accounts{namespace="o", pod="b"}', values: 0x14 1x9 2x9}
      - {series: 'lldap_operator_mirror_age_seconds{namespace="o", pod="b"}', values: NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN 5x19}
    promql_expr_test:
      - {eval_time: 24m, expr: 'ALERTS{alertname="LldapOperatorUndeclaredAdmin", alertstate="firing"}', exp_samples: []}
      - eval_time: 27m
        expr: 'ALERTS{alertname="LldapOperatorUndeclaredAdmin", alertstate="firing"}'
        exp_samples: [{labels: 'ALERTS{alertname="LldapOperatorUndeclaredAdmin", alertstate="firing", severity="warning", namespace="o"}', value: 1}]

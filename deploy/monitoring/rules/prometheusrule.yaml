# Other controllers export metrics with the same client-go and controller-runtime names. The rules
# use `and on (…)` to select this operator's replicas, whatever the scrape job is called. Where that
# match uses a time range, it also includes replicas that no longer exist.
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: lldap-operator
  namespace: lldap-operator
spec:
  groups:
    - name: lldap-operator-replicas
      rules:
        - alert: LldapOperatorAbsent
          expr: absent(lldap_operator_build_info)
          for: 5m
          labels:
            severity: critical
          annotations:
            summary: Prometheus sees no replica of the lldap operator.
            description: Changes in Kubernetes may not reach lldap.
            runbook: docs/run/runbooks/LldapOperatorAbsent.md
        - alert: LldapOperatorNoLeader
          expr: >-
            sum by (namespace, name) (leader_election_master_status
            and on (job, instance, pod) lldap_operator_build_info) == 0
          for: 2m
          labels:
            severity: critical
          annotations:
            summary: No replica holds the Lease {{ $labels.name }}.
            description: No replica is the leader, so changes do not reach lldap.
            runbook: docs/run/runbooks/LldapOperatorNoLeader.md
        - alert: LldapOperatorTwoLeaders
          expr: >-
            sum by (namespace, name) (leader_election_master_status
            and on (job, instance, pod) lldap_operator_build_info) > 1
          for: 1m
          labels:
            severity: critical
          annotations:
            summary: "{{ $value }} replicas work at the same time (Lease {{ $labels.name }})."
            description: They may undo each other's changes in lldap.
            runbook: docs/run/runbooks/LldapOperatorTwoLeaders.md
        - alert: LldapOperatorLeaderChangesOften
          expr: >-
            sum by (namespace, name) (changes(leader_election_master_status[1h])
            and on (job, instance, pod) last_over_time(lldap_operator_build_info[1h])) > 6
          labels:
            severity: warning
          annotations:
            summary: Replicas take over from each other again and again (Lease {{ $labels.name }}).
            description: Each new leader first reads all of lldap. Changes arrive late.
            runbook: docs/run/runbooks/LldapOperatorLeaderChangesOften.md
    - name: lldap-operator-lldap
      rules:
        - alert: LldapOperatorGateClosed
          expr: lldap_operator_gate_open == 0
          for: 5m
          labels:
            severity: critical
          annotations:
            summary: The operator cannot reach or log in to lldap, and applies no change.
            description: >-
              lldap does not answer, refuses the operator's login, or the operator's account is not
              in lldap_admin any more.
            runbook: docs/run/runbooks/LldapOperatorGateClosed.md
        - alert: LldapOperatorMirrorOld
          expr: lldap_operator_mirror_age_seconds > 3600
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: All of lldap was last read {{ $value | humanizeDuration }} ago.
            description: Changes that others make in lldap are not noticed. With RESYNC_SECONDS=0 this is normal.
            runbook: docs/run/runbooks/LldapOperatorMirrorOld.md
        - alert: LldapOperatorLldapErrors
          expr: >-
            sum by (namespace, pod) (rate(lldap_operator_lldap_calls_total{outcome=~"ConnectionFailed|OutcomeUnknown|BadAnswer|AnswerTooLarge|Unclassified|Forbidden|NotAdmin|Unsupported"}[10m]))
            / sum by (namespace, pod) (rate(lldap_operator_lldap_calls_total[10m])) > 0.1
          for: 10m
          labels:
            severity: warning
          annotations:
            summary: "{{ $value | humanizePercentage }} of the calls to lldap fail."
            description: Ordinary refusals, such as a name that is taken, do not count.
            runbook: docs/run/runbooks/LldapOperatorLldapErrors.md
        - alert: LldapOperatorLoginsFail
          expr: >-
            sum by (namespace, pod) (increase(lldap_operator_lldap_logins_total{outcome="LoginRefused"}[10m])) > 3
            or max by (namespace, pod) (min_over_time(lldap_operator_relies_on_earlier_login[5m])) == 1
          labels:
            severity: warning
          annotations:
            summary: The operator cannot log in to lldap.
            description: Correct its password before you restart it, because a restart ends any earlier login.
            runbook: docs/run/runbooks/LldapOperatorLoginsFail.md
        - alert: LldapOperatorPasswordsFail
          expr: sum by (namespace, pod) (increase(lldap_operator_password_registrations_total{outcome!="ok"}[15m])) > 3
          labels:
            severity: warning
          annotations:
            summary: Passwords cannot be set in lldap.
            description: People with a new password cannot log in.
            runbook: docs/run/runbooks/LldapOperatorPasswordsFail.md
    - name: lldap-operator-access
      rules:
        - alert: LldapOperatorLockOutFails
          # Ignore standby replicas, because they do not read lldap. Scraping and rule evaluation
          # may each delay the alert by a minute.
          expr: >-
            max by (namespace) (lldap_operator_pending_lockouts
            unless on (job, instance, pod) leader_election_master_status == 0) > 0
          for: 2m
          labels:
            severity: critical
          annotations:
            summary: "{{ $value }} accounts must be locked out, and are not."
            description: They are disabled, expired or in the recycle bin, but may still have access.
            runbook: docs/run/runbooks/LldapOperatorLockOutFails.md
        - alert: LldapOperatorDeletionsDelayed
          # The rule has no `for`, because the admin has only five minutes by default.
          expr: max by (namespace) (lldap_operator_delayed_deletions) > 0
          labels:
            severity: critical
          annotations:
            summary: "{{ $value }} deleted accounts or groups are about to lose their passwords or members."
            description: If that is a mistake, apply their files again now. kubectl lldap deletions lists them.
            runbook: docs/run/runbooks/LldapOperatorDeletionsDelayed.md
        - alert: LldapOperatorDeletionsHeld
          expr: max by (namespace) (lldap_operator_held_deletions) > 0
          labels:
            severity: critical
          annotations:
            summary: "The deletion of {{ $value }} accounts or groups waits for your confirmation."
            description: They still give access. kubectl lldap deletions lists them.
            runbook: docs/run/runbooks/LldapOperatorDeletionsHeld.md
        - alert: LldapOperatorUndeclaredAdmin
          # Ignore a replica until it has read lldap. It reports 0 until then, so every restart
          # would look like an increase.
          expr: >-
            max by (namespace) (lldap_operator_undeclared_privileged_accounts
            and on (job, instance, pod) lldap_operator_mirror_age_seconds >= 0)
            > min_over_time(max by (namespace) (lldap_operator_undeclared_privileged_accounts
            and on (job, instance, pod) lldap_operator_mirror_age_seconds >= 0)[1h:30s])
          for: 1m
          labels:
            severity: warning
          annotations:
            summary: A built-in group of lldap has a new member that no object manages.
            description: "There are {{ $value }} such accounts. kubectl lldap access --undeclared names them."
            runbook: docs/run/runbooks/LldapOperatorUndeclaredAdmin.md
        - alert: LldapOperatorAccountsExpireSoon
          expr: max by (namespace) (lldap_operator_expiring_accounts) > 0
          for: 15m
          labels:
            severity: info
          annotations:
            summary: "{{ $value }} accounts expire within seven days."
            description: An expiry destroys the password, so extend an account before its time. kubectl lldap doctor names them.
            runbook: docs/run/runbooks/LldapOperatorAccountsExpireSoon.md
    - name: lldap-operator-objects
      rules:
        - alert: LldapOperatorObjectsNotReady
          expr: max by (namespace, kind) (lldap_operator_objects{ready!="True"}) > 0
          for: 30m
          labels:
            severity: warning
          annotations:
            summary: "{{ $value }} objects of kind {{ $labels.kind }} are not Ready."
            description: "This has lasted for half an hour. kubectl get lldap -A shows them."
            runbook: docs/run/runbooks/LldapOperatorObjectsNotReady.md
        - alert: LldapOperatorConflicts
          expr: max by (namespace, kind) (lldap_operator_conflicts) > 0
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: "{{ $value }} objects of kind {{ $labels.kind }} want what another object owns."
            description: They change nothing in lldap until one of the two objects is deleted.
            runbook: docs/run/runbooks/LldapOperatorConflicts.md
        - alert: LldapOperatorDeletionsWaiting
          expr: max by (namespace) (lldap_operator_deletions_waiting) > 0
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: "Many accounts are being deleted; {{ $value }} deletions wait."
            description: More than LLDAP_MAX_DELETIONS_PER_MINUTE. Is this intended?
            runbook: docs/run/runbooks/LldapOperatorDeletionsWaiting.md
        - alert: LldapOperatorLeftInLldap
          # A new series starts above zero, which increase() misses, so the second half finds new
          # series. Conflict is excluded, because such an object never owned the account or group.
          expr: >-
            sum by (namespace, kind, reason) (increase(lldap_operator_left_in_lldap_total{reason!="Conflict"}[1h])) > 0
            or sum by (namespace, kind, reason)
            (max_over_time(lldap_operator_left_in_lldap_total{reason!="Conflict"}[1h]) unless lldap_operator_left_in_lldap_total offset 1h) > 0
          labels:
            severity: info
          annotations:
            summary: Objects of kind {{ $labels.kind }} were deleted; their accounts or groups remain in lldap.
            description: "The operator may not delete them ({{ $labels.reason }}). The log names them."
            runbook: docs/run/runbooks/LldapOperatorLeftInLldap.md
        - alert: LldapOperatorDeadMarks
          expr: max by (namespace) (lldap_operator_dead_marks) > 0
          for: 1h
          labels:
            severity: info
          annotations:
            summary: "{{ $value }} accounts or groups in lldap belong to objects that no longer exist."
            description: The operator does not delete them. kubectl lldap doctor names them.
            runbook: docs/run/runbooks/LldapOperatorDeadMarks.md
        - alert: LldapOperatorDriftComesBack
          expr: sum by (namespace, kind) (increase(lldap_operator_drift_found_total[1h])) > 20
          labels:
            severity: info
          annotations:
            summary: Somebody keeps changing in lldap what objects of kind {{ $labels.kind }} declare.
            description: "The operator undid {{ $value | humanize }} changes in an hour."
            runbook: docs/run/runbooks/LldapOperatorDriftComesBack.md
    - name: lldap-operator-process
      rules:
        - alert: LldapOperatorPanics
          expr: >-
            sum by (namespace, controller) (increase(controller_runtime_reconcile_panics_total[15m])
            and on (job, instance, pod) last_over_time(lldap_operator_build_info[15m])) > 0
          labels:
            severity: warning
          annotations:
            summary: An unexpected error ended the work on an object ({{ $labels.controller }}).
            description: This is a bug. The log has the traceback.
            runbook: docs/run/runbooks/LldapOperatorPanics.md
        - alert: LldapOperatorWorkerStuck
          expr: >-
            max by (namespace, pod, controller) (workqueue_longest_running_processor_seconds
            and on (job, instance, pod) lldap_operator_build_info) > 120
          for: 1m
          labels:
            severity: warning
          annotations:
            summary: One object ({{ $labels.controller }}) has been worked on for {{ $value | humanizeDuration }}.
            description: Calls time out after seconds, so the worker hangs.
            runbook: docs/run/runbooks/LldapOperatorWorkerStuck.md
        - alert: LldapOperatorQueueGrows
          # Ignore standby replicas, because they fill their queues and never process them.
          expr: >-
            sum by (namespace, pod, controller) (workqueue_depth
            and on (job, instance, pod) lldap_operator_build_info
            unless on (job, instance, pod) leader_election_master_status == 0) > 100
            and sum by (namespace, pod, controller) (delta(workqueue_depth[15m])
            and on (job, instance, pod) last_over_time(lldap_operator_build_info[15m])) > 0
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: "{{ $value }} objects ({{ $labels.controller }}) wait for the operator, and their number grows."
            description: Many objects changed at once, or lldap is slow.
            runbook: docs/run/runbooks/LldapOperatorQueueGrows.md
        - alert: LldapOperatorApiServerErrors
          # Ignore 404 and 409, which are normal for deleted objects and outdated resource versions.
          expr: >-
            sum by (namespace, pod) (rate(rest_client_requests_total{code=~"401|403|5..|<error>"}[10m])
            and on (job, instance, pod) last_over_time(lldap_operator_build_info[10m]))
            / sum by (namespace, pod) (rate(rest_client_requests_total[10m])
            and on (job, instance, pod) last_over_time(lldap_operator_build_info[10m])) > 0.1
          for: 5m
          labels:
            severity: warning
          annotations:
            summary: "{{ $value | humanizePercentage }} of the requests to the API server fail."
            description: The API server does not answer, or a Role of the operator lacks a permission.
            runbook: docs/run/runbooks/LldapOperatorApiServerErrors.md
        - alert: LldapOperatorInformerFails
          expr: sum by (namespace, pod, informer) (increase(lldap_operator_informer_failures_total[15m])) > 10
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: "{{ $labels.informer }} cannot be read."
            description: The operator does not see their changes. The log says why.
            runbook: docs/run/runbooks/LldapOperatorInformerFails.md
        - alert: LldapOperatorHandlerFails
          expr: sum by (namespace, informer) (increase(lldap_operator_informer_handler_failures_total[15m])) > 0
          labels:
            severity: warning
          annotations:
            summary: The operator could not process a change of {{ $labels.informer }}.
            description: This is a bug. The log names the object and the error.
            runbook: docs/run/runbooks/LldapOperatorHandlerFails.md

# Alert rules for Prometheus. They expect the scrape job to be called "skald".
# Every metric is in docs/reference/metrics.md; tests/wire/admin/monitor_test.py compares them.
groups:
  - name: skald
    rules:
      - alert: SkaldNodeDown
        expr: up{job="skald"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not answer"
          description: "Look at the log of the node and at its service manager."
      - alert: SkaldNotReady
        expr: skald_ready == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not serve its clients"
          description: "GET /readyz on the node says why."
      - alert: SkaldStoreFailing
        expr: skald_store_failing == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot write the store {{ $labels.store }} to its disk"
          description: "Messages for persistent sessions are refused until it can."
      - alert: SkaldDiskFull
        expr: skald_disk_full == 1 and on (instance) skald_limits_room == 1
        labels: {severity: critical}
        annotations:
          summary: "The disk of {{ $labels.instance }} is full"
          description: "The cluster refuses messages that need storing. Clean up, free some space, or drain the node. See `skald ctl usage`."
      - alert: SkaldDataAtRisk
        expr: skald_ranges_short_of_voters > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} ranges led by {{ $labels.instance }} have too few copies"
          description: "The loss of a disk could lose data. Is a node missing? `skald ctl ranges` shows where copies are."
      - alert: SkaldPeerLost
        expr: skald_peer_connected == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is not connected to {{ $labels.peer }}"
          description: "A node is down, or the network between the two is broken."
      - alert: SkaldDropsMessages
        expr: sum by (instance, reason) (rate(skald_messages_dropped_total{reason!="expired"}[5m])) > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} drops {{ $value | humanize }} messages a second ({{ $labels.reason }})"
          description: "Clients are away for too long, or too slow. The log names the ones that lose most."
      - alert: SkaldBudgetFillsUp
        expr: (skald_budget_full_in_seconds{budget=~"disk|stored_memory"} > 0) < 6 * 3600 and on (instance) skald_limits_room == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "At this rate, the budget {{ $labels.budget }} of {{ $labels.instance }} is full in {{ $value | humanizeDuration }}"
          description: "`skald ctl usage` names the largest tenants, sessions and queues."
      # A single session or queue stops at 80 % of its tenant's share.
      - alert: SkaldTenantNearlyFull
        expr: skald_budget_held / skald_budget_share > 0.7 and skald_budget_full == 0 and on (instance) skald_limits_room == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "The tenant {{ $labels.tenant }} uses {{ $value | humanizePercentage }} of its share of {{ $labels.budget }} on {{ $labels.instance }}"
          description: "`skald ctl usage --tenant {{ $labels.tenant }}` names its largest sessions and queues."
      - alert: SkaldTenantFull
        expr: max_over_time(skald_budget_full[1m]) == 1 and on (instance) skald_limits_room == 1
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} limits the tenant {{ $labels.tenant }}, which has used up its share of {{ $labels.budget }}"
          description: "It gets no more of that budget. Clean up, or give the node more. See `skald ctl usage`."
      - alert: SkaldQueueNearlyFull
        expr: skald_queue_bytes / (skald_queue_limit_bytes > 0) > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The queue {{ $labels.queue }} of {{ $labels.tenant }} is {{ $value | humanizePercentage }} full"
          description: "A full queue refuses or drops messages. Add workers, or raise its limit."
      - alert: SkaldQueueStands
        expr: max by (tenant, queue) (skald_queue_oldest_age_seconds) > 900
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A message has waited for {{ $value | humanizeDuration }} in the queue {{ $labels.queue }} of {{ $labels.tenant }}"
          description: "Workers are missing, slow or stuck, or it is a dead letter. `skald ctl queues` and `peek` show which."
      - alert: SkaldConnectionsNearLimit
        expr: sum by (instance) (skald_connections) / sum by (instance) (skald_connections_limit) > 0.9
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is at {{ $value | humanizePercentage }} of its connection limit"
          description: "Raise the limit of open files of the service, or add a node."
      - alert: SkaldSlowDisk
        expr: histogram_quantile(0.99, sum by (instance, le) (rate(skald_log_sync_seconds_bucket[5m]))) > 0.25
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Synced writes of {{ $labels.instance }} take {{ $value | humanizeDuration }}"
          description: "Publishers wait for them when a message is for a persistent session."
      - alert: SkaldLoginFailures
        expr: sum by (instance) (rate(skald_login_failures_total[5m])) > 5
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} refuses {{ $value | humanize }} logins a second"
          description: "A client has a wrong password, or somebody is guessing passwords."
      - alert: SkaldCertificateExpires
        expr: (skald_certificate_expires_seconds - time() > 0) < 14 * 86400 unless skald_certificate_warns_seconds > time()
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The certificate or revocation list {{ $labels.file }} of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}"
          description: "Renew it, and reload the node."
      - alert: SkaldCertificateExpired
        expr: skald_certificate_expires_seconds <= time()
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The certificate or revocation list {{ $labels.file }} of {{ $labels.instance }} has expired"
          description: "New connections that depend on it fail. Renew it, and reload the node."
      - alert: SkaldReloadFailed
        expr: skald_reload_failed == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} could not reload its configuration, and would fail to restart"
          description: "`skald ctl reload` on the node says what is wrong."
      - alert: SkaldFilesDiffer
        expr: skald_nodes_with_other_files > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "The settings or users of {{ $labels.instance }} differ from those of other nodes"
          description: "`skald ctl status` names them. Give all nodes the same files."
      - alert: SkaldSinkDown
        expr: max by (sink) (skald_sink_up) == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The sink {{ $labels.sink }} delivers nothing"
          description: "`skald ctl sinks` says why. When its queue is full, publishes are refused."
      - alert: SkaldSinkBlocked
        expr: max by (sink, message) (skald_sink_blocked) == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The message {{ $labels.message }} blocks the sink {{ $labels.sink }}"
          description: "`skald ctl sinks` says why. `skald ctl sink skip {{ $labels.sink }}` makes it a dead letter."
      - alert: SkaldSinkLags
        expr: max by (sink) (skald_sink_lag_seconds) > 300
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The sink {{ $labels.sink }} is {{ $value | humanizeDuration }} behind"
          description: "Its target is down or too slow, or the sink was removed and its queue was not."
      - alert: SkaldBackupOverdue
        expr: time() - skald_backup_last_success_timestamp_seconds > (skald_backup_interval_seconds > 0)
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "The scheduled backup of {{ $labels.instance }} is an hour overdue"
          description: "`skald ctl backups` says why. The older backups are kept."
      - alert: SkaldDenials
        expr: sum by (tenant) (increase(skald_refused_by_rights_total[10m])) > 0
        labels: {severity: warning}
        annotations:
          summary: "Publishes or subscriptions of the tenant {{ $labels.tenant }} are denied"
          description: "MQTT 3 publishers do not notice it. `skald ctl denials` names the rules."
      - alert: SkaldSinkDeadLetters
        expr: sum by (sink) (increase(skald_sink_dead_letters_total[15m])) > 0
        labels: {severity: warning}
        annotations:
          summary: "The sink {{ $labels.sink }} makes dead letters"
          description: "`skald ctl peek dead:{{ $labels.sink }}` shows them, with the reasons."
      - alert: SkaldBridgeDown
        expr: max by (bridge) (skald_bridge_up) == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The bridge {{ $labels.bridge }} is not connected"
          description: "Its messages wait. `$SYS/broker/connection/NAME/state` and the log have more."
      - alert: SkaldBridgeStuck
        expr: max by (bridge) (skald_bridge_stuck) == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "A message of the bridge {{ $labels.bridge }} makes no progress"
          description: "`skald ctl status` and the log name its topic and the cause."

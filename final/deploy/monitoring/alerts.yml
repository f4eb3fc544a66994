# Alert rules for Prometheus. final/docs/runbook.md has the remedies.
groups:
  - name: cairn
    rules:
      - alert: CairnNodeDown
        expr: up{job="cairn"} == 0
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.instance }} does not answer."}
      - alert: CairnNodeUnhealthy
        expr: cairn_healthy == 0
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.instance }} cannot serve SQL. Its /health page gives the reason."}
      - alert: CairnRangeWithoutLeader
        expr: cairn_raft_groups_leaderless > 0
        for: 2m
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.instance }} has Raft groups without a leader. Run cairn status."}
      - alert: CairnNoSpareNode
        expr: min(cairn_nodes_may_fail) + (count(up{job="cairn"}) < bool 3) == 0  # from three nodes on
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "Some range is unavailable, or would be if one more node failed. Run cairn status."}
      - alert: CairnLogLinesDropped
        expr: increase(cairn_log_lines_dropped_total[10m]) > 0
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} drops log lines, because its standard error is not read."}
      - alert: CairnStorageFailed
        expr: cairn_storage_state % 4 > 1  # 2 or 3
        labels: {severity: critical}
        annotations: {summary: "The disk of {{ $labels.instance }} is damaged or full. Run cairn status."}
      - alert: CairnReplicaDiffers
        expr: cairn_check_differing_replicas > 0
        labels: {severity: critical}
        annotations: {summary: "A replica on {{ $labels.instance }} differs from the others. Run cairn status."}
      - alert: CairnRangesUnchecked
        expr: cairn_check_skipped_ranges > 0
        labels: {severity: warning}
        annotations: {summary: "The replicas of some ranges were not compared twice in a row. Run cairn check."}
      - alert: CairnDiskStalled
        expr: cairn_storage_state >= 4
        for: 30s
        labels: {severity: critical}
        annotations: {summary: "The disk of {{ $labels.instance }} hangs or is very slow. Run cairn status."}
      - alert: CairnDiskLow
        expr: cairn_storage_state == 1
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} is low on disk space."}
      - alert: CairnDiskFillsWithinADay
        expr: predict_linear(cairn_disk_free_bytes[6h], 86400) < 0
        for: 1h
        labels: {severity: warning}
        annotations: {summary: "The disk of {{ $labels.instance }} will be full within a day."}
      - alert: CairnPlacementStuck
        expr: cairn_placer_troubled_ranges > 0
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "Ranges need an operator. The log of {{ $labels.instance }} gives the reason."}
      - alert: CairnFollowerLags
        expr: cairn_raft_follower_lag_entries > 10000
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "Node {{ $labels.node }} is far behind {{ $labels.instance }}."}
      - alert: CairnSlowSyncs
        expr: histogram_quantile(0.99, rate(cairn_wal_sync_seconds_bucket[5m])) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "Log syncs on {{ $labels.instance }} take more than 100 ms."}
      - alert: CairnSqlMemoryLow
        expr: cairn_sql_memory_bytes / cairn_sql_memory_limit_bytes > 0.9
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} is close to its --sql-memory limit."}
      - alert: CairnClockOffset
        expr: abs(cairn_clock_offset_seconds) >= 2
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "The wall clock of {{ $labels.instance }} differs from the cluster's time."}
      - alert: CairnLinkBroken
        expr: cairn_link_broken == 1
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} cannot reach node {{ $labels.node }}, although other nodes can."}
      - alert: CairnEventLoopStalls
        expr: histogram_quantile(1, rate(cairn_loop_iteration_seconds_bucket[2m])) > 0.5
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "The event loop of {{ $labels.instance }} keeps stalling. Its log names the task."}
      - alert: CairnEtcdAlarm
        expr: cairn_etcd_nospace_alarm == 1
        labels: {severity: critical}
        annotations: {summary: "The etcd alarm NOSPACE is raised, so all puts fail."}
      - alert: CairnEtcdQuotaLow
        expr: cairn_etcd_size_bytes / cairn_etcd_quota_bytes > 0.9
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "The etcd keys take more than 90% of their quota. Compact them."}
      - alert: CairnBackupChainBroken
        expr: time() - max(max_over_time(cairn_backup_broken_chain_timestamp_seconds[1d])) < 86400
        labels: {severity: warning}
        annotations: {summary: "A backup found its chain broken, so some times cannot be restored. Run cairn backup list."}
      - alert: CairnBackupOverdue
        expr: >-
          (time() - max(max_over_time(cairn_backup_finished_timestamp_seconds[7d])))
          * sgn(max(max_over_time(cairn_backup_finished_timestamp_seconds[7d]))) > 93600
        labels: {severity: warning}
        annotations: {summary: "No backup has finished for 26 hours."}
      - alert: CairnCertificateExpires
        expr: (cairn_tls_certificate_expiry_timestamp_seconds - time()) / 86400 < 30
        labels: {severity: warning}
        annotations: {summary: "The certificate of {{ $labels.instance }} expires within 30 days."}
      - alert: CairnFailedLogins
        expr: rate(cairn_login_failures_total[5m]) > 0.2
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "Logins at {{ $labels.instance }} keep failing. Its log names the users."}

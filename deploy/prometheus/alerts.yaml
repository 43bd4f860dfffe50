# Alerting rules for Prometheus, described in docs/operating/monitor.md. A cluster is the targets with the same job and namespace.
# A rule on a state that can pass by itself waits for at least 30 seconds, so that a single scrape during a restart does not raise it.
groups:
  - name: lutra
    rules:
      # A dead cluster exports nothing, so other evidence must show that it should exist: the usual job name, an answer within the last
      # hour, or this alert itself for as long as the cluster still has a target that is down, or a StatefulSet that wants pods.
      - alert: LutraClusterDown
        expr: |
          group by (namespace, job) (
            up{job="lutra"} == 0
            or last_over_time(lutra_info[1h])
            or last_over_time(ALERTS{alertname="LutraClusterDown"}[1h]) and on (namespace, job) (
              up == 0 or label_replace(kube_statefulset_replicas > 0, "job", "$1", "statefulset", "(.+)")
            )
          )
          unless on (namespace, job) lutra_info
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "No node of {{ $labels.job }} answers Prometheus. The cluster is down, or its metrics cannot be reached."
      - alert: LutraNoMajority
        expr: max by (namespace, job) (lutra_has_leader) == 0
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "No node of {{ $labels.job }} has a leader, so nothing can be written."
      - alert: LutraNoLeader
        expr: lutra_has_leader == 0
        for: 30s
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} is cut off, or its cluster is not created yet."
      - alert: LutraMemberDown
        expr: max by (namespace, job, peer) (lutra_peer_connected) == 0
        for: 3m
        labels:
          severity: warning
        annotations:
          summary: "No node of {{ $labels.job }} is connected to member {{ $labels.peer }}."
      - alert: LutraNodeHangs
        expr: lutra_loop_up == 0
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "The event loop of {{ $labels.instance }} does not respond."
      - alert: LutraDiskHangs
        expr: max without (code, level) (lutra_findings{code="disk_stalled"}) > 0
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "The disk of {{ $labels.instance }} does not complete writes. Check the storage that the nodes share."
      - alert: LutraDiskFull
        expr: lutra_out_of_space == 1 unless lutra_quota_reached == 1
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "The disk of {{ $labels.instance }} is full, or has no free inodes. Run lutra doctor."
      - alert: LutraQuotaReached
        expr: max by (namespace, job) (lutra_quota_reached) == 1
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "The store of {{ $labels.job }} has reached its quota. Delete keys and compact, or raise --quota."
      # The freeze of a takeover is an alarm too, but has another finding.
      - alert: LutraAlarmActive
        expr: max by (namespace, job) (lutra_findings{code="alarm"}) > 0
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "An alarm makes {{ $labels.job }} refuse writes. Run lutra doctor."
      - alert: LutraHistoryFillsDisk
        expr: lutra_history_bytes > lutra_disk_free_bytes
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The history on {{ $labels.instance }} is larger than the free disk space. Set or lower --auto-compaction-size."
      - alert: LutraHistoryFillsQuota
        expr: lutra_tables_bytes + (lutra_history_bytes > 0) / 2 > etcd_server_quota_backend_bytes
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} reaches its quota if the history grows by half. Set or lower --auto-compaction-size."
      - alert: LutraDataCorrupt
        expr: lutra_damaged == 1 or max without (code, level) (lutra_findings{code="data_differs"}) > 0
        for: 10m
        labels:
          severity: critical
        annotations:
          summary: "The data of {{ $labels.instance }} is corrupt, and no other member has replaced it."
      # Unlike the counter of leader changes, the finding leaves out the successor of a leader that shuts down.
      - alert: LutraFrequentElections
        expr: max without (code, level) (lutra_findings{code="frequent_elections"}) > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} saw more than three elections in 15 minutes. Run lutra doctor."
      # A process forgets its elections, and a member that keeps crashing is never down for long.
      - alert: LutraFrequentRestarts
        expr: changes(process_start_time_seconds[30m]) > 5 and last_over_time(lutra_loop_up[30m])
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has restarted {{ $value }} times in 30 minutes. Its log has the reason."
      # An idle node syncs so rarely that one slow sync is its 99th percentile.
      - alert: LutraSlowDisk
        expr: |
          histogram_quantile(0.99, rate(lutra_log_fsync_seconds_bucket[5m])) > 0.1
          and increase(lutra_log_fsync_seconds_count[5m]) - ignoring (le) increase(lutra_log_fsync_seconds_bucket{le="0.1"}[5m]) > 3
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The disk of {{ $labels.instance }} is slow, which delays writes."
      - alert: LutraWritesFail
        expr: rate(lutra_proposals_failed_total{reason!="quota_exceeded"}[2m]) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Writes on {{ $labels.instance }} fail ({{ $labels.reason }})."
      - alert: LutraApplyLags
        expr: lutra_apply_lag_entries > 10000
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} applies changes more slowly than the cluster commits them."
      - alert: LutraApplyStalled
        expr: lutra_apply_stalled_seconds > 5
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} has stopped applying changes. Check its data disk."
      - alert: LutraSnapshotStalled
        expr: lutra_peer_snapshot_stalled_seconds > 30
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "The snapshot from {{ $labels.instance }} to member {{ $labels.peer }} makes no progress."
      - alert: LutraManyConnections
        expr: lutra_client_connections / lutra_client_connections_limit > 0.8
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} will soon refuse connections."
      # A node that is short of memory refuses connections below its limit. The wait is longer than the range, so one burst does not count.
      - alert: LutraConnectionsExhausted
        expr: |
          group by (namespace, job) (lutra_client_connections_limit)
          unless on (namespace, job) (
            lutra_client_connections < lutra_client_connections_limit
            unless increase(lutra_client_connections_refused_total[1m]) > 0
          )
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "Every node of {{ $labels.job }} refuses new connections. Their logs name the host that has the most."
      - alert: LutraBackupBehind
        expr: min by (namespace, job) (lutra_backup_age_seconds and lutra_has_leader == 1) > 30
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "The backup of {{ $labels.job }} lacks the writes of the last {{ $value | humanizeDuration }}."
      - alert: LutraBackupFails
        expr: lutra_backup_failing == 1 or lutra_backup_verify_interrupted == 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} cannot use the backup destination. Its log has the reason."
      - alert: LutraBackupHasGap
        expr: max by (namespace, job) (lutra_backup_unacknowledged_gaps) > 0
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "The backup of {{ $labels.job }} cannot restore a period within its retention. Run lutra doctor."
      - alert: LutraBackupDisagreement
        expr: lutra_backup_settings_differ == 1 or lutra_backup_other_timelines > 0
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has other backup settings than its cluster, or has found the timeline of a clone. Run lutra doctor."
      - alert: LutraBackupVerificationFailed
        expr: lutra_backup_verify_failed == 1
        labels:
          severity: critical
        annotations:
          summary: "The last verification of the backup of {{ $labels.job }} found damage."
      - alert: LutraBackupVerificationOverdue
        expr: time() - max by (namespace, job) (lutra_backup_verified_timestamp_seconds) > 2 * max by (namespace, job) (lutra_backup_verify_interval_seconds)
        for: 60m
        labels:
          severity: warning
        annotations:
          summary: "The backup of {{ $labels.job }} has not been verified for more than two intervals."
      - alert: LutraFollowBehind
        expr: lutra_follow_lag_seconds > 10 or lutra_follow_failing == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} does not keep up with the store that it follows. Run lutra doctor."
      - alert: LutraFollowDiffers
        expr: max by (namespace, job) (lutra_follow_keys_differ) == 1
        labels:
          severity: critical
        annotations:
          summary: "The keys of {{ $labels.job }} differ from those of the store that it follows. Run lutra doctor."
      - alert: LutraCertificateExpires
        expr: lutra_certificate_expiry_timestamp_seconds - time() < clamp_max(lutra_certificate_lifetime_seconds / 5, 30 * 86400)
        labels:
          severity: warning
        annotations:
          summary: "A {{ $labels.use }} certificate of {{ $labels.instance }} is due for renewal. Run lutra doctor."
      # Open connections outlive a certificate, so the nodes keep their leader and stay ready.
      - alert: LutraCertificatesExpired
        expr: max by (namespace, job, use) (min without (kind) (lutra_certificate_expiry_timestamp_seconds)) < time()
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "A {{ $labels.use }} certificate has expired on every node of {{ $labels.job }}, so new connections fail. Renew them."
      - alert: LutraPrefixNearlyFull
        expr: max by (namespace, job, prefix) (lutra_prefix_quota_used_bytes / lutra_prefix_quota_bytes) > 0.8
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The prefix {{ $labels.prefix }} of {{ $labels.job }} uses {{ $value | humanizePercentage }} of its quota."
      # Throughout a rolling restart some member is unreachable, so that finding counts only while it is about the same member.
      - alert: LutraDoctorFinding
        expr: |
          max by (namespace, job, code, level) (
            lutra_findings{level!="note", code!="unreachable"}
            or lutra_findings{code="unreachable"} and ignoring (code, level, peer) (
              lutra_peer_connected == 0 and lutra_peer_connected offset 1m == 0
            )
          ) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "A node of {{ $labels.job }} reports the {{ $labels.level }} {{ $labels.code }}. Run lutra doctor."

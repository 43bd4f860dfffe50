# Outages and routines that take too long for real nodes, for "promtool test rules" with the shipped waits. A sample is taken every 15 s.
# Each test asks which alerts have fired at any time, so it also proves that the others were silent.
rule_files: [../../../deploy/prometheus/alerts.yaml]
evaluation_interval: 15s
tests:
  - name: machines that stay down for hours, beside a healthy cluster of the same job
    interval: 15s
    input_series:
      - { series: 'up{job="store",namespace="a",instance="1"}', values: 1x7 0x720 1x8 }
      - { series: 'lutra_info{job="store",namespace="a",instance="1"}', values: 1x7 stale _x720 1x8 }
      - { series: 'up{job="store",namespace="b",instance="1"}', values: 1x740 }
      - { series: 'lutra_info{job="store",namespace="b",instance="1"}', values: 1x740 }
    promql_expr_test:
      - &down
        expr: ALERTS{alertstate="firing"}
        eval_time: 4m
        exp_samples:
          - { labels: 'ALERTS{alertname="LutraClusterDown",alertstate="firing",job="store",namespace="a",severity="critical"}', value: 1 }
      - { <<: *down, eval_time: 3h }
      - { expr: ALERTS, eval_time: 3h3m }

  - name: pods that are gone, while their StatefulSet wants them
    interval: 15s
    input_series:
      - { series: 'up{job="store",namespace="a",instance="1"}', values: 1x7 stale }
      - { series: 'lutra_info{job="store",namespace="a",instance="1"}', values: 1x7 stale }
      - { series: 'kube_statefulset_replicas{job="kube-state-metrics",namespace="a",statefulset="store"}', values: 3x720 }
    promql_expr_test:
      - *down
      - { <<: *down, eval_time: 3h }

  - name: a cluster that was removed is forgotten after an hour
    interval: 15s
    input_series:
      - { series: 'up{job="store",namespace="a",instance="1"}', values: 1x7 stale }
      - { series: 'lutra_info{job="store",namespace="a",instance="1"}', values: 1x7 stale }
      - { series: 'up{job="store",namespace="a",instance="another-program"}', values: 1x260 }
    promql_expr_test:
      - *down
      - { expr: ALERTS, eval_time: 63m }

  - name: a cluster that has never answered, beside another program that is down or keeps restarting
    interval: 15s
    input_series:
      - { series: 'up{job="lutra",instance="1"}', values: 0x20 }
      - { series: 'up{job="web",instance="1"}', values: 0x20 }
      - { series: 'process_start_time_seconds{job="mail",instance="1"}', values: 0+15x20 }
    promql_expr_test:
      - &fired
        expr: group by (alertname, job) (max_over_time(ALERTS{alertstate="firing"}[1h]))
        eval_time: 5m
        exp_samples: [{ labels: '{alertname="LutraClusterDown",job="lutra"}', value: 1 }]

  - name: a single node restarts three times, and scrapes catch it absent, without a leader and busy
    interval: 15s
    input_series:
      - { series: 'up{job="lutra",instance="1"}', values: 1x7 0x2 1x7 0 1x7 0 1x60 }
      - { series: 'lutra_info{job="lutra",instance="1"}', values: 1x7 stale _x2 1x7 stale 1x7 stale 1x60 }
      - { series: 'process_start_time_seconds{job="lutra",instance="1"}', values: 1x7 stale _x2 2x7 stale 3x7 stale 4x60 }
      - { series: 'lutra_has_leader{job="lutra",instance="1"}', values: 1x7 stale _x2 0 0 1x75 }
      - { series: 'lutra_loop_up{job="lutra",instance="1"}', values: 1x7 stale _x2 0 1x76 }
      - { series: 'lutra_leader_changes_total{job="lutra",instance="1"}', values: 3x7 stale _x2 0 1x6 stale 0 1x6 stale 0 2x59 }
    promql_expr_test:
      - &silent { <<: *fired, eval_time: 20m, exp_samples: [] }

  - name: three machines reboot in turn, for 150 seconds each and without a pause
    interval: 15s
    input_series:
      - { series: 'lutra_peer_connected{job="lutra",instance="1",peer="2"}', values: 1x7 stale _x9 0x9 1x60 }
      - { series: 'lutra_peer_connected{job="lutra",instance="1",peer="3"}', values: 1x7 stale _x9 1x9 0x9 1x50 }
      - { series: 'lutra_peer_connected{job="lutra",instance="2",peer="1"}', values: 1x7 0x9 stale _x9 1x60 }
      - { series: 'lutra_peer_connected{job="lutra",instance="2",peer="3"}', values: 1x17 stale _x9 0x9 1x50 }
      - { series: 'lutra_peer_connected{job="lutra",instance="3",peer="1"}', values: 1x7 0x9 1x9 stale _x9 1x50 }
      - { series: 'lutra_peer_connected{job="lutra",instance="3",peer="2"}', values: 1x17 0x9 stale _x9 1x50 }
      - { series: 'lutra_findings{job="lutra",instance="1",code="unreachable",level="problem"}', values: _x18 1x19 stale }
      - { series: 'lutra_findings{job="lutra",instance="2",code="unreachable",level="problem"}', values: _x8 1x9 stale _x9 1x9 stale }
      - { series: 'lutra_findings{job="lutra",instance="3",code="unreachable",level="problem"}', values: _x8 1x19 stale }
    promql_expr_test: [*silent]

  - name: one node cannot reach another, although a third can
    interval: 15s
    input_series:
      - { series: 'lutra_peer_connected{job="lutra",instance="1",peer="2"}', values: 0x40 }
      - { series: 'lutra_peer_connected{job="lutra",instance="3",peer="2"}', values: 1x40 }
      - { series: 'lutra_findings{job="lutra",instance="1",code="unreachable",level="problem"}', values: 1x40 }
    promql_expr_test:
      - { <<: *fired, eval_time: 7m, exp_samples: [{ labels: '{alertname="LutraDoctorFinding",job="lutra"}', value: 1 }] }

  - name: a restarted node catches up under load, a few writes fail, and its clients move to another node for a while
    interval: 15s
    input_series:
      - { series: 'lutra_apply_lag_entries{job="lutra",instance="1"}', values: 0x7 900000-100000x8 0x70 }
      - { series: 'lutra_apply_stalled_seconds{job="lutra",instance="1"}', values: 0x7 8 0x80 }
      - { series: 'lutra_peer_snapshot_stalled_seconds{job="lutra",instance="2",peer="1"}', values: 0x7 20 35 50 0x80 }
      - { series: 'lutra_proposals_failed_total{job="lutra",instance="2",reason="outcome_unknown"}', values: 0x7 2x3 3x3 5x80 }
      - { series: 'lutra_client_connections{job="lutra",instance="2"}', values: 60x7 90x11 60x70 }
      - { series: 'lutra_client_connections_limit{job="lutra",instance="2"}', values: 100x90 }
      - { series: 'lutra_findings{job="lutra",instance="2",code="no_backup",level="note"}', values: 1x90 }
    promql_expr_test: [*silent]

  - name: an idle node has a slow sync every four minutes, a busy one a bad moment, and a third a slow disk
    interval: 15s
    input_series:
      - { series: 'lutra_log_fsync_seconds_bucket{job="idle",le="0.1"}', values: 9x80 }
      - { series: 'lutra_log_fsync_seconds_bucket{job="idle",le="1"}', values: &idle 9x7 10x15 11x15 12x15 13x15 14x15 }
      - { series: 'lutra_log_fsync_seconds_bucket{job="idle",le="+Inf"}', values: *idle }
      - { series: 'lutra_log_fsync_seconds_count{job="idle"}', values: *idle }
      - { series: 'lutra_log_fsync_seconds_bucket{job="busy",le="0.1"}', values: 0+10x80 }
      - { series: 'lutra_log_fsync_seconds_bucket{job="busy",le="1"}', values: &busy 0+10x7 100+10x72 }
      - { series: 'lutra_log_fsync_seconds_bucket{job="busy",le="+Inf"}', values: *busy }
      - { series: 'lutra_log_fsync_seconds_count{job="busy"}', values: *busy }
      - { series: 'lutra_log_fsync_seconds_bucket{job="slow",le="0.1"}', values: 0+9x80 }
      - { series: 'lutra_log_fsync_seconds_bucket{job="slow",le="1"}', values: &slow 0+10x80 }
      - { series: 'lutra_log_fsync_seconds_bucket{job="slow",le="+Inf"}', values: *slow }
      - { series: 'lutra_log_fsync_seconds_count{job="slow"}', values: *slow }
    promql_expr_test:
      - { <<: *fired, eval_time: 20m, exp_samples: [{ labels: '{alertname="LutraSlowDisk",job="slow"}', value: 1 }] }

  - name: a full disk on a node of 0.8.0, which does not tell it from a quota
    interval: 15s
    input_series:
      - { series: 'lutra_out_of_space{job="lutra",instance="1"}', values: 1x20 }
    promql_expr_test:
      - { <<: *fired, exp_samples: [{ labels: '{alertname="LutraDiskFull",job="lutra"}', value: 1 }] }

  - name: certificates expire on one node, on all nodes, and on all nodes shortly before their renewal
    interval: 15s
    input_series:
      - { series: 'lutra_certificate_expiry_timestamp_seconds{job="one",instance="1",use="server",kind="own"}', values: 60x20 }
      - { series: 'lutra_certificate_expiry_timestamp_seconds{job="one",instance="2",use="server",kind="own"}', values: 9999x20 }
      - { series: 'lutra_certificate_expiry_timestamp_seconds{job="all",instance="1",use="server",kind="own"}', values: 60x20 }
      - { series: 'lutra_certificate_expiry_timestamp_seconds{job="all",instance="1",use="server",kind="ca"}', values: 9999x20 }
      - { series: 'lutra_certificate_expiry_timestamp_seconds{job="all",instance="1",use="peer",kind="own"}', values: 9999x20 }
      - { series: 'lutra_certificate_expiry_timestamp_seconds{job="all",instance="2",use="server",kind="own"}', values: 90x20 }
      - { series: 'lutra_certificate_expiry_timestamp_seconds{job="renewed",instance="1",use="server",kind="own"}', values: 60x5 9999x15 }
    promql_expr_test:
      - { <<: *fired, exp_samples: [{ labels: '{alertname="LutraCertificatesExpired",job="all"}', value: 1 }] }

  - name: connections run out on one node of two, for a moment, for lack of memory, and on a node of 0.9.0
    interval: 15s
    input_series:
      - { series: 'lutra_client_connections{job="one",instance="1"}', values: &full 100x20 }
      - { series: 'lutra_client_connections_limit{job="one",instance="1"}', values: *full }
      - { series: 'lutra_client_connections{job="one",instance="2"}', values: &half 50x20 }
      - { series: 'lutra_client_connections_limit{job="one",instance="2"}', values: *full }
      - { series: 'lutra_client_connections{job="burst",instance="1"}', values: 50x3 100x1 50x15 }
      - { series: 'lutra_client_connections_limit{job="burst",instance="1"}', values: *full }
      - { series: 'lutra_client_connections_refused_total{job="burst",instance="1"}', values: 0x3 40 90x16 }
      - { series: 'lutra_client_connections{job="memory",instance="1"}', values: *half }
      - { series: 'lutra_client_connections_limit{job="memory",instance="1"}', values: *full }
      - { series: 'lutra_client_connections_refused_total{job="memory",instance="1"}', values: 0+5x20 }
      - { series: 'lutra_client_connections{job="old",instance="1"}', values: *full }
      - { series: 'lutra_client_connections_limit{job="old",instance="1"}', values: *full }
    promql_expr_test:
      - <<: *fired
        eval_time: 4m
        exp_samples:
          - { labels: '{alertname="LutraConnectionsExhausted",job="memory"}', value: 1 }
          - { labels: '{alertname="LutraConnectionsExhausted",job="old"}', value: 1 }

  - name: the members' data differs, and no majority agrees
    interval: 15s
    input_series:
      - { series: 'lutra_findings{job="lutra",instance="1",code="data_differs",level="problem"}', values: 1x50 }
    promql_expr_test:
      - expr: group by (alertname) (ALERTS{alertstate="firing",severity="critical"})
        eval_time: 11m
        exp_samples: [{ labels: '{alertname="LutraDataCorrupt"}', value: 1 }]

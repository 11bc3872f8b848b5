# promtool test rules alerts.test.yml
rule_files:
  - alerts.yml

tests:
  - name: One of two silos stops
    interval: 1m
    input_series:
      - series: up{job="coordination", instance="a"}
        values: 1 0x5
      - series: up{job="coordination", instance="b"}
        values: 1x6
      - series: serving_clients{job="coordination", instance="a"}
        values: 1 stale
      - series: serving_clients{job="coordination", instance="b"}
        values: 1x6
      - series: up{job="other", instance="c"}
        values: 0x6
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples: []
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples:
          - {labels: '{alertname="CoordinationSiloDown", instance="a"}', value: 1}

  - name: The only silo stops
    interval: 1m
    input_series:
      - series: up{job="coordination", instance="a"}
        values: 1 0x5
      - series: serving_clients{job="coordination", instance="a"}
        values: 1 stale
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 1m
        exp_samples: []
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples:
          - {labels: '{alertname="CoordinationUnavailable"}', value: 1}

  - name: The silos lose their database, one after the other
    interval: 1m
    input_series:
      - series: up{job="coordination", instance="a"}
        values: 1x6
      - series: up{job="coordination", instance="b"}
        values: 1x6
      - series: serving_clients{job="coordination", instance="a"}
        values: 0x6
      - series: serving_clients{job="coordination", instance="b"}
        values: 1 1 1 0x3
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples:
          - {labels: '{alertname="CoordinationSiloNotServing", instance="a"}', value: 1}
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 4m
        exp_samples:
          - {labels: '{alertname="CoordinationSiloNotServing", instance="a"}', value: 1}
          - {labels: '{alertname="CoordinationSiloNotServing", instance="b"}', value: 1}
          - {labels: '{alertname="CoordinationUnavailable"}', value: 1}

  - name: A silo follows ZooKeeper, and falls behind
    interval: 1m
    input_series:
      - series: up{job="coordination", instance="a"}
        values: 1x9
      - series: serving_clients{job="coordination", instance="a"}
        values: 0x9
      - series: follow_lag_ms{job="coordination", instance="a"}
        values: 0x4 20000x4
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples: []
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 7m
        exp_samples:
          - {labels: '{alertname="CoordinationFollowerLag", instance="a"}', value: 1}

  - name: A silo restarts again and again
    interval: 1m
    input_series:
      - &running
        series: up{job="coordination", instance="a"}
        values: 1x90
      - &serving
        series: serving_clients{job="coordination", instance="a"}
        values: 1x90
      - series: uptime{job="coordination", instance="a"}
        values: 900 1 900 1 900 1
      - series: uptime{job="coordination", instance="b"}
        values: 900 1+900x4
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 4m
        exp_samples: []
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="CoordinationSiloRestarts", instance="a"}', value: 1}

  - name: Disk, memory and descriptors run out
    interval: 1m
    input_series:
      - *running
      - *serving
      - series: log_writable{job="coordination", instance="a"}
        values: 1 0x9
      - series: memory_hard_limit_exceeded{job="coordination", instance="b"}
        values: 0 1x9
      - series: open_file_descriptor_count{job="coordination", instance="c"}
        values: 800 801x9
      - series: max_file_descriptor_count{job="coordination", instance="c"}
        values: 1000x10
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 0m
        exp_samples: []
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="CoordinationLogNotWritable", instance="a"}', value: 1}
          - {labels: '{alertname="CoordinationMemoryLimit", instance="b"}', value: 1}
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples:
          - {labels: '{alertname="CoordinationLogNotWritable", instance="a"}', value: 1}
          - {labels: '{alertname="CoordinationMemoryLimit", instance="b"}', value: 1}
          - {labels: '{alertname="CoordinationFileDescriptors", instance="c"}', value: 1}

  - name: The checkpoint keeps failing
    interval: 1m
    input_series:
      - *running
      - *serving
      - series: background_task_failing_seconds{job="coordination", instance="a", task="checkpoint"}
        values: 0+60x9
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples: []
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples:
          - {labels: '{alertname="CoordinationBackgroundTaskFailing", instance="a"}', value: 1}

  - name: Two percent of the commits are slow on one silo, none on the other
    interval: 1m
    input_series:
      - *running
      - *serving
      - series: batch_commit_time_bucket{job="coordination", instance="a", le="512"}
        values: 0+98x20
      - series: batch_commit_time_bucket{job="coordination", instance="a", le="+Inf"}
        values: 0+100x20
      - series: batch_commit_time_bucket{job="coordination", instance="b", le="16"}
        values: 0+100x20
      - series: batch_commit_time_bucket{job="coordination", instance="b", le="+Inf"}
        values: 0+100x20
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 9m
        exp_samples: []
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 12m
        exp_samples:
          - {labels: '{alertname="CoordinationSlowCommits", instance="a"}', value: 1}

  - name: A voter is missing while the leader changes
    interval: 1m
    input_series:
      - *running
      - *serving
      - series: ensemble_missing_voters{job="coordination", instance="a"}
        values: 0 1 1 1 stale
      - series: ensemble_missing_voters{job="coordination", instance="b"}
        values: _x4 1x4
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples: []
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples:
          - {labels: '{alertname="CoordinationVoterMissing"}', value: 1}

  - name: One disk hangs, and another server is behind
    interval: 1m
    input_series:
      - series: ensemble_disk_stalled{job="coordination", instance="a"}
        values: 0 1x5
      - series: ensemble_behind{job="coordination", instance="a"}
        values: 0 1x5
      - series: ensemble_disk_stalled{job="coordination", instance="b"}
        values: 0x6
      - series: ensemble_behind{job="coordination", instance="b"}
        values: 0 1x5
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 1m
        exp_samples: []
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples:
          - {labels: '{alertname="CoordinationDiskStalled", instance="a"}', value: 1}
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples:
          - {labels: '{alertname="CoordinationDiskStalled", instance="a"}', value: 1}
          - {labels: '{alertname="CoordinationServerBehind", instance="b"}', value: 1}

  - name: One disk is slow, one is fast, and one is idle
    interval: 1m
    input_series:
      - *running
      - *serving
      - series: ensemble_flush_time_sum{job="coordination", instance="a"}
        values: 0+5000x20
      - series: ensemble_flush_time_count{job="coordination", instance="a"}
        values: 0+10x20
      - series: ensemble_flush_time_sum{job="coordination", instance="b"}
        values: 0+5000x20
      - series: ensemble_flush_time_count{job="coordination", instance="b"}
        values: 0+1000x20
      - series: ensemble_flush_time_sum{job="coordination", instance="c"}
        values: 500x20
      - series: ensemble_flush_time_count{job="coordination", instance="c"}
        values: 1x20
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 9m
        exp_samples: []
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 12m
        exp_samples:
          - {labels: '{alertname="CoordinationSlowDisk", instance="a"}', value: 1}

  - name: A silo has each finding for a quarter of an hour
    interval: 1m
    input_series:
      - *running
      - *serving
      - series: diagnosis_finding{job="coordination", instance="a", cause="slow-disk"}
        values: 0 1x14 0x3
      - series: diagnosis_finding{job="coordination", instance="a", cause="slow-link"}
        values: 0 1x14 0x3
      - series: diagnosis_finding{job="coordination", instance="a", cause="unsafe-database"}
        values: 0 1x14 0x3
      - series: diagnosis_finding{job="coordination", instance="a", cause="blocked-vacuum"}
        values: 0 1x14 0x3
      - series: diagnosis_finding{job="coordination", instance="a", cause="vanished-silo"}
        values: 0 1x14 0x3
      - series: diagnosis_finding{job="coordination", instance="a", cause="checkpoint-behind"}
        values: 0 1x14 0x3
      - series: diagnosis_finding{job="coordination", instance="a", cause="memory"}
        values: 0 1x14 0x3
      - series: diagnosis_finding{job="coordination", instance="a", cause="session-expiries"}
        values: 0 1x14 0x3
      - series: diagnosis_finding{job="coordination", instance="a", cause="overdue-backup"}
        values: 0 1x14 0x3
      - series: diagnosis_finding{job="coordination", instance="a", cause="expiring-certificate"}
        values: 0 1x14 0x3
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 0m
        exp_samples: []
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples:
          - {labels: '{alertname="CoordinationSessionExpiries", instance="a"}', value: 1}
          - {labels: '{alertname="CoordinationCertificateExpiring", instance="a"}', value: 1}
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 12m
        exp_samples:
          - {labels: '{alertname="CoordinationSlowDisk", instance="a"}', value: 1}
          - {labels: '{alertname="CoordinationSlowLink", instance="a"}', value: 1}
          - {labels: '{alertname="CoordinationDatabaseUnsafe"}', value: 1}
          - {labels: '{alertname="CoordinationVacuumBlocked"}', value: 1}
          - {labels: '{alertname="CoordinationSiloVanished"}', value: 1}
          - {labels: '{alertname="CoordinationCheckpointBehind", instance="a"}', value: 1}
          - {labels: '{alertname="CoordinationMemoryHigh", instance="a"}', value: 1}
          - {labels: '{alertname="CoordinationSessionExpiries", instance="a"}', value: 1}
          - {labels: '{alertname="CoordinationBackupOverdue", instance="a"}', value: 1}
          - {labels: '{alertname="CoordinationCertificateExpiring", instance="a"}', value: 1}
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 17m
        exp_samples: []

  - name: Writes that are not copied raise an alert, but not within their interval
    interval: 1m
    input_series:
      - *running
      - *serving
      - series: backup_changes_interval_seconds{job="coordination", instance="a"}
        values: 60x17
      - series: backup_uncopied_age_seconds{job="coordination", instance="a"}
        values: 70x6 130+60x8 0 0
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 12m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 14m
        exp_samples:
          - {labels: '{alertname="CoordinationWritesNotCopied"}', value: 1}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 17m
        exp_samples: []

  - name: A silo above the hard memory limit raises one alert
    interval: 1m
    input_series:
      - *running
      - *serving
      - series: diagnosis_finding{job="coordination", instance="a", cause="memory"}
        values: 1x10
      - series: memory_hard_limit_exceeded{job="coordination", instance="a"}
        values: 1x10
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 8m
        exp_samples:
          - {labels: '{alertname="CoordinationMemoryLimit", instance="a"}', value: 1}

  - name: A rolling restart is followed by an election in every minute
    interval: 1m
    input_series:
      - *running
      - *serving
      - series: election_time_count{job="coordination", instance="a"}
        values: 1x15 2 3 4 1 2 3 3x20 4+1x10
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 22m
        exp_samples: []
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 52m
        exp_samples:
          - {labels: '{alertname="CoordinationFrequentElections"}', value: 1}

  - name: One repair is quick, and another does not end
    interval: 1m
    input_series:
      - *running
      - *serving
      - series: ensemble_damaged{job="coordination", instance="a"}
        values: 0 1 1 0x12
      - series: ensemble_repairs_total{job="coordination", instance="a"}
        values: 0 0 0 1x70
      - series: ensemble_damaged{job="coordination", instance="b"}
        values: 0 1x12
      - series: diagnosis_finding{job="coordination", instance="b", cause="damaged"}
        values: 0 1x12
      - series: diagnosis_finding{job="coordination", instance="standalone", cause="damaged"}
        values: 0 1x12
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples: []
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 11m
        exp_samples:
          - {labels: '{alertname="CoordinationRepaired", instance="a"}', value: 1}
          - {labels: '{alertname="CoordinationDamaged", instance="b"}', value: 1}
          - {labels: '{alertname="CoordinationDamaged", instance="standalone"}', value: 1}
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 70m
        exp_samples: []

  - name: A server is repaired during its start
    interval: 1m
    input_series:
      - *running
      - *serving
      - series: ensemble_repairs_total{job="coordination", instance="a"}
        values: 1x70
      - series: uptime{job="coordination", instance="a"}
        values: 0+60000x70
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 1m
        exp_samples:
          - {labels: '{alertname="CoordinationRepaired", instance="a"}', value: 1}
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 61m
        exp_samples: []

  - name: Trees differ
    interval: 1m
    input_series:
      - series: ensemble_digest_mismatch{job="coordination", instance="a"}
        values: 0 1x3
      - series: ensemble_digest_mismatch{job="coordination", instance="b"}
        values: 0x4
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 1m
        exp_samples: []
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples:
          - {labels: '{alertname="CoordinationTreesDiffer", instance="a"}', value: 1}

  - name: One cluster loses all its pods, and then the other
    interval: 1m
    input_series:
      - series: up{job="coordination-a", instance="a"}
        values: 1x10 stale
      - series: up{job="coordination-b", instance="b"}
        values: 1x30 stale
      - series: serving_clients{job="coordination-a", instance="a"}
        values: 1x10 stale
      - series: serving_clients{job="coordination-b", instance="b"}
        values: 1x30 stale
    promql_expr_test:
      - expr: count by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples: []
      - expr: count by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="CoordinationNoServers", job="coordination-a"}', value: 1}
      - expr: count by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 40m
        exp_samples:
          - {labels: '{alertname="CoordinationNoServers", job="coordination-a"}', value: 1}
          - {labels: '{alertname="CoordinationNoServers", job="coordination-b"}', value: 1}
      - expr: count by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 7h
        exp_samples:
          - {labels: '{alertname="CoordinationNoServers"}', value: 1}

  - name: Queues have dead letters, hang and are overdue
    interval: 1m
    input_series:
      - *running
      - *serving
      - series: queues_dead_letters{job="coordination", instance="a"}
        values: 0 2x9 0x5
      - series: queues_hanging_claims{job="coordination", instance="a"}
        values: 0 1x9 0x5
      - series: queues_overdue_elements{job="coordination", instance="a"}
        values: 0 1x9 0x5
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples:
          - {labels: '{alertname="CoordinationDeadLetters"}', value: 1}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 8m
        exp_samples:
          - {labels: '{alertname="CoordinationDeadLetters"}', value: 1}
          - {labels: '{alertname="CoordinationQueueHanging"}', value: 1}
          - {labels: '{alertname="CoordinationQueueOverdue"}', value: 1}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 13m
        exp_samples: []

  - name: A disk fills, and is enlarged
    interval: 1m
    input_series:
      - *running
      - *serving
      - series: diagnosis_finding{job="coordination", instance="a", cause="low-disk-space"}
        values: 0 1x14 0x3
      - series: disk_available_bytes{job="coordination", instance="a"}
        values: 200 90x9 40x4 900x3
      - series: disk_reserve_bytes{job="coordination", instance="a"}
        values: 100x19
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples: []
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 8m
        exp_samples:
          - {labels: '{alertname="CoordinationDiskFilling", instance="a"}', value: 1}
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 12m
        exp_samples:
          - {labels: '{alertname="CoordinationDiskAlmostFull", instance="a"}', value: 1}
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 17m
        exp_samples: []

  - name: Jobs fail, hang, are overdue and have invalid entries
    interval: 1m
    input_series:
      - *running
      - *serving
      - series: jobs_failed{job="coordination", instance="a"}
        values: 0 2x9 0x5
      - series: jobs_hanging{job="coordination", instance="a"}
        values: 0 1x9 0x5
      - series: jobs_invalid{job="coordination", instance="a"}
        values: 0 1x9 0x5
      - series: jobs_overdue{job="coordination", instance="a"}
        values: 0 1x9 0x5
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples:
          - {labels: '{alertname="CoordinationJobFailed"}', value: 1}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 8m
        exp_samples:
          - {labels: '{alertname="CoordinationJobFailed"}', value: 1}
          - {labels: '{alertname="CoordinationJobEntryInvalid"}', value: 1}
          - {labels: '{alertname="CoordinationJobHanging"}', value: 1}
          - {labels: '{alertname="CoordinationJobOverdue"}', value: 1}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 13m
        exp_samples: []

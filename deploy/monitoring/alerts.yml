groups:
  - name: coordination
    rules:
      # A silo that follows a ZooKeeper ensemble serves no writes before its takeover.
      - alert: CoordinationUnavailable
        expr: >-
          max by (job) (serving_clients{job=~"coordination.*"} or 0 * up{job=~"coordination.*"}) == 0
          unless on (job) follow_lag_ms{job=~"coordination.*"}
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "No silo of {{ $labels.job }} serves writes"
          description: "Check the log of the silos, and their database if they have one."
          runbook: "docs/operate/alerts.md#not-serving"

      # A target that service discovery no longer lists, such as a pod without an address, has no series "up". The first part
      # also finds one of several clusters, for six hours; the second finds that none is left.
      - alert: CoordinationNoServers
        expr: >-
          (group by (job) (last_over_time(up{job=~"coordination.*"}[6h])) unless on (job) up{job=~"coordination.*"})
          or on () absent(up{job=~"coordination.*"})
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: 'Prometheus finds no silo of {{ or $labels.job "any cluster" }}'
          description: "Check whether its pods are pending or deleted, and the service discovery of Prometheus."
          runbook: "docs/operate/alerts.md#coordinationnoservers"

      - alert: CoordinationSiloDown
        expr: up{job=~"coordination.*"} == 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} does not respond"
          description: "Check its process and its machine. Its clients use the other silos, if there are any."
          runbook: "docs/operate/alerts.md#no-response"

      - alert: CoordinationSiloNotServing
        expr: serving_clients{job=~"coordination.*"} == 0 unless follow_lag_ms{job=~"coordination.*"}
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} runs, but serves no writes"
          description: "Check its connection to the database or the other servers. /healthz names the cause."
          runbook: "docs/operate/alerts.md#not-serving"

      - alert: CoordinationSiloRestarts
        expr: resets(uptime{job=~"coordination.*"}[30m]) >= 3
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has restarted {{ $value }} times in 30 minutes"
          description: "The last lines of its log before each start name the cause."
          runbook: "docs/operate/alerts.md#coordinationsilorestarts"

      - alert: CoordinationLogNotWritable
        expr: log_writable{job=~"coordination.*"} == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} cannot write its log, so writes fail"
          description: "Free space on the disk of the data folder."
          runbook: "docs/operate/alerts.md#log-not-writable"

      - alert: CoordinationDiskFilling
        expr: >-
          diagnosis_finding{job=~"coordination.*", cause="low-disk-space"} == 1
          unless ignoring (cause) disk_available_bytes{job=~"coordination.*"} < disk_reserve_bytes{job=~"coordination.*"} / 2
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The disk of {{ $labels.instance }} is running out of space"
          description: "Enlarge the volume of its data folder, or delete other files. The other servers may fill at the same rate."
          runbook: "docs/operate/alerts.md#low-disk-space"

      - alert: CoordinationDiskAlmostFull
        expr: disk_available_bytes{job=~"coordination.*"} < disk_reserve_bytes{job=~"coordination.*"} / 2
        labels:
          severity: critical
        annotations:
          summary: "The disk of {{ $labels.instance }} has only {{ $value | humanize1024 }}B left"
          description: "Enlarge the volume now. `coordination status` shows whether an early trim has shortened the history."
          runbook: "docs/operate/alerts.md#low-disk-space"

      - alert: CoordinationMemoryLimit
        expr: memory_hard_limit_exceeded{job=~"coordination.*"} == 1
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} is above its memory limit, so creates fail"
          description: "Find large subtrees with `coordination du` and delete them, or raise --memory-hard-limit."
          runbook: "docs/operate/alerts.md#memory"

      - alert: CoordinationBackgroundTaskFailing
        expr: background_task_failing_seconds{job=~"coordination.*"} > 300
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }}: {{ $labels.task }} has been failing or hanging for five minutes"
          description: "/healthz names the cause."
          runbook: "docs/operate/alerts.md#failing-task"

      - alert: CoordinationSlowCommits
        expr: histogram_quantile(0.99, rate(batch_commit_time_bucket{job=~"coordination.*"}[5m])) > 500
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }}: more than 1 % of the commits take longer than 0.5 s"
          description: "Check the latency of the disk or the database."
          runbook: "docs/operate/alerts.md#coordinationslowcommits"

      - alert: CoordinationFileDescriptors
        expr: open_file_descriptor_count{job=~"coordination.*"} / max_file_descriptor_count{job=~"coordination.*"} > 0.8
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} uses more than 80 % of its file descriptors"
          description: "Find clients with many connections with `coordination sessions`, or raise the limit."
          runbook: "docs/operate/alerts.md#coordinationfiledescriptors"

      - alert: CoordinationFollowerLag
        expr: follow_lag_ms{job=~"coordination.*"} > 10000
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} is more than 10 s behind the ZooKeeper that it follows"
          description: "Check its log. Do not take over without the folders of the ZooKeeper servers."
          runbook: "docs/operate/alerts.md#coordinationfollowerlag"

      # Only the leader has this metric, and it can be another server at each scrape.
      - alert: CoordinationVoterMissing
        expr: max by (job) (ensemble_missing_voters{job=~"coordination.*"}) > 0
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.job }} lacks {{ $value }} of its voters"
          description: "Stop no other server. `coordination ensemble status` names the server and the cause."
          runbook: "docs/operate/alerts.md#missing-server"

      - alert: CoordinationDiskStalled
        expr: ensemble_disk_stalled{job=~"coordination.*"} == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "The disk of {{ $labels.instance }} does not complete a flush"
          description: "Check the disk of its data folder. Until then, stop no other server."
          runbook: "docs/operate/alerts.md#stalled-disk"

      - alert: CoordinationServerBehind
        expr: ensemble_behind{job=~"coordination.*"} == 1 unless ensemble_disk_stalled{job=~"coordination.*"} == 1
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} does not keep up with the log of the leader"
          description: "Check its disk and its network."
          runbook: "docs/operate/alerts.md#behind"

      - alert: CoordinationSlowDisk
        expr: >-
          rate(ensemble_flush_time_sum{job=~"coordination.*"}[5m])
          / rate(ensemble_flush_time_count{job=~"coordination.*"}[5m]) > 100
          or max without (cause) (diagnosis_finding{job=~"coordination.*", cause="slow-disk"}) == 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The disk or the database of {{ $labels.instance }} is slow"
          description: "`coordination status` shows the time of a flush. Check whether the disk is throttled or shared."
          runbook: "docs/operate/alerts.md#slow-disk"

      - alert: CoordinationSlowLink
        expr: diagnosis_finding{job=~"coordination.*", cause="slow-link"} == 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has a slow link to another server or to the database"
          description: "`coordination status` names the link. If the distance is intended, raise --slow-link-threshold."
          runbook: "docs/operate/alerts.md#slow-link"

      - alert: CoordinationDatabaseUnsafe
        expr: max by (job) (diagnosis_finding{job=~"coordination.*", cause="unsafe-database"}) == 1
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "A setting of PostgreSQL breaks a guarantee of {{ $labels.job }}"
          description: "`coordination status` names it. With fsync=off, a crash loses acknowledged writes, and no silo can start."
          runbook: "docs/operate/alerts.md#unsafe-database"

      - alert: CoordinationVacuumBlocked
        expr: max by (job) (diagnosis_finding{job=~"coordination.*", cause="blocked-vacuum"}) == 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Vacuum is held back in the database of {{ $labels.job }}"
          description: >-
            An open or prepared transaction, a standby's feedback, a replication slot or a setting keeps it from freeing rows.
            `coordination status` names the process, the slot or the setting. End it before the database's disk is full.
          runbook: "docs/operate/alerts.md#blocked-vacuum"

      # Each remaining silo reports it.
      - alert: CoordinationSiloVanished
        expr: max by (job) (diagnosis_finding{job=~"coordination.*", cause="vanished-silo"}) == 1
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "A silo of {{ $labels.job }} has vanished without leaving"
          description: "`coordination status` names it. Check its process and its machine, and start it or a replacement."
          runbook: "docs/operate/alerts.md#vanished-silo"

      - alert: CoordinationCheckpointBehind
        expr: diagnosis_finding{job=~"coordination.*", cause="checkpoint-behind"} == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The checkpoint of {{ $labels.instance }} falls behind the log"
          description: "`coordination status` names the reason. Check the space, load and locks of the disk or the database."
          runbook: "docs/operate/alerts.md#checkpoint-behind"

      - alert: CoordinationMemoryHigh
        expr: >-
          diagnosis_finding{job=~"coordination.*", cause="memory"} == 1
          unless ignoring (cause) memory_hard_limit_exceeded{job=~"coordination.*"} == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} is above its soft memory limit"
          description: "Find large subtrees with `coordination du` before creates fail at the hard limit."
          runbook: "docs/operate/alerts.md#memory"

      - alert: CoordinationSessionExpiries
        expr: diagnosis_finding{job=~"coordination.*", cause="session-expiries"} == 1
        labels:
          severity: warning
        annotations:
          summary: "Sessions have expired in a wave on {{ $labels.instance }}"
          description: "Their locks and ephemeral znodes are gone. Check the clients and their network."
          runbook: "docs/operate/alerts.md#session-expiries"

      - alert: CoordinationBackupOverdue
        expr: diagnosis_finding{job=~"coordination.*", cause="overdue-backup"} == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The scheduled backup of {{ $labels.instance }} is overdue"
          description: "Check the space, the permissions and the speed of --backup-dir."
          runbook: "docs/operate/alerts.md#overdue-backup"

      # Only the leader has the metric. The job is its only label here, so that a new leader does not restart the wait.
      - alert: CoordinationWritesNotCopied
        expr: >-
          max by (job) (backup_uncopied_age_seconds{job=~"coordination.*"}
          > 2 * backup_changes_interval_seconds{job=~"coordination.*"} + 60)
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The backups of {{ $labels.job }} lack the writes of the last {{ $value | humanizeDuration }}"
          description: "`coordination status` names a failure. Otherwise check the speed of --backup-program and --backup-dir."
          runbook: "docs/operate/alerts.md#uncopied-writes"

      - alert: CoordinationCertificateExpiring
        expr: diagnosis_finding{job=~"coordination.*", cause="expiring-certificate"} == 1
        labels:
          severity: warning
        annotations:
          summary: "A certificate of {{ $labels.instance }} expires soon, or has expired"
          description: "`coordination status` names it. Replace its files; the silo needs no restart."
          runbook: "docs/operate/alerts.md#expiring-certificate"

      # A rolling restart of five servers can cause five elections, and a preferred leader one more.
      - alert: CoordinationFrequentElections
        expr: max by (job) (increase(election_time_count{job=~"coordination.*"}[15m])) > 7
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.job }} has had more than seven elections in 15 minutes"
          description: "Check the network, the CPU load and the disks of its servers, or raise --election-timeout."
          runbook: "docs/operate/alerts.md#frequent-elections"

      - alert: CoordinationDamaged
        expr: >-
          ensemble_damaged{job=~"coordination.*"} == 1
          or max without (cause) (diagnosis_finding{job=~"coordination.*", cause="damaged"}) == 1
        for: 10m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} has damaged data that is not repaired yet"
          description: >-
            `coordination status` or its log names the file. A repair needs the other servers: check them with
            `coordination ensemble status`. A standalone silo needs a new backup.
          runbook: "docs/operate/alerts.md#damaged"

      - alert: CoordinationTreesDiffer
        expr: ensemble_digest_mismatch{job=~"coordination.*"} == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "The tree of {{ $labels.instance }} differs from that of another server"
          description: "Clients may read wrong data. Restart the server that differs from all others; its log names them."
          runbook: "docs/operate/alerts.md#different-tree"

      - alert: CoordinationDeadLetters
        expr: max by (job) (queues_dead_letters{job=~"coordination.*"}) > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} elements in the queues of {{ $labels.job }} are dead letters"
          description: "`coordination queues --check` names the queues. Fix the cause, and use `coordination dead-letters`."
          runbook: "docs/operate/alerts.md#dead-letters"

      - alert: CoordinationQueueOverdue
        expr: max by (job) (queues_overdue_elements{job=~"coordination.*"}) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} elements in the queues of {{ $labels.job }} have waited for 15 minutes"
          description: "`coordination queues --check` names the queues. Check that their workers run, succeed and keep up."
          runbook: "docs/operate/alerts.md#overdue-queue"

      - alert: CoordinationQueueHanging
        expr: max by (job) (queues_hanging_claims{job=~"coordination.*"}) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} workers on the queues of {{ $labels.job }} may hang"
          description: "`coordination queues --check` names the queues. Restart the workers, or give them a time limit."
          runbook: "docs/operate/alerts.md#hanging-claim"

      # A repair during the start is complete before the first scrape, so the counter need not be seen to increase.
      - alert: CoordinationRepaired
        expr: >-
          increase(ensemble_repairs_total{job=~"coordination.*"}[1h]) > 0
          or (ensemble_repairs_total{job=~"coordination.*"} > 0 and uptime{job=~"coordination.*"} < 3600000)
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has repaired damaged data"
          description: "Check its disk, and replace it if this happens again."
          runbook: "docs/operate/alerts.md#damaged"

      - alert: CoordinationJobFailed
        expr: max by (job) (jobs_failed{job=~"coordination.*"}) > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} recurring jobs of {{ $labels.job }} have failed in their last tick"
          description: "`coordination jobs --check` names them. Fix the cause, and use `coordination job rerun`."
          runbook: "docs/operate/alerts.md#jobs"

      - alert: CoordinationJobEntryInvalid
        expr: max by (job) (jobs_invalid{job=~"coordination.*"}) > 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} recurring jobs of {{ $labels.job }} have an invalid entry in their configuration"
          description: "`coordination jobs --check` and the silo's log show each entry with its cause. Correct or delete it."
          runbook: "docs/operate/alerts.md#jobs"

      - alert: CoordinationJobHanging
        expr: max by (job) (jobs_hanging{job=~"coordination.*"}) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} recurring jobs of {{ $labels.job }} have a run that delays their next tick"
          description: "`coordination jobs --check` names them. Use `coordination job cancel`, or give the job a time limit."
          runbook: "docs/operate/alerts.md#jobs"

      - alert: CoordinationJobOverdue
        expr: max by (job) (jobs_overdue{job=~"coordination.*"}) > 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} recurring jobs of {{ $labels.job }} have not started a due tick"
          description: "`coordination jobs --check` names them. Start an instance, or pause or delete the job."
          runbook: "docs/operate/alerts.md#jobs"

# Alert rules for Reeve. Add to prometheus.yml: rule_files: [reeve.rules.yaml]
# They require metrics from all coordinators, masters, history processes and consoles, but not from workers.
# Adjust the thresholds to your service levels.
# A range of one minute is empty between slow scrapes, which would reset "for". So each has "or" with the latest sample.
groups:
  - name: reeve
    rules:
      # The three cases: masters run but none is primary, no master runs, or only the workers of a namespace remain.
      - alert: ReeveNobodyDecides
        expr: >-
          max by (reeve_namespace) (reeve_primary) == 0
          or absent(reeve_primary)
          or (count by (reeve_namespace) (reeve_attempts_total) unless count by (reeve_namespace) (reeve_primary)) and on () reeve_primary
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: No primary master{{ with $labels.reeve_namespace }} in namespace {{ . }}{{ end }}
          description: No tasks are being assigned. Start a master, or check "reeve status" and "reeve coordinator status".

      - alert: ReeveNobodyCanRunIt
        expr: >-
          sum by (reeve_namespace, queue, reason) (reeve_tasks_blocked{reason=~"no_worker|queue_not_served|handler_not_loaded|commands_not_run|release_not_served|change_not_deployed|encryption_key_missing|encryption_required|labels_not_offered|memory_not_offered|resources_not_offered"}) > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "No worker can run {{ $value }} tasks in queue {{ $labels.queue }}: {{ $labels.reason }}"
          description: Start a worker that can run them. "reeve tasks get ID" shows what a task requires.

      - alert: ReeveQueueIsLate
        expr: max by (reeve_namespace, queue) (reeve_queue_oldest_ready_seconds) > 300
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Latency of queue {{ $labels.queue }} is {{ $value | humanizeDuration }}
          description: Add workers or slots, or look for slow tasks.

      # The primary decides, by the handler's --max-failure-rate. The range bridges a failover.
      - alert: ReeveHandlerFails
        expr: max by (reeve_namespace, handler) (max_over_time(reeve_handler_failing[1m]) or reeve_handler_failing) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Handler {{ $labels.handler }} is failing
          description: Run "reeve status". If it fails by design, run "reeve handlers set" with --max-failure-rate.

      - alert: ReeveTaskLost
        expr: time() - max by (reeve_namespace, handler) (max_over_time(reeve_task_lost_timestamp_seconds[10m])) < 600
        labels: { severity: warning }
        annotations:
          summary: A {{ $labels.handler }} task was lost with its worker
          description: Its outcome is unknown. Check its side effects before you run "reeve tasks retry".

      # Raise the 900 seconds if your tasks run longer. Tasks of paused or rate-limited queues and handlers are excluded.
      - alert: ReeveNothingFinishes
        expr: >-
          sum by (reeve_namespace) (reeve_tasks{state="ready"})
          - (sum by (reeve_namespace) (reeve_tasks_blocked{reason=~"queue_paused|handler_paused|queue_rate_limited|handler_rate_limited"}) or 0 * sum by (reeve_namespace) (reeve_tasks{state="ready"})) > 0
          and min by (reeve_namespace) (reeve_progress_age_seconds) > 900
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} tasks are ready, but none has finished for 30 minutes"
          description: Look for stuck tasks with "reeve tasks list --state running".

      - alert: ReeveTicksSkipped
        expr: time() - max by (reeve_namespace, result) (max_over_time(reeve_tick_skipped_timestamp_seconds[1h])) < 3600
        labels: { severity: warning }
        annotations:
          summary: "Scheduled runs were skipped: {{ $labels.result }}"
          description: Run "reeve schedules list" to see the affected schedules.

      - alert: ReeveFleetNeedsMachines
        expr: sum by (reeve_namespace, fleet) (reeve_fleet_missing_workers) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: No host has capacity for {{ $value }} workers of fleet {{ $labels.fleet }}
          description: Add a host with "reeve cluster add" or "reeve agent", or lower the worker count of the fleet.

      # A history process that is down reports nothing, so the primary does.
      - alert: ReeveHistoryMissing
        expr: max by (reeve_namespace) (max_over_time(reeve_missing_history_processes[1m]) or reeve_missing_history_processes) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} history processes are missing in namespace {{ $labels.reeve_namespace }}"
          description: Start them. "reeve history status" says what to do if you have removed one on purpose.

      - alert: ReeveHistoryFailing
        expr: max by (reeve_namespace) (reeve_history_stalled) == 1 or reeve_history_database_up == 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: History cannot archive finished tasks{{ with $labels.reeve_namespace }} in namespace {{ . }}{{ end }}
          description: Tasks are deleted unarchived once twice the retention is used. "reeve history status" shows the cause.

      - alert: ReeveHistoryBehind
        expr: max by (reeve_namespace) (reeve_history_lag_seconds) > 60
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Finished tasks wait {{ $value | humanizeDuration }} to be archived
          description: Tasks are deleted unarchived once twice the retention is used. Check the database and "reeve history status".

      - alert: ReeveBlobStoreFailing
        expr: reeve_history_blob_store_up == 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: The blob store of {{ $labels.instance }} fails, refuses uploads, returns corrupt data or is the wrong one
          description: Tasks with large values wait for it, and fail on corrupt data. "reeve history status" shows the cause.

      - alert: ReeveBlobsLost
        expr: max by (reeve_namespace) (reeve_history_lost_blob_tasks) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: The blob store has lost data of {{ $value }} tasks in namespace {{ $labels.reeve_namespace }}
          description: They wait until it is restored. "reeve history verify" lists them, and "reeve history accept-loss" gives it up.

      - alert: ReeveBackupStale
        expr: max(reeve_backup_stale) > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: Scheduled backups have missed a whole period
          description: A restore would lose more than planned. "reeve status" shows the last backup and any failure.

      - alert: ReeveBackupFailing
        expr: max(reeve_backup_failing) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: The scheduled backup of a server keeps failing
          description: It is retried by itself. "reeve status" shows the server and the cause.

      - alert: ReeveOutboxRelayDown
        expr: max by (reeve_namespace, outbox) (reeve_outbox_relay_up) == 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: Outbox {{ $labels.outbox }} in namespace {{ $labels.reeve_namespace }} has no working relay
          description: Its rows wait in the table. "reeve outbox status" shows the cause, and "reeve outbox forget" removes an unused outbox.

      - alert: ReeveOutboxLate
        expr: max by (reeve_namespace, outbox) (reeve_outbox_late) > 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: Rows of outbox {{ $labels.outbox }} in namespace {{ $labels.reeve_namespace }} wait for too long
          description: A queue may be full. "reeve outbox status" shows the reason.

      - alert: ReeveOutboxInvalidRows
        expr: max by (reeve_namespace, outbox) (reeve_outbox_invalid_rows) > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: Outbox {{ $labels.outbox }} in namespace {{ $labels.reeve_namespace }} has {{ $value }} invalid rows
          description: Their tasks and signals were not submitted. "reeve outbox list" shows the reasons.

      - alert: ReeveCoordinatorNearlyFull
        expr: 75 <= reeve_coordinator_memory_usage_percent < 95 or 75 <= reeve_coordinator_disk_pressure_percent < 95
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: Coordinator {{ $labels.instance }} is low on memory or disk space
          description: It will refuse new work soon. "reeve coordinator status" shows what runs low.

      # Under back-pressure, the usage hovers just below 100.
      - alert: ReeveCoordinatorFull
        expr: reeve_coordinator_memory_usage_percent >= 95 or reeve_coordinator_disk_pressure_percent >= 95
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: Coordinator {{ $labels.instance }} is full
          description: It refuses new work, from the largest namespace first. Drain or delete a backlog, or add memory or disk space.

      # Every master reports the same figures.
      - alert: ReeveZooKeeperNearlyFull
        expr: 0.75 <= max by (job) (reeve_zookeeper_used_bytes / reeve_zookeeper_capacity_bytes) < 0.95
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: Reeve uses {{ $value | humanizePercentage }} of its capacity on ZooKeeper
          description: It will refuse new work soon. Drain or delete a backlog, or see "reeve coordinator capacity --help".

      - alert: ReeveZooKeeperFull
        expr: max by (job) (reeve_zookeeper_used_bytes / reeve_zookeeper_capacity_bytes) >= 0.95
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: Reeve has used up its capacity on ZooKeeper
          description: It refuses new work in all namespaces. Drain or delete a backlog, or see "reeve coordinator capacity --help".

      # Only the leader reports this. Without its labels, a change of leader does not restart the two minutes.
      - alert: ReeveCoordinatorMissing
        expr: max by (job) (quorum_size - 1 - synced_followers) > 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "{{ $value }} coordinators are down or lagging"
          description: The cluster stops if it loses a majority. Check "reeve coordinator status".

      - alert: ReeveReplicasDiffer
        expr: reeve_coordinator_data_mismatch == 1
        labels: { severity: critical }
        annotations:
          summary: Coordinator {{ $labels.instance }} reports that the replicas differ
          description: Run "reeve coordinator compare", and follow "Repair a member whose data differs" in the runbook.

      - alert: ReeveReplicasDiffered
        expr: increase(reeve_coordinator_disputes[1h]) > 0 and reeve_coordinator_data_mismatch == 0
        labels: { severity: warning }
        annotations:
          summary: The data of coordinator {{ $labels.instance }} and another member has differed, and agrees again
          description: Search the log of every member for memory_damaged, and test the memory of that machine.

      - alert: ReeveReplicationCorrupted
        expr: increase(reeve_coordinator_invalid_frames[1h]) > 0
        labels: { severity: warning }
        annotations:
          summary: Coordinator {{ $labels.instance }} has received corrupt frames from another member
          description: It has discarded them. Its log names the sender; check the network and the memory of both machines.

      - alert: ReeveCoordinatorTakesNoWrites
        expr: reeve_coordinator_read_only == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: Coordinator {{ $labels.instance }} is not accepting writes
          description: It has no quorum, or its disk is full or failing. Check "reeve coordinator status".

      - alert: ReeveCertificateExpiring
        expr: >-
          reeve_coordinator_certificate_expiry_seconds{state="expiring"}
          or reeve_history_certificate_expiry_seconds{state="expiring"}
          or reeve_console_certificate_expiry_seconds{state="expiring"}
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: A certificate in {{ $labels.source }} on {{ $labels.instance }} expires in {{ $value | humanizeDuration }}
          description: Renew it, or remove it from the trust store. "reeve status --check" names it.

      # The target of "reeve serve" stays up while one of its components is down.
      - alert: ReeveComponentDown
        expr: (min_over_time(reeve_component_up[1m]) or reeve_component_up) == 0
        for: 3m
        labels: { severity: warning }
        annotations:
          summary: The {{ $labels.reeve_component }} of {{ $labels.instance }} is down or keeps restarting
          description: Its /healthz and its log give the reason.

      # Coordinators that are down report nothing, so neither rule above can fire.
      - alert: ReeveCoordinatorsDown
        expr: absent(znode_count)
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: No coordinator is reporting metrics
          description: All coordinators are down, or Prometheus does not scrape them. Check "reeve coordinator status".

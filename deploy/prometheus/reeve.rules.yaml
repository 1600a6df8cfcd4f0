# Alert rules for Reeve. Add to prometheus.yml: rule_files: [reeve.rules.yaml]
# They require metrics from all masters, workers, consoles, coordinators and history processes.
# Adjust the thresholds to your service levels.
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
          sum by (reeve_namespace, queue, reason) (reeve_tasks_blocked{reason=~"no_worker|queue_not_served|handler_not_loaded|commands_not_run|release_not_served|change_not_deployed|labels_not_offered|memory_not_offered|resources_not_offered"}) > 0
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

      - alert: ReeveHandlerFails
        expr: >-
          sum by (reeve_namespace, handler) (rate(reeve_tasks_finished_total{outcome="failed"}[10m]))
          > 0.1 * sum by (reeve_namespace, handler) (rate(reeve_tasks_finished_total[10m]))
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: More than 10% of {{ $labels.handler }} tasks are failing
          description: See the Failures page of the console, or run "reeve tasks list --state failed".

      # increase() misses a series that first appears with the value 1, so the second clause catches new series.
      - alert: ReeveTaskLost
        expr: >-
          sum by (reeve_namespace, handler) (increase(reeve_tasks_finished_total{outcome="lost"}[10m])) > 0
          or sum by (reeve_namespace, handler) (reeve_tasks_finished_total{outcome="lost"} unless reeve_tasks_finished_total{outcome="lost"} offset 10m) > 0
        labels: { severity: warning }
        annotations:
          summary: An at-most-once {{ $labels.handler }} task was lost with its worker
          description: Its outcome is unknown. Check its side effects before you run "reeve tasks retry".

      # Raise the 15 minutes if your tasks run longer. Tasks of paused or rate-limited queues and handlers are excluded.
      - alert: ReeveNothingFinishes
        expr: >-
          sum by (reeve_namespace) (reeve_tasks{state="ready"})
          - (sum by (reeve_namespace) (reeve_tasks_blocked{reason=~"queue_paused|handler_paused|queue_rate_limited|handler_rate_limited"}) or 0 * sum by (reeve_namespace) (reeve_tasks{state="ready"})) > 0
          unless sum by (reeve_namespace) (rate(reeve_tasks_finished_total[15m])) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} tasks are ready, but none has finished for 15 minutes"
          description: Look for stuck tasks with "reeve tasks list --state running".

      - alert: ReeveTicksSkipped
        expr: >-
          sum by (reeve_namespace, result) (increase(reeve_schedule_ticks_total{result=~"overlap|too_late"}[1h])) > 0
          or sum by (reeve_namespace, result) (reeve_schedule_ticks_total{result=~"overlap|too_late"} unless reeve_schedule_ticks_total{result=~"overlap|too_late"} offset 1h) > 0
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
          description: Add a host with "reeve agent", or lower the worker count of the fleet.

      # A history process that is down reports nothing. Watch its `up` series, as for any other target.
      - alert: ReeveHistoryFailing
        expr: reeve_history_stalled == 1 or reeve_history_database_up == 0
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
          summary: The blob store of {{ $labels.instance }} fails, returns corrupt data or is the wrong one
          description: Tasks with large values wait for it, and fail on corrupt data. "reeve history status" shows the cause.

      - alert: ReeveBlobsLost
        expr: max by (reeve_namespace) (reeve_history_lost_blob_tasks) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: The blob store has lost data of {{ $value }} tasks in namespace {{ $labels.reeve_namespace }}
          description: They wait until it is restored. "reeve history verify" lists them, and "reeve history accept-loss" gives it up.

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

      - alert: ReeveCoordinatorMissing
        expr: quorum_size - 1 - synced_followers > 0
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

      # Coordinators that are down report nothing, so neither rule above can fire.
      - alert: ReeveCoordinatorsDown
        expr: absent(znode_count)
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: No coordinator is reporting metrics
          description: All coordinators are down, or Prometheus does not scrape them. Check "reeve coordinator status".

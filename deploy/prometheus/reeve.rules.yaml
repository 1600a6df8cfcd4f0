# Alerts for Reeve. In prometheus.yml: rule_files: [reeve.rules.yaml]
# They need the metrics of all masters, workers, consoles and coordinators (docs/reference/metrics.md). Change numbers to what you promise.
groups:
  - name: reeve
    rules:
      - alert: ReeveNobodyDecides
        expr: max by (namespace) (reeve_primary) == 0 or absent(reeve_primary)
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: No master decides{{ with $labels.namespace }} in namespace {{ . }}{{ end }}; no task starts
          description: Start a master, or see why none has a session - reeve status, reeve coordinator status.

      - alert: ReeveNobodyCanRunIt
        expr: >-
          sum by (namespace, queue, reason) (reeve_tasks_blocked{reason=~"no_worker|queue_not_served|handler_not_loaded|commands_not_run|labels_not_offered|memory_not_offered"}) > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "{{ $value }} tasks of queue {{ $labels.queue }} cannot start: {{ $labels.reason }}"
          description: They wait until a worker comes that can run them. reeve tasks get ID says what is missing.

      - alert: ReeveQueueIsLate
        expr: max by (namespace, queue) (reeve_queue_oldest_ready_seconds) > 300
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Queue {{ $labels.queue }} is behind by {{ $value | humanizeDuration }}
          description: Add workers or slots, or find out which tasks take so long.

      # More than a tenth of those that end.
      - alert: ReeveHandlerFails
        expr: >-
          sum by (namespace, handler) (rate(reeve_tasks_finished_total{outcome="failed"}[10m]))
          > 0.1 * sum by (namespace, handler) (rate(reeve_tasks_finished_total[10m]))
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Tasks of {{ $labels.handler }} fail
          description: The console puts failures together by their cause; so does reeve tasks list --state failed.

      # A series that begins with 1 has not increased for Prometheus, hence the second half.
      - alert: ReeveTaskLost
        expr: >-
          sum by (namespace, handler) (increase(reeve_tasks_finished_total{outcome="lost"}[10m])) > 0
          or sum by (namespace, handler) (reeve_tasks_finished_total{outcome="lost"} unless reeve_tasks_finished_total{outcome="lost"} offset 10m) > 0
        labels: { severity: warning }
        annotations:
          summary: A task of {{ $labels.handler }} was lost with its worker
          description: Nobody knows what it did. Find out, then run it again with reeve tasks retry, or leave it.

      # Raise the time where tasks run for longer. Those of paused queues and handlers are not meant to finish.
      - alert: ReeveNothingFinishes
        expr: >-
          sum by (namespace) (reeve_tasks{state="ready"})
          - (sum by (namespace) (reeve_tasks_blocked{reason=~"queue_paused|handler_paused"}) or 0 * sum by (namespace) (reeve_tasks{state="ready"})) > 0
          unless sum by (namespace) (rate(reeve_tasks_finished_total[15m])) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} tasks wait, and none has finished for 15 minutes"
          description: Look at what runs, and for how long - reeve tasks list --state running.

      - alert: ReeveTicksSkipped
        expr: >-
          sum by (namespace, result) (increase(reeve_schedule_ticks_total{result=~"overlap|too_late"}[1h])) > 0
          or sum by (namespace, result) (reeve_schedule_ticks_total{result=~"overlap|too_late"} unless reeve_schedule_ticks_total{result=~"overlap|too_late"} offset 1h) > 0
        labels: { severity: warning }
        annotations:
          summary: "Schedules have left out ticks: {{ $labels.result }}"
          description: reeve schedules list says which, and why.

      - alert: ReeveFleetNeedsMachines
        expr: sum by (namespace, fleet) (reeve_fleet_missing_workers) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: Fleet {{ $labels.fleet }} wants {{ $value }} workers more than hosts have room for
          description: Add a machine with reeve agent, or ask for fewer.

      - alert: ReeveCoordinatorMissing
        expr: quorum_size - 1 - synced_followers > 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "{{ $value }} coordinators are missing or behind"
          description: If more fail than a minority, nothing goes on. See reeve coordinator status.

      - alert: ReeveCoordinatorTakesNoWrites
        expr: reeve_coordinator_read_only == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: Coordinator {{ $labels.instance }} takes no writes
          description: Its disk is full or broken, or it has no quorum.

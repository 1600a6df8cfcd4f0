{{- range $name, $given := .Values.workers }}
{{- $values := include "reeve.merge" (list $.Values.pod $.Values.workerDefaults $given) | fromJson }}
{{- if not (or $values.handlers $values.commands) }}
{{- fail (printf "workers.%s has nothing to run. Set handlers, such as [dist/handlers.js], or commands: true." $name) }}
{{- end }}
{{- $slots := int ($values.concurrency | default $values.slots) }}
{{- $args := list "worker" "--fleet" $name (empty $values.concurrency | ternary "--slots" "--concurrency") $slots }}
{{- $args = concat $args (list "--drain" (printf "%ds" (int $values.drainSeconds)) "--metrics-port" 7000 "--metrics-host" "*" "--queues") $values.queues }}
{{- with $values.handlers }}{{ $args = concat $args (list "--handlers") . }}{{ end }}
{{- if $values.commands }}{{ $args = append $args "--commands" }}{{ end }}
{{- $pod := dict "root" $ "component" (printf "worker-%s" $name) "values" $values "role" "worker" "servesLogs" true "command" $values.command }}
{{- $_ := set $pod "args" (concat $args $values.args) }}
{{- $_ = set $pod "ports" (dict "metrics" 7000) }}
{{- $_ = set $pod "health" "metrics" }}
{{- $_ = set $pod "maxUnavailable" "25%" }}
{{- /* After the drain, the worker requeues the remaining tasks, finishes the at-most-once tasks and runs onStop. */}}
{{- $_ = set $pod "graceSeconds" (add (max $values.drainSeconds ($values.finishOnceSeconds | default 3600)) 15) }}
{{- if not $values.autoscaling.enabled }}{{ $_ = set $pod "replicas" $values.replicas }}{{ end }}
---
{{ include "reeve.deployment" $pod }}
{{- if $values.autoscaling.enabled }}
{{- $namespace := "default" }}
{{- range $values.env }}{{ if eq .name "REEVE_NAMESPACE" }}
{{- $namespace = required (printf "Autoscaling of workers.%s requires REEVE_NAMESPACE as a plain value." $name) .value | include "reeve.text" }}
{{- end }}{{ end }}
{{- with regexFind " (-n|--namespace)[ =][^ ]+" (printf " %s" (join " " $values.args)) }}{{ $namespace = regexFind "[^ =]+$" . }}{{ end }}
{{- $unmet := list "release_not_served" "labels_not_offered" "memory_not_offered" "resources_not_offered" }}
{{- if $values.handlers }}{{ $unmet = append $unmet "handler_not_loaded" }}{{ end }}
{{- if $values.commands }}{{ $unmet = append $unmet "commands_not_run" }}{{ end }}
{{- $cluster := printf "%s,reeve_namespace=%q" (tpl $.Values.prometheus.selector $) $namespace | trimPrefix "," }}
{{- $queues := printf "%s,queue=~%q" $cluster (join "|" $values.queues | replace "." "[.]") }}
---
apiVersion: keda.sh/v1alpha1
kind: ScaledObject
metadata:
  {{- include "reeve.metadata" $pod | nindent 2 }}
spec:
  scaleTargetRef:
    name: {{ include "reeve.name" $ }}-worker-{{ $name }}
  minReplicaCount: {{ $values.autoscaling.minReplicas }}
  maxReplicaCount: {{ $values.autoscaling.maxReplicas }}
  triggers:
    - type: prometheus
      metadata:
        serverAddress: {{ required "Autoscaling requires prometheus.url, such as http://prometheus.monitoring:9090." $.Values.prometheus.url | quote }}
        threshold: "{{ $slots }}"
        # Without a primary there is no result, and KEDA keeps the current replicas.
        ignoreNullValues: "false"
        # Running tasks, plus those that wait only for a worker. A batch counts once. Paused, limited and delayed tasks need none.
        # Tasks that no running worker can take count as one: they wake this group, but may be meant for another.
        query: >-
          (sum(reeve_queue_slots_needed{ {{- $queues -}} }) or 0 * max(reeve_primary{ {{- $cluster -}} } == 1))
          + (clamp_max(sum(reeve_tasks_blocked{ {{- $queues -}} ,reason=~"{{ join "|" $unmet }}"}), 1) or vector(0))
{{- end }}
{{- end }}

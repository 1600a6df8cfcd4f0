{{- if .Values.history.enabled }}
{{- $values := .Values.history }}
{{- $pod := dict "root" . "component" "history" "values" $values "role" "master" }}
{{- $args := list "history" "--host" "*" "--port" 7181 }}
{{- $env := list (dict "name" "POD_IP" "valueFrom" (dict "fieldRef" (dict "fieldPath" "status.podIP"))) }}
{{- $mounts := list }}
{{- $port := "metrics" }}
{{- with $values.tlsSecretName }}
{{- if not $.Values.tls.secretName }}{{ fail "history.tlsSecretName requires tls.secretName, whose CA verifies it" }}{{ end }}
{{- /* A certificate cannot name the address of a pod, so clients connect through the Service. */}}
{{- $args = concat $args (list "--advertise" (include "reeve.serviceHost" $pod) "--cert-file" "/etc/reeve/history/tls.crt" "--key-file" "/etc/reeve/history/tls.key") }}
{{- $_ := set $pod "volumes" (list (dict "name" "history-tls" "secret" (dict "secretName" . "defaultMode" 0440))) }}
{{- $mounts = append $mounts (dict "name" "history-tls" "mountPath" "/etc/reeve/history" "readOnly" true) }}
{{- $_ = set $pod "scheme" "HTTPS" }}
{{- $port = "https" }}
{{- else }}
{{- $args = concat $args (list "--advertise" "$(POD_IP)" "--plain") }}
{{- end }}
{{- with $values.databaseSecretName }}
{{- $env = append $env (dict "name" "REEVE_HISTORY_DATABASE" "valueFrom" (dict "secretKeyRef" (dict "name" . "key" "url"))) }}
{{- else }}
{{- $args = concat $args (list "--data-dir" "/data/history") }}
{{- $mounts = append $mounts (dict "name" "data" "mountPath" "/data") }}
{{- end }}
{{- if and ($values.blobs).secretName (not ($values.blobs).url) }}
{{- fail "history.blobs.secretName requires history.blobs.url" }}
{{- end }}
{{- with ($values.blobs).url }}
{{- $args = concat $args (list "--blobs" .) }}
{{- $secret := required "history.blobs.url requires history.blobs.secretName" $values.blobs.secretName }}
{{- range list "AWS_ACCESS_KEY_ID" "AWS_SECRET_ACCESS_KEY" }}
{{- $env = append $env (dict "name" . "valueFrom" (dict "secretKeyRef" (dict "name" $secret "key" .))) }}
{{- end }}
{{- end }}
{{- $_ := set $pod "args" (concat $args $values.args) }}
{{- $_ = set $pod "env" $env }}
{{- $_ = set $pod "volumeMounts" $mounts }}
{{- $_ = set $pod "ports" (dict $port 7181) }}
{{- $_ = set $pod "health" $port }}
apiVersion: v1
kind: Service
metadata:
  {{- include "reeve.metadata" $pod | nindent 2 }}
spec:
  clusterIP: None
  selector:
    {{- include "reeve.selector" $pod | nindent 4 }}
  ports:
    - { name: queries, port: 7181 }
---
{{- if $values.databaseSecretName }}
{{ include "reeve.deployment" (set $pod "replicas" $values.replicas) }}
{{- else }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "reeve.metadata" $pod | nindent 2 }}
spec:
  serviceName: {{ include "reeve.name" . }}-history
  replicas: 1
  selector:
    matchLabels:
      {{- include "reeve.selector" $pod | nindent 6 }}
  template:
    {{- include "reeve.pod" $pod | nindent 4 }}
  volumeClaimTemplates:
    {{- include "reeve.dataClaim" $values.storage | nindent 4 }}
{{- end }}
{{- end }}

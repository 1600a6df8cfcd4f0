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
{{- if and $.Values.tls.secretName (not $values.plain) }}
{{- fail "With tls.secretName, history needs a certificate too, or tasks and their logs would be sent unencrypted. Set history.tlsSecretName, or history.plain: true on a trusted network." }}
{{- end }}
{{- $args = concat $args (list "--advertise" "$(POD_IP)" "--plain") }}
{{- end }}
{{- with $values.databaseSecretName }}
{{- $env = append $env (dict "name" "REEVE_HISTORY_DATABASE" "valueFrom" (dict "secretKeyRef" (dict "name" . "key" "url"))) }}
{{- $env = append $env (dict "name" "REEVE_HISTORY_PROCESSES" "value" (max 1 (int $values.replicas) | toString)) }}
{{- else }}
{{- $args = concat $args (list "--data-dir" "/data/history") }}
{{- $mounts = append $mounts (dict "name" "data" "mountPath" "/data") }}
{{- end }}
{{- if and (or ($values.blobs).secretName ($values.blobs).caSecretName) (not ($values.blobs).url) }}
{{- fail "history.blobs.secretName and history.blobs.caSecretName require history.blobs.url" }}
{{- end }}
{{- with ($values.blobs).url }}
{{- $args = concat $args (list "--blobs" .) }}
{{- end }}
{{- with $secret := ($values.blobs).secretName }}
{{- range list "AWS_ACCESS_KEY_ID" "AWS_SECRET_ACCESS_KEY" }}
{{- $env = append $env (dict "name" . "valueFrom" (dict "secretKeyRef" (dict "name" $secret "key" .))) }}
{{- end }}
{{- end }}
{{- with ($values.blobs).caSecretName }}
{{- $env = append $env (dict "name" "AWS_CA_BUNDLE" "value" "/etc/reeve/s3/ca.crt") }}
{{- $volume := dict "name" "s3-ca" "secret" (dict "secretName" . "items" (list (dict "key" "ca.crt" "path" "ca.crt"))) }}
{{- $_ := set $pod "volumes" (append ($pod.volumes | default list) $volume) }}
{{- $mounts = append $mounts (dict "name" "s3-ca" "mountPath" "/etc/reeve/s3" "readOnly" true) }}
{{- end }}
{{- with ($values.audit).retain }}
{{- $args = concat $args (list "--audit-retain" .) }}
{{- end }}
{{- with ($values.audit).retainSize }}
{{- $args = concat $args (list "--audit-retain-size" .) }}
{{- end }}
{{- $_ := set $pod "args" (concat $args $values.args) }}
{{- $_ = set $pod "env" $env }}
{{- $_ = set $pod "volumeMounts" $mounts }}
{{- $_ = set $pod "ports" (dict $port 7181) }}
{{- $_ = set $pod "health" $port }}
{{- with $values.serviceAccountAnnotations }}
{{- if $values.serviceAccountName }}
{{- fail "history.serviceAccountAnnotations creates a service account. Remove history.serviceAccountName, or annotate that account yourself." }}
{{- end }}
{{- $_ := set $pod "values" (set (deepCopy $values) "serviceAccountName" (printf "%s-history" (include "reeve.name" $))) }}
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "reeve.metadata" $pod | nindent 2 }}
  annotations:
    {{- range $key, $value := . }}
    {{ $key | quote }}: {{ include "reeve.text" $value | quote }}
    {{- end }}
---
{{- end }}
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

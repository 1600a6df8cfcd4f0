{{- if .Values.console.enabled }}
{{- $values := .Values.console }}
{{- $pod := dict "root" . "component" "console" "values" $values "role" "operator" "replicas" $values.replicas "behindService" true }}
{{- $name := printf "%s-console" (include "reeve.name" .) }}
{{- $url := $values.publicUrl | default (printf "http://%s:7338" (include "reeve.serviceHost" $pod)) }}
{{- $args := list "console" "--host" "*" "--public-url" $url "--key-file" "/etc/reeve/console/key" }}
{{- if not $values.publicUrl }}{{ $args = append $args "--plain" }}{{ end }}
{{- $_ := set $pod "args" (concat $args $values.args) }}
{{- $_ = set $pod "ports" (dict "http" 7338) }}
{{- $_ = set $pod "health" "http" }}
{{- $_ = set $pod "volumes" (list (dict "name" "key" "secret" (dict "secretName" ($values.keySecretName | default $name) "defaultMode" 0440))) }}
{{- $_ = set $pod "volumeMounts" (list (dict "name" "key" "mountPath" "/etc/reeve/console" "readOnly" true)) }}
{{ include "reeve.deployment" $pod }}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "reeve.metadata" $pod | nindent 2 }}
spec:
  selector:
    {{- include "reeve.selector" $pod | nindent 4 }}
  ports:
    - { name: http, port: 7338 }
{{- if not $values.keySecretName }}
---
apiVersion: v1
kind: Secret
metadata:
  {{- include "reeve.metadata" $pod | nindent 2 }}
data:
  {{- /* An upgrade keeps the key, so that users stay signed in. */}}
  key: {{ dig "data" "key" (randBytes 32 | sha256sum | b64enc) (lookup "v1" "Secret" .Release.Namespace $name) }}
{{- end }}
{{- end }}

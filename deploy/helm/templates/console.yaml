{{- if .Values.console.enabled }}
{{- $values := .Values.console }}
{{- $pod := dict "root" . "component" "console" "values" $values "role" "operator" "replicas" $values.replicas "behindService" true "servesLogs" true }}
{{- $url := $values.publicUrl | default (printf "http://%s:7338" (include "reeve.serviceHost" $pod)) }}
{{- $args := list "console" "--host" "*" "--public-url" $url }}
{{- with $values.keySecretName }}
{{- $args = concat $args (list "--key-file" "/etc/reeve/console/key") }}
{{- $_ := set $pod "volumes" (list (dict "name" "key" "secret" (dict "secretName" . "defaultMode" 0440))) }}
{{- $_ = set $pod "volumeMounts" (list (dict "name" "key" "mountPath" "/etc/reeve/console" "readOnly" true)) }}
{{- else }}
{{- /* A generated Secret would change at each render in tools such as Argo CD, which cannot look up the old one. */}}
{{- $args = append $args "--shared-key" }}
{{- end }}
{{- $oidc := $values.oidc | default dict }}
{{- if $oidc.issuer }}
{{- if not (and $values.publicUrl $oidc.clientId $values.grants) }}
{{- fail "console.oidc.issuer requires console.publicUrl, console.oidc.clientId and console.grants." }}
{{- end }}
{{- $args = concat $args (list "--oidc-issuer" $oidc.issuer "--oidc-client" $oidc.clientId) }}
{{- with $oidc.secretName }}
{{- $_ := set $pod "env" (list (dict "name" "REEVE_OIDC_SECRET" "valueFrom" (dict "secretKeyRef" (dict "name" . "key" "client-secret")))) }}
{{- end }}
{{- with $oidc.caSecretName }}
{{- $args = concat $args (list "--oidc-ca" "/etc/reeve/oidc/ca.crt") }}
{{- $volume := dict "name" "oidc-ca" "secret" (dict "secretName" . "items" (list (dict "key" "ca.crt" "path" "ca.crt"))) }}
{{- $_ := set $pod "volumes" (append ($pod.volumes | default list) $volume) }}
{{- $_ = set $pod "volumeMounts" (append ($pod.volumeMounts | default list) (dict "name" "oidc-ca" "mountPath" "/etc/reeve/oidc" "readOnly" true)) }}
{{- end }}
{{- else if or $oidc.clientId $oidc.secretName $oidc.caSecretName }}
{{- fail "console.oidc requires console.oidc.issuer." }}
{{- end }}
{{- range $values.grants }}{{ $args = concat $args (list "--grant" .) }}{{ end }}
{{- if eq (toString $values.links) "false" }}{{ $args = append $args "--no-links" }}{{ end }}
{{- if not $values.publicUrl }}{{ $args = append $args "--plain" }}{{ end }}
{{- $_ := set $pod "args" (concat $args $values.args) }}
{{- $_ = set $pod "ports" (dict "http" 7338) }}
{{- $_ = set $pod "health" "http" }}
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
{{- end }}

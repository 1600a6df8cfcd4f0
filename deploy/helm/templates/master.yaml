{{- $pod := dict "root" . "component" "master" "values" .Values.master "role" "master" "replicas" .Values.master.replicas }}
{{- $_ := set $pod "args" (concat (list "master" "--metrics-port" 7000 "--metrics-host" "*") .Values.master.args) }}
{{- $_ = set $pod "ports" (dict "metrics" 7000) }}
{{- $_ = set $pod "health" "metrics" }}
{{ include "reeve.deployment" $pod }}

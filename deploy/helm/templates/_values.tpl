{{/*
Merges a list of component values into one, as JSON. Later values win, but variables and volumes add up: an entry
replaces only an earlier one with the same name or mount path.
*/}}
{{- define "reeve.merge" -}}
{{- $merged := dict -}}
{{- range . }}{{ $merged = mergeOverwrite $merged (deepCopy .) }}{{ end -}}
{{- range $field, $key := dict "env" "name" "envFrom" "" "volumes" "name" "volumeMounts" "mountPath" -}}
  {{- $order := list -}}
  {{- $entries := dict -}}
  {{- range $ -}}
    {{- range get . $field | default list -}}
      {{- $id := get . $key | default . | toJson -}}
      {{- /* An entry moves to the end, because a variable can refer only to earlier ones. */ -}}
      {{- $order = append (without $order $id) $id -}}
      {{- $_ := set $entries $id . -}}
    {{- end -}}
  {{- end -}}
  {{- $list := list -}}
  {{- range $order }}{{ $list = append $list (get $entries .) }}{{ end -}}
  {{- $_ := set $merged $field $list -}}
{{- end -}}
{{- toJson $merged -}}
{{- end }}

{{/* A value as text. Helm reads every number as a float, which it would print as 2.0261227e+07. */}}
{{- define "reeve.text" -}}
{{- kindIs "string" . | ternary . (toJson .) -}}
{{- end }}

{{/* A list of values as a JSON array of strings. */}}
{{- define "reeve.texts" -}}
{{- $texts := list -}}
{{- range . }}{{ $texts = append $texts (include "reeve.text" .) }}{{ end -}}
{{- toJson $texts -}}
{{- end }}

{{/* An image tag. The digits of a number such as 1.10 or 1234e56 are lost before the chart sees them. */}}
{{- define "reeve.tag" -}}
{{- $tag := include "reeve.text" . -}}
{{- if not (or (kindIs "string" .) (regexMatch "^[0-9]{1,15}$" $tag)) -}}
{{- fail (printf "The image tag was read as the number %s. Put it in quotes." $tag) -}}
{{- end -}}
{{- $tag -}}
{{- end }}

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

{{/* A Kubernetes quantity of memory, such as 1.5Gi, 2G or 1e9, in whole MiB. */}}
{{- define "reeve.mebibytes" -}}
{{- $text := include "reeve.text" . | trim -}}
{{- $unit := regexFind "[kKMGTP]i?$|m$" $text -}}
{{- $factors := dict "" 1 "m" 1e-3 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "P" 1e15 "Ki" 1024 "Mi" 1048576 "Gi" 1073741824 "Ti" 1099511627776 "Pi" 1125899906842624 -}}
{{- $number := trimSuffix $unit $text -}}
{{- if not (and (hasKey $factors $unit) (regexMatch "^[+]?[0-9.]+([eE][+]?[0-9]+)?$" $number)) -}}
{{- fail (printf "Invalid amount of memory %q. Example: 2Gi." $text) -}}
{{- end -}}
{{- divf (mulf $number (get $factors $unit)) 1048576 | floor | int64 -}}
{{- end }}

{{/*
The coordinators' memory limit in MiB, unless the values set one. It is their request, above which the kubelet may evict
them. It is not the container's limit, so that a coordinator with more data refuses new work instead of being killed.
*/}}
{{- define "reeve.defaultMemoryLimit" -}}
{{- $resources := (include "reeve.merge" (list .Values.pod .Values.coordinator) | fromJson).resources -}}
{{- if not (or (($resources).limits).memory (hasKey (.Values.coordinator.config | default dict) "memoryLimitInMb")) -}}
{{- include "reeve.mebibytes" ((($resources).requests).memory | default "1Gi") | max 512 -}}
{{- end -}}
{{- end }}

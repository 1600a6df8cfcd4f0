{{/* The prefix of all names. It leaves room for the component, a worker's name and a pod's suffix. */}}
{{- define "reeve.name" -}}
{{- (contains "reeve" .Release.Name | ternary .Release.Name (printf "%s-reeve" .Release.Name)) | trunc 32 | trimSuffix "-" -}}
{{- end }}

{{/* The following templates take a dict with `root` (the chart's context) and `component`. */}}

{{- define "reeve.selector" -}}
app.kubernetes.io/name: reeve
app.kubernetes.io/instance: {{ .root.Release.Name | quote }}
app.kubernetes.io/component: {{ .component }}
{{- end }}

{{- define "reeve.metadata" -}}
name: {{ include "reeve.name" .root }}-{{ .component }}
namespace: {{ .root.Release.Namespace | quote }}
labels:
  {{- include "reeve.selector" . | nindent 2 }}
  app.kubernetes.io/version: {{ .root.Chart.AppVersion | quote }}
  app.kubernetes.io/managed-by: {{ .root.Release.Service }}
{{- end }}

{{/* The DNS name of the component's Service. */}}
{{- define "reeve.serviceHost" -}}
{{ include "reeve.name" .root }}-{{ .component }}.{{ .root.Release.Namespace }}.svc.{{ .root.Values.clusterDomain }}
{{- end }}

{{/* Lets a node drain evict one pod of the component at a time. */}}
{{- define "reeve.disruptionBudget" -}}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  {{- include "reeve.metadata" . | nindent 2 }}
spec:
  maxUnavailable: {{ .maxUnavailable | default 1 }}
  {{- /* A crashing pod must not block a drain. A coordinator that is not ready may still be needed for the next quorum. */}}
  {{- if ne .component "coordinator" }}
  unhealthyPodEvictionPolicy: AlwaysAllow
  {{- end }}
  selector:
    matchLabels:
      {{- include "reeve.selector" . | nindent 6 }}
{{- end }}

{{/* The DNS names of the coordinators, separated by commas. */}}
{{- define "reeve.coordinatorHosts" -}}
{{- $service := include "reeve.serviceHost" (dict "root" . "component" "coordinator") -}}
{{- range $index := until (int .Values.coordinator.replicas) -}}
{{ if $index }},{{ end }}{{ include "reeve.name" $ }}-coordinator-{{ $index }}.{{ $service }}
{{- end -}}
{{- end }}

{{- define "reeve.connect" -}}
{{- .Values.zookeeper | default (printf "%s:2181" (include "reeve.coordinatorHosts" . | replace "," ":2181,")) -}}
{{- end }}

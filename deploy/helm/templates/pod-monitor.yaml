{{- if .Values.prometheus.podMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  {{- include "reeve.metadata" (dict "root" . "component" "metrics") | nindent 2 }}
    {{- with .Values.prometheus.podMonitor.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: reeve
      app.kubernetes.io/instance: {{ .Release.Name | quote }}
  podTargetLabels: [app.kubernetes.io/instance]
  podMetricsEndpoints:
    - { port: metrics, interval: 15s }
{{- end }}

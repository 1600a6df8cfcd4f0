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
    {{- if and .Values.history.enabled .Values.history.tlsSecretName }}
    - port: https
      interval: 15s
      scheme: https
      tlsConfig:
        serverName: {{ include "reeve.serviceHost" (dict "root" . "component" "history") }}
        ca:
          secret: { name: {{ .Values.tls.secretName | quote }}, key: ca.crt }
    {{- end }}
{{- end }}

{{/*
The pod template of every component. It takes a dict:
  root, component  as in _names.tpl
  values           the component's values, which override .Values.pod
  command, args    the container's command line
  role             the key of the roles Secret that the process authenticates with; coordinators have none
  ports            container ports by name
  health           the name of the port that serves /healthz; a Job has none
  scheme           HTTPS if that port serves TLS
  graceSeconds     the time between SIGTERM and SIGKILL
  behindService    whether clients connect through a load-balanced Service
  servesLogs       whether it serves task logs
  env, volumes, volumeMounts, annotations   additions
*/}}
{{- define "reeve.pod" -}}
{{- $global := .root.Values -}}
{{- $values := include "reeve.merge" (list (dict "image" $global.image) $global.pod .values) | fromJson -}}
{{- range $values.env }}{{ if and (hasKey . "value") (not (kindIs "invalid" .value)) }}{{ $_ := set . "value" (include "reeve.text" .value) }}{{ end }}{{ end -}}
{{- $volumes := concat (list (dict "name" "tmp" "emptyDir" dict)) (.volumes | default list) $values.volumes -}}
{{- $mounts := concat (list (dict "name" "tmp" "mountPath" "/tmp")) (.volumeMounts | default list) $values.volumeMounts -}}
{{- $env := list (dict "name" "POD_NAME" "valueFrom" (dict "fieldRef" (dict "fieldPath" "metadata.name"))) -}}
{{- if .role -}}
  {{- $env = append $env (dict "name" "REEVE_CONNECT" "value" (include "reeve.connect" .root)) -}}
  {{- $env = append $env (dict "name" "REEVE_ROOT" "value" $global.root) -}}
  {{- with $global.roles.secretName -}}
    {{- $env = append $env (dict "name" "REEVE_AUTH" "valueFrom" (dict "secretKeyRef" (dict "name" . "key" $.role))) -}}
  {{- end -}}
  {{- with $global.tls.secretName -}}
    {{- $env = append $env (dict "name" "REEVE_TLS_CA" "value" "/etc/reeve/tls/ca.crt") -}}
    {{- $volumes = append $volumes (dict "name" "tls" "secret" (dict "secretName" . "items" (list (dict "key" "ca.crt" "path" "ca.crt")))) -}}
    {{- $mounts = append $mounts (dict "name" "tls" "mountPath" "/etc/reeve/tls" "readOnly" true) -}}
  {{- end -}}
{{- end -}}
{{- if and .servesLogs $global.tls.logsSecretName -}}
  {{- if not $global.tls.secretName }}{{ fail "tls.logsSecretName requires tls.secretName, whose CA verifies it" }}{{ end -}}
  {{- $env = concat $env (list (dict "name" "REEVE_LISTEN_CERT" "value" "/etc/reeve/logs/tls.crt") (dict "name" "REEVE_LISTEN_KEY" "value" "/etc/reeve/logs/tls.key")) -}}
  {{- $volumes = append $volumes (dict "name" "logs-tls" "secret" (dict "secretName" $global.tls.logsSecretName "defaultMode" 0440)) -}}
  {{- $mounts = append $mounts (dict "name" "logs-tls" "mountPath" "/etc/reeve/logs" "readOnly" true) -}}
{{- end -}}
metadata:
  labels:
    {{- include "reeve.selector" . | nindent 4 }}
  {{- with merge (.annotations | default dict) $values.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  restartPolicy: {{ empty .health | ternary "Never" "Always" }}
  terminationGracePeriodSeconds: {{ .graceSeconds | default 30 }}
  {{- /* A Service named reeve-console would set REEVE_CONSOLE_PORT and similar variables. */}}
  enableServiceLinks: false
  automountServiceAccountToken: {{ not (empty $values.serviceAccountName) }}
  {{- range $key, $value := pick $values "serviceAccountName" "securityContext" "nodeSelector" "tolerations" "affinity" }}
  {{- if $value }}
  {{- toYaml (dict $key $value) | nindent 2 }}
  {{- end }}
  {{- end }}
  {{- with $global.imagePullSecrets }}
  imagePullSecrets:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  topologySpreadConstraints:
    {{- range list "kubernetes.io/hostname" "topology.kubernetes.io/zone" }}
    - topologyKey: {{ . }}
      maxSkew: 1
      whenUnsatisfiable: ScheduleAnyway
      labelSelector:
        matchLabels:
          {{- include "reeve.selector" $ | nindent 10 }}
    {{- end }}
  containers:
    - name: reeve
      image: "{{ $values.image.repository }}:{{ $values.image.tag | default .root.Chart.AppVersion | include "reeve.tag" }}"
      imagePullPolicy: {{ $values.image.pullPolicy }}
      command: {{ .command | default (list "reeve") | include "reeve.texts" }}
      args: {{ .args | include "reeve.texts" }}
      env:
        {{- concat $env (.env | default list) $values.env | toYaml | nindent 8 }}
      {{- with $values.envFrom }}
      envFrom:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .ports }}
      ports:
        {{- range $name, $port := . }}
        - { name: {{ $name }}, containerPort: {{ $port }} }
        {{- end }}
      {{- end }}
      {{- with .health }}
      readinessProbe:
        httpGet: { path: /healthz, port: {{ . }}, scheme: {{ $.scheme | default "HTTP" }} }
        periodSeconds: 5
        timeoutSeconds: 5
      startupProbe:
        tcpSocket: { port: {{ . }} }
        periodSeconds: 2
        failureThreshold: 300
      livenessProbe:
        {{- /* A restart fixes no outage of the coordinators or the database, and would interrupt a slow onStart. */}}
        httpGet: { path: "/healthz?check=live", port: {{ . }}, scheme: {{ $.scheme | default "HTTP" }} }
        periodSeconds: 10
        timeoutSeconds: 5
        failureThreshold: 30
      {{- end }}
      {{- if .behindService }}
      lifecycle:
        {{- /* The Service needs a moment to stop sending requests to this pod. */}}
        preStop:
          sleep: { seconds: 5 }
      {{- end }}
      {{- with $values.resources }}
      resources:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: {{ $values.readOnlyRootFilesystem }}
        capabilities: { drop: [ALL] }
      volumeMounts:
        {{- toYaml $mounts | nindent 8 }}
  volumes:
    {{- toYaml $volumes | nindent 4 }}
{{- end }}

{{/* A Deployment and its disruption budget. It takes the dict of reeve.pod, and `replicas` unless KEDA owns them. */}}
{{- define "reeve.deployment" -}}
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "reeve.metadata" . | nindent 2 }}
spec:
  {{- if hasKey . "replicas" }}
  replicas: {{ .replicas }}
  {{- end }}
  strategy:
    rollingUpdate: { maxUnavailable: 0, maxSurge: 25% }
  selector:
    matchLabels:
      {{- include "reeve.selector" . | nindent 6 }}
  template:
    {{- include "reeve.pod" . | nindent 4 }}
---
{{ include "reeve.disruptionBudget" . }}
{{- end }}

{{/* The claim template of a StatefulSet's volume "data". It takes the component's `storage` values. */}}
{{- define "reeve.dataClaim" -}}
- metadata: { name: data }
  spec:
    accessModes: [ReadWriteOnce]
    {{- with .className }}
    storageClassName: {{ . | quote }}
    {{- end }}
    resources:
      requests: { storage: {{ .size | quote }} }
{{- end }}

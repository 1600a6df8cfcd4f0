{{- define "reeve.zooCfg" -}}
dataDir=/data/reeve
admin.enableServer=false
4lw.commands.whitelist=srvr,mntr
maxClientCnxns=0
metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider
metricsProvider.httpHost=*
metricsProvider.httpPort=7000
{{- if .Values.tls.secretName }}
secureClientPort=2181
ssl.keyStore.location=/etc/reeve/tls/tls-combined.pem
ssl.clientAuth=none
{{- else }}
clientPort=2181
{{- end }}
{{- if .Values.roles.secretName }}
reeve.requireAclAt={{ .Values.root }}
{{- end }}
{{- if .Values.allowAnonymous }}
allowAnonymous=true
{{- else }}
java.security.auth.login.config=/tmp/jaas.conf
{{- end }}
{{- if gt (int .Values.coordinator.replicas) 1 }}
quorumListenOnAllIPs=true
{{- range $index, $host := include "reeve.coordinatorHosts" . | splitList "," }}
server.{{ add1 $index }}={{ $host }}:2888:3888
{{- end }}
{{- if .Values.tls.secretName }}
sslQuorum=true
ssl.quorum.keyStore.location=/etc/reeve/tls/tls-combined.pem
ssl.quorum.trustStore.location=/etc/reeve/tls/ca.crt
{{- else if not .Values.allowAnonymous }}
reeve.ensembleSecretFile=/tmp/ensemble.secret
{{- end }}
{{- end }}
{{- with include "reeve.defaultMemoryLimit" . }}
memoryLimitInMb={{ . }}
{{- end }}
{{- range $key, $value := .Values.coordinator.config }}
{{ $key }}={{ include "reeve.text" $value }}
{{- end }}
{{- end }}

{{/* The users that the coordinators admit before the roles exist. Afterwards, they admit every holder of a role. */}}
{{- define "reeve.printJaas" -}}
const quote = (text) => JSON.stringify(text);
const users = ["SUBMITTER", "WORKER", "MASTER", "OPERATOR"].map((role) => {
  const [, user, ...password] = process.env[role].trim().split(":");
  return quote("user_" + user) + "=" + quote(password.join(":"));
});
"Server { org.apache.zookeeper.server.auth.DigestLoginModule required " + users.join(" ") + "; };"
{{- end }}

{{- if not .Values.zookeeper }}
{{- $pod := dict "root" . "component" "coordinator" "values" .Values.coordinator }}
{{- $name := printf "%s-coordinator" (include "reeve.name" .) }}
{{- $zooCfg := include "reeve.zooCfg" . }}
{{- /* The member id is the pod's ordinal plus one. Kubernetes turns $$ into $. */}}
{{- $steps := list "mkdir -p /data/reeve" "echo $$((${POD_NAME##*-} + 1)) > /data/reeve/myid" }}
{{- $env := list }}
{{- if not .Values.allowAnonymous }}
{{- $keys := list "operator" "master" "worker" "submitter" }}
{{- $steps = append $steps (printf "(umask 077; node -p '%s' > /tmp/jaas.conf)" (include "reeve.printJaas" .)) }}
{{- if and (gt (int .Values.coordinator.replicas) 1) (not .Values.tls.secretName) }}
{{- $keys = append $keys "ensemble" }}
{{- $steps = append $steps "(umask 077; printenv ENSEMBLE > /tmp/ensemble.secret)" }}
{{- end }}
{{- range $keys }}
{{- $env = append $env (dict "name" (upper .) "valueFrom" (dict "secretKeyRef" (dict "name" $.Values.roles.secretName "key" .))) }}
{{- end }}
{{- $steps = append $steps (printf "unset %s" (join " " $keys | upper)) }}
{{- end }}
{{- $_ := set $pod "command" (list "sh" "-ec" (append $steps "exec reeve \"$@\"" | join "\n") "sh") }}
{{- $_ = set $pod "env" $env }}
{{- $_ = set $pod "args" (list "coordinator" "--config" "/etc/reeve/config/zoo.cfg") }}
{{- $_ = set $pod "ports" (dict "client" 2181 "peer" 2888 "election" 3888 "metrics" 7000) }}
{{- $_ = set $pod "health" "metrics" }}
{{- $_ = set $pod "annotations" (dict "checksum/config" (sha256sum $zooCfg)) }}
{{- $volumes := list (dict "name" "config" "configMap" (dict "name" $name)) }}
{{- $mounts := list (dict "name" "data" "mountPath" "/data") (dict "name" "config" "mountPath" "/etc/reeve/config" "readOnly" true) }}
{{- with .Values.tls.secretName }}
{{- $volumes = append $volumes (dict "name" "tls" "secret" (dict "secretName" . "defaultMode" 0440)) }}
{{- $mounts = append $mounts (dict "name" "tls" "mountPath" "/etc/reeve/tls" "readOnly" true) }}
{{- end }}
{{- $_ = set $pod "volumes" $volumes }}
{{- $_ = set $pod "volumeMounts" $mounts }}
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "reeve.metadata" $pod | nindent 2 }}
data:
  zoo.cfg: |
    {{- $zooCfg | nindent 4 }}
---
apiVersion: v1
kind: Service
metadata:
  {{- include "reeve.metadata" $pod | nindent 2 }}
spec:
  clusterIP: None
  # A coordinator is ready only with a quorum, so the members must find each other before they are ready.
  publishNotReadyAddresses: true
  selector:
    {{- include "reeve.selector" $pod | nindent 4 }}
  ports:
    - { name: client, port: 2181 }
    - { name: peer, port: 2888 }
    - { name: election, port: 3888 }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "reeve.metadata" $pod | nindent 2 }}
spec:
  serviceName: {{ $name }}
  replicas: {{ .Values.coordinator.replicas }}
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      {{- include "reeve.selector" $pod | nindent 6 }}
  template:
    {{- include "reeve.pod" $pod | nindent 4 }}
  volumeClaimTemplates:
    {{- include "reeve.dataClaim" .Values.coordinator.storage | nindent 4 }}
---
{{ include "reeve.disruptionBudget" $pod }}
{{- end }}

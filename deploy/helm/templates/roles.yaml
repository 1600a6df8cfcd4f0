{{- if not (or .Values.roles.secretName .Values.allowAnonymous) }}
{{- fail "Set roles.secretName to a Secret with the cluster's credentials; see values.yaml. To give every pod full access instead, set allowAnonymous: true." }}
{{- end }}
{{- with .Values.roles.secretName }}
{{- $pod := dict "root" $ "component" "roles" "values" dict "role" "operator" "command" (list "sh" "-ec") }}
{{- $env := list }}
{{- range $role := list "master" "worker" "submitter" }}
{{- $env = append $env (dict "name" (upper $role) "valueFrom" (dict "secretKeyRef" (dict "name" $.Values.roles.secretName "key" $role))) }}
{{- end }}
{{- $_ := set $pod "env" $env }}
{{- /* Workers submit child tasks and workflow steps, so they are submitters too. */}}
{{- $create := join "\n" (list
  "code=0; reeve znode ls \"$REEVE_ROOT\" >/dev/null || code=$?"
  "if [ $code = 3 ]; then"
  "  node -p 'const e = process.env; JSON.stringify({ operator: [e.REEVE_AUTH], master: [e.MASTER], worker: [e.WORKER], submitter: [e.SUBMITTER, e.WORKER] })' >/tmp/roles.json"
  "  reeve access apply --roles /tmp/roles.json"
  "elif [ $code != 0 ]; then exit $code; fi") }}
{{- if not $.Values.zookeeper }}
{{- /* No hook, because "helm --wait" and Argo CD run hooks only once the pods are ready, and those wait for the roles. */}}
{{- $first := dict "root" $ "component" "create" "values" dict "role" "operator" "command" $pod.command "args" (list $create) "env" $env }}
{{- $template := include "reeve.pod" $first }}
apiVersion: batch/v1
kind: Job
metadata:
  {{- /* The template of a Job is immutable, so a changed one needs a new name. */}}
  {{- include "reeve.metadata" (set $first "component" (printf "create-%s" (sha256sum $template | trunc 8))) | nindent 2 }}
spec:
  backoffLimit: 20
  template:
    {{- $template | nindent 4 }}
---
{{- end }}
{{- $_ = set $pod "args" (list (join "\n" (list
  $create
  "reeve access grant operator \"$REEVE_AUTH\""
  "reeve access grant master \"$MASTER\""
  "reeve -n default access grant worker \"$WORKER\""
  "reeve -n default access grant submitter \"$SUBMITTER\" \"$WORKER\""
  "reeve access apply"))) }}
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "reeve.metadata" $pod | nindent 2 }}
  annotations:
    helm.sh/hook: post-install,post-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 10
  activeDeadlineSeconds: 900
  template:
    {{- include "reeve.pod" $pod | nindent 4 }}
{{- end }}

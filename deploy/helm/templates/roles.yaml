{{- with .Values.roles.secretName }}
{{- $pod := dict "root" $ "component" "roles" "values" dict "role" "operator" "command" (list "sh" "-ec") }}
{{- $env := list }}
{{- range $role := list "master" "worker" "submitter" }}
{{- $env = append $env (dict "name" (upper $role) "valueFrom" (dict "secretKeyRef" (dict "name" $.Values.roles.secretName "key" $role))) }}
{{- end }}
{{- $_ := set $pod "env" $env }}
{{- /* Workers submit child tasks and workflow steps, so they are submitters too. */}}
{{- $_ = set $pod "args" (list (join "\n" (list
  "reeve access grant operator \"$REEVE_AUTH\""
  "reeve access grant master \"$MASTER\""
  "reeve access grant worker \"$WORKER\""
  "reeve access grant submitter \"$SUBMITTER\" \"$WORKER\""
  "reeve access apply --all-namespaces"))) }}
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

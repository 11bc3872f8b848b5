{{/* A quota that counts a resource rejects each pod that does not name it. So hooks name all those that the silos do. */}}
{{- define "coordination.hookResources" -}}
{{- $silos := .Values.resources | default dict }}
{{- $requests := merge (dict "cpu" "100m" "memory" "128Mi") (pick ($silos.requests | default dict) "ephemeral-storage") }}
{{- $limits := merge (dict "memory" "256Mi") (pick ($silos.limits | default dict) "cpu" "ephemeral-storage") }}
{{- $chosen := (.Values.hooks | default dict).resources | default dict }}
{{- mergeOverwrite (dict "requests" $requests "limits" $limits) $chosen | toYaml }}
{{- end }}

{{/* The pod of a hook. The arguments are the root, the container's name, and a map with its command or args. */}}
{{- define "coordination.hookPod" -}}
{{- $container := index . 1 }}
{{- $program := index . 2 }}
{{- with first . }}
{{- $hooks := .Values.hooks | default dict }}
{{- $labels := mergeOverwrite (include "coordination.podLabels" . | fromYaml) ($hooks.podLabels | default dict) }}
{{- $annotations := mergeOverwrite dict (.Values.podAnnotations | default dict) ($hooks.podAnnotations | default dict) -}}
metadata:
  labels:
    {{- include "coordination.hookLabels" . | nindent 4 }}
    {{- with omit $labels "app.kubernetes.io/name" "app.kubernetes.io/instance" }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  {{- with $annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  restartPolicy: Never
  {{- include "coordination.pod" . | nindent 2 }}
  {{- /* Rules that keep silos apart could leave no node for this pod. */}}
  {{- with pick (.Values.affinity | default dict) "nodeAffinity" }}
  affinity:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  containers:
    - name: {{ $container }}
      {{- include "coordination.container" . | nindent 6 }}
      {{- toYaml $program | nindent 6 }}
      env:
        {{- include "coordination.superuser" . | nindent 8 }}
        {{- with .Values.extraEnv }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      resources:
        {{- include "coordination.hookResources" . | nindent 8 }}
      volumeMounts:
        - name: temporary
          mountPath: /tmp
        {{- with .Values.extraVolumeMounts }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  volumes:
    - name: temporary
      emptyDir: {}
    {{- with .Values.extraVolumes }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
{{- end }}
{{- end }}

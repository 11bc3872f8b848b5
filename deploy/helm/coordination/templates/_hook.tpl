{{/* A quota that counts a resource rejects each pod that does not name it. So hooks name all those that the silos do. */}}
{{- define "coordination.hookResources" -}}
{{- $silos := .Values.resources | default dict }}
{{- $requests := merge (dict "cpu" "100m" "memory" "128Mi") (pick ($silos.requests | default dict) "ephemeral-storage") }}
{{- $limits := merge (dict "memory" "256Mi") (pick ($silos.limits | default dict) "cpu" "ephemeral-storage") }}
{{- $chosen := (.Values.hooks | default dict).resources | default dict }}
{{- mergeOverwrite (dict "requests" $requests "limits" $limits) $chosen | toYaml }}
{{- end }}

{{/* The Job of a hook. The arguments are the root, the hook, the container's name, and a map with its command or args. */}}
{{- define "coordination.hook" -}}
{{- $hook := index . 1 }}
{{- $container := index . 2 }}
{{- $program := index . 3 }}
{{- with first . }}
{{- $hooks := .Values.hooks | default dict }}
{{- $labels := mergeOverwrite (include "coordination.podLabels" . | fromYaml) ($hooks.podLabels | default dict) }}
{{- $annotations := mergeOverwrite dict (.Values.podAnnotations | default dict) ($hooks.podAnnotations | default dict) -}}
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "coordination.metadata" (list . (print "-" $hook)) | nindent 2 }}
  annotations:
    helm.sh/hook: {{ $hook }}
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 0
  # A pod that starts late must not change the servers after Helm has given up.
  activeDeadlineSeconds: {{ add .Values.ensemble.waitSeconds 50 }}
  template:
    metadata:
      labels:
        {{- include "coordination.hookLabels" . | nindent 8 }}
        {{- with omit $labels "app.kubernetes.io/name" "app.kubernetes.io/instance" }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- with $annotations }}
      annotations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      restartPolicy: Never
      {{- include "coordination.pod" . | nindent 6 }}
      {{- /* Rules that keep silos apart could leave no node for this pod. */}}
      {{- with pick (.Values.affinity | default dict) "nodeAffinity" }}
      affinity:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      containers:
        - name: {{ $container }}
          {{- include "coordination.container" . | nindent 10 }}
          {{- toYaml $program | nindent 10 }}
          env:
            {{- include "coordination.superuser" . | nindent 12 }}
            {{- with .Values.extraEnv }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          resources:
            {{- include "coordination.hookResources" . | nindent 12 }}
          volumeMounts:
            - name: temporary
              mountPath: /tmp
            {{- with .Values.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        - name: temporary
          emptyDir: {}
        {{- with .Values.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
{{- end }}
{{- end }}

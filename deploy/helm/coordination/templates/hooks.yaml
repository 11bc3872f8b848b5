{{- /*
The servers change before the StatefulSet does. A pod that is deleted while it still votes would count as a failure. And a new pod
is not ready before it is a member, so `helm upgrade --wait` would never reach a hook after the upgrade.
A rollback may be the repair of a server, so it does not need healthy ones.
*/}}
{{- if eq .Values.mode "ensemble" }}
{{- $needsHealth := dict "post-install" true "pre-rollback" false }}
{{- if include "coordination.isAdded" . }}
  {{- $_ := set $needsHealth "post-upgrade" true }}
{{- else if .Release.IsUpgrade }}
  {{- $_ := set $needsHealth "pre-upgrade" .Values.ensemble.upgradeNeedsHealth }}
{{- end }}
{{- $hooks := .Values.hooks | default dict }}
{{- $labels := mergeOverwrite (include "coordination.podLabels" . | fromYaml) ($hooks.podLabels | default dict) }}
{{- $annotations := mergeOverwrite dict (.Values.podAnnotations | default dict) ($hooks.podAnnotations | default dict) }}
{{- range $hook, $isHealthNeeded := $needsHealth }}
{{- with $ }}
---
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
        - name: resize
          {{- include "coordination.container" . | nindent 10 }}
          args:
            - ensemble
            - resize
            - {{ include "coordination.servers" . | quote }}
            - --servers={{ include "coordination.clientAddresses" . }}
            - --wait={{ int .Values.ensemble.waitSeconds }}
            {{- if $isHealthNeeded }}
            - --healthy
            {{- end }}
          env:
            {{- include "coordination.superuser" . | nindent 12 }}
            {{- with .Values.extraEnv }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          resources:
            requests:
              cpu: 100m
              memory: 128Mi
            limits:
              memory: 256Mi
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
{{- end }}

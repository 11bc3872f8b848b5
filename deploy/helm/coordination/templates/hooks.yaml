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
{{- range $hook, $isHealthNeeded := $needsHealth }}
{{- $servers := print "--servers=" (include "coordination.clientAddresses" $) }}
{{- $wait := printf "--wait=%d" (int $.Values.ensemble.waitSeconds) }}
{{- $args := list "ensemble" "resize" (include "coordination.servers" $) $servers $wait }}
{{- if $isHealthNeeded }}{{ $args = append $args "--healthy" }}{{ end }}
---
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "coordination.metadata" (list $ (print "-" $hook)) | nindent 2 }}
  annotations:
    helm.sh/hook: {{ $hook }}
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 0
  # A pod that starts late must not change the servers after Helm has given up.
  activeDeadlineSeconds: {{ add $.Values.ensemble.waitSeconds 50 }}
  template:
    {{- include "coordination.hookPod" (list $ "resize" (dict "args" $args)) | nindent 4 }}
{{- end }}
{{- end }}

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
{{ include "coordination.hook" (list $ $hook "resize" (dict "args" $args)) }}
{{- end }}
{{- end }}

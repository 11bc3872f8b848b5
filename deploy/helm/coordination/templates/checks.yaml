{{- /* What values.schema.json cannot check, or cannot explain. */}}
{{- if not (regexMatch "^[a-z]([-a-z0-9]{0,43}[a-z0-9])?$" (include "coordination.name" .)) }}
  {{- fail "the release or fullnameOverride names a Service: use up to 45 lower-case letters, digits and hyphens, a letter first" }}
{{- end }}
{{- if and (eq .Values.mode "standalone") (ne (include "coordination.replicas" . | int) 1) }}
  {{- fail "mode standalone needs replicas=1: each further silo would be a separate service" }}
{{- end }}
{{- with .Values.tls }}
  {{- if and (or .clients .silos .http) (not .existingSecret) }}
    {{- fail "tls.clients, tls.silos and tls.http need tls.existingSecret" }}
  {{- end }}
  {{- if not (or .clients .plainClients) }}
    {{- fail "tls.plainClients=false needs tls.clients=true, or no client could connect" }}
  {{- end }}
  {{- if not (or .plainClients $.Values.networkPolicy.enabled) }}
    {{- fail "tls.plainClients=false needs networkPolicy.enabled=true, because a silo always listens on the port 2181" }}
  {{- end }}
{{- end }}
{{- if and (.Values.gateway).enabled (not .Values.tls.silos) }}
  {{- if not .Values.tls.plainClients }}
    {{- fail "with tls.plainClients=false, gateway.enabled needs tls.silos=true, or the gateway would admit clients without TLS" }}
  {{- end }}
  {{- if not (and .Values.networkPolicy.enabled (or .Values.networkPolicy.gatewayFrom .Values.networkPolicy.clientsFrom)) }}
    {{- fail "gateway.enabled needs tls.silos=true, or peers in networkPolicy.gatewayFrom with networkPolicy.enabled=true" }}
  {{- end }}
{{- end }}
{{- with .Values.monitoring }}
  {{- if and .alerts (not .serviceMonitor) }}
    {{- fail "monitoring.alerts needs monitoring.serviceMonitor, whose job the rules select" }}
  {{- end }}
  {{- if and .serviceMonitor $.Values.tls.http (not .tlsConfig) }}
    {{- fail "with tls.http, monitoring.serviceMonitor needs monitoring.tlsConfig" }}
  {{- end }}
{{- end }}
{{- $owned := list "ensemble" "server-id" "ensemble-secret-file" "database" "data-dir" "silo-address" }}
{{- $owned = concat $owned (list "client-port" "secure-client-port" "http-port" "http-tls" "no-founding" "auto-replace") }}
{{- if (.Values.gateway).enabled }}{{ $owned = concat $owned (list "gateway-address" "gateway-port" "silo-tls") }}{{ end }}
{{- range $name := $owned }}
  {{- if hasKey $.Values.options $name }}
    {{- fail (printf "options.%s is not allowed, because the chart sets it from its other values" $name) }}
  {{- end }}
{{- end }}
{{- if not (include "coordination.hashProgram" .) }}
  {{- fail "options.digest-algorithm must be SHA1, SHA-256, SHA-512 or MD5, with which a pod can hash the password" }}
{{- end }}
{{- if not (or .Values.existingSecret (include "coordination.hasCluster" .)) }}
  {{- fail "without a cluster, each run would create other passwords: set existingSecret, or preview with --dry-run=server" }}
{{- end }}

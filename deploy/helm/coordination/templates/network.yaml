{{- if .Values.networkPolicy.enabled }}
# Other pods reach only the ports for clients. Probes come from the node and are always allowed.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "coordination.metadata" (list . "") | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      {{- include "coordination.labels" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels:
              {{- include "coordination.labels" . | nindent 14 }}
    - ports:
        {{- if .Values.tls.plainClients }}
        - port: client
        {{- end }}
        {{- if .Values.tls.clients }}
        - port: secure-client
        {{- end }}
      {{- with .Values.networkPolicy.clientsFrom }}
      from:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    {{- if or .Values.networkPolicy.clientsFrom (not .Values.tls.plainClients) }}
    - ports:
        - port: client
      from:
        - podSelector:
            matchLabels:
              {{- include "coordination.hookLabels" . | nindent 14 }}
    {{- end }}
    {{- if (.Values.gateway).enabled }}
    - ports:
        - port: orleans
      {{- with .Values.networkPolicy.gatewayFrom | default .Values.networkPolicy.clientsFrom }}
      from:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    {{- end }}
    {{- if and .Values.monitoring.serviceMonitor .Values.networkPolicy.metricsFrom }}
    - ports:
        - port: http
      from:
        {{- toYaml .Values.networkPolicy.metricsFrom | nindent 8 }}
    {{- end }}
    {{- with .Values.networkPolicy.extraIngress }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
{{- end }}

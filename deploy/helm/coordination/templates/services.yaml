apiVersion: v1
kind: Service
metadata:
  {{- include "coordination.metadata" (list . "") | nindent 2 }}
  {{- with .Values.service.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ .Values.service.type }}
  selector:
    {{- include "coordination.labels" . | nindent 4 }}
  ports:
    {{- if .Values.tls.plainClients }}
    - name: client
      port: {{ .Values.service.port | default 2181 }}
      targetPort: client
    {{- end }}
    {{- if .Values.tls.clients }}
    - name: secure-client
      port: 2281
    {{- end }}
---
# Gives each pod a name. That includes pods that are not ready: servers must reach each other to become ready.
apiVersion: v1
kind: Service
metadata:
  {{- include "coordination.metadata" (list . "-silos") | nindent 2 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- include "coordination.labels" . | nindent 4 }}
  ports:
    - name: client
      port: 2181
    {{- if .Values.tls.clients }}
    - name: secure-client
      port: 2281
    {{- end }}
    - name: http
      port: 8080
    {{- if ne .Values.mode "standalone" }}
    # A service mesh applies its mutual TLS only to the ports that a Service declares.
    - name: silo
      port: 11111
    {{- end }}
    {{- if eq .Values.mode "ensemble" }}
    - name: ensemble
      port: 2888
    {{- end }}

{{- if (.Values.gateway).enabled }}
# Separate from the clients' Service, which can be a load balancer.
apiVersion: v1
kind: Service
metadata:
  {{- include "coordination.metadata" (list . "-gateway") | nindent 2 }}
spec:
  type: ClusterIP
  selector:
    {{- include "coordination.labels" . | nindent 4 }}
  ports:
    - name: orleans
      port: 30000
      targetPort: orleans
{{- end }}

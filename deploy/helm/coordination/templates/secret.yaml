{{- if not .Values.existingSecret }}
{{- /* An upgrade keeps the values: a pod with a new secret could not reach the others. */}}
{{- $kept := lookup "v1" "Secret" .Release.Namespace (include "coordination.name" .) | dig "data" dict }}
apiVersion: v1
kind: Secret
metadata:
  {{- include "coordination.metadata" (list . "") | nindent 2 }}
  annotations:
    # The volumes outlive the release, and an upgrade may name this Secret in existingSecret.
    helm.sh/resource-policy: keep
data:
  superuser: {{ get $kept "superuser" | default (print "super:" (randAlphaNum 32) | b64enc) | quote }}
  {{- if eq .Values.mode "ensemble" }}
  ensemble-secret: {{ get $kept "ensemble-secret" | default (randAlphaNum 48 | b64enc) | quote }}
  {{- end }}
{{- end }}

{{- if and .Values.backup.enabled (not .Values.backup.existingClaim) }}
{{- /* The claim of an earlier installation may exist, and its access modes cannot change. */}}
{{- $needed := eq .Values.mode "standalone" | ternary "ReadWriteOnce" "ReadWriteMany" }}
{{- $name := include "coordination.name" . }}
{{- $kept := lookup "v1" "PersistentVolumeClaim" .Release.Namespace (print $name "-backups") }}
{{- $modes := dig "spec" "accessModes" (list $needed) $kept }}
{{- if not (or (has $needed $modes) (has "ReadWriteMany" $modes)) }}
  {{- fail (printf "the claim %s-backups is not %s. Name another one in backup.existingClaim" $name $needed) }}
{{- end }}
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  {{- include "coordination.metadata" (list . "-backups") | nindent 2 }}
  annotations:
    helm.sh/resource-policy: keep
spec:
  accessModes: {{ toJson $modes }}
  {{- with .Values.backup.className | default (include "coordination.storageClass" .) }}
  storageClassName: {{ eq . "-" | ternary "" . | quote }}
  {{- end }}
  resources:
    requests:
      storage: {{ .Values.backup.size }}
{{- end }}

{{- /*
Servers with empty volumes must not found a second, empty ensemble. So the ConfigMap of the servers forbids founding, and this one
overrides that only during `helm install`, or an upgrade that finds neither the StatefulSet nor a data claim.
Kubernetes reads both whenever it starts a container, so no pod has to change.
Helm removes the object through the second hook, after the Job has found the ensemble. An upgrade does so if the install timed out.
Tools that only render the chart cannot tell the first start from a later one, so their operator creates and deletes the object.
*/}}
{{- if and (eq .Values.mode "ensemble") (include "coordination.hasCluster" .) }}
{{- $allow := "pre-install" }}
{{- $withdraw := "pre-upgrade" }}
{{- if include "coordination.isAdded" . }}
  {{- $existing := lookup "v1" "ConfigMap" .Release.Namespace (print (include "coordination.name" .) "-founding") }}
  {{- if not (include "coordination.claims" . | fromJson) }}
    {{- $allow = "pre-upgrade" }}
    {{- $withdraw = "post-upgrade" }}
  {{- else if and $existing (not (dig "metadata" "annotations" "helm.sh/hook" "" $existing)) }}
    {{- /* The operator has created it, for a restored or recovered volume. */}}
    {{- $withdraw = "post-upgrade" }}
  {{- end }}
{{- end }}
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "coordination.metadata" (list . "-founding") | nindent 2 }}
  annotations:
    helm.sh/hook: {{ $allow }}
    helm.sh/hook-delete-policy: before-hook-creation
data:
  COORDINATION_NO_FOUNDING: "false"
---
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "coordination.metadata" (list . "-founding") | nindent 2 }}
  annotations:
    helm.sh/hook: post-install,{{ $withdraw }},post-delete
    helm.sh/hook-weight: "1"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
{{- end }}

{{/* The data claims that have the names of ours, as a JSON object of their labels. */}}
{{- define "coordination.claims" -}}
{{- $claims := dict }}
{{- $pattern := printf "^data-%s-[0-9]+$" (include "coordination.name" .) }}
{{- range (lookup "v1" "PersistentVolumeClaim" .Release.Namespace "").items }}
  {{- if regexMatch $pattern .metadata.name }}{{ $_ := set $claims .metadata.name (.metadata.labels | default dict) }}{{ end }}
{{- end }}
{{- toJson $claims }}
{{- end }}

{{/* Not empty if an upgrade creates the StatefulSet, as when a release gains this chart as a dependency. */}}
{{- define "coordination.isAdded" -}}
{{- if and .Release.IsUpgrade (include "coordination.hasCluster" .) }}
  {{- if not (lookup "apps/v1" "StatefulSet" .Release.Namespace (include "coordination.name" .)) }}true{{ end }}
{{- end }}
{{- end }}

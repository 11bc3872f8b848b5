{{- /* `helm test` reads from each silo and through the clients' Service, and checks an ensemble's health. It changes nothing. */}}
{{- $addresses := include "coordination.clientAddresses" . }}
{{- $servers := splitList "," $addresses }}
{{- if .Values.tls.plainClients }}
  {{- $servers = printf "%s:%d" (include "coordination.name" .) (.Values.service.port | default 2181 | int) | append $servers }}
{{- end }}
{{- $commands := list }}
{{- if eq .Values.mode "ensemble" }}
  {{- $commands = printf "coordination ensemble status --servers=%s" $addresses | append $commands }}
{{- end }}
{{- range $servers }}
  {{- $commands = printf "coordination stat /zookeeper --servers=%s" . | append $commands }}
{{- end }}
{{- /* DNS can cache for 30 seconds that a new pod has no name, or its earlier address. */}}
{{- $script := prepend $commands "export COORDINATION_TIMEOUT=45" | join "\n" }}
{{- $pod := include "coordination.hookPod" (list . "test" (dict "command" (list "sh" "-exc" $script))) | fromYaml }}
{{- /* `helm test --logs` reads only a Pod with the hook's name. Helm 3 would delete it before that with hook-succeeded. */}}
{{- $hook := dict "helm.sh/hook" "test" "helm.sh/hook-delete-policy" "before-hook-creation" }}
{{- $_ := mergeOverwrite $pod.metadata (dict "name" (print (include "coordination.name" .) "-test") "annotations" $hook) }}
{{- $_ := set $pod.spec "activeDeadlineSeconds" (add .Values.ensemble.waitSeconds 50) }}
apiVersion: v1
kind: Pod
{{ toYaml $pod }}

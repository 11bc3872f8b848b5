{{- /* Rejects objects that have our names, but not our data. Helm renders before it changes anything. */}}
{{- $name := include "coordination.name" . }}
{{- $steps := print "To import ZooKeeper's data: stop its clients, run `coordination backup`, delete its StatefulSet and claims, "
  "repeat this command, and run `coordination restore`. First read \"Replace ZooKeeper\" in docs/operate/kubernetes.md" }}
{{- $running := lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- if $running }}
  {{- $isOurs := dig "metadata" "annotations" "coordination/mode" "" $running }}
  {{- /* Two of the plain manifests lack the annotation. */}}
  {{- range dig "spec" "template" "spec" "containers" list $running }}{{ $isOurs = or $isOurs (eq .name "silo") }}{{ end }}
  {{- if not $isOurs }}
    {{- fail (printf "the StatefulSet %s does not run silos. %s" $name $steps) }}
  {{- end }}
  {{- $mode := dig "metadata" "annotations" "coordination/mode" .Values.mode $running }}
  {{- if ne $mode .Values.mode }}
    {{- fail (printf "this release has the mode %s, and %s would not have its data. Restore a backup instead" $mode .Values.mode) }}
  {{- end }}
{{- else if ne .Values.mode "postgresql" }}
  {{- $application := include "coordination.application" . }}
  {{- range $claim, $labels := include "coordination.claims" . | fromJson }}
    {{- /* A claim gets the labels of its StatefulSet's selector. Those of ZooKeeper's charts can include ours. */}}
    {{- if pick $labels "app" "component" "app.kubernetes.io/component" | values | join " " | contains "zookeeper" }}
      {{- fail (printf "the claim %s has the labels of ZooKeeper. %s" $claim $steps) }}
    {{- end }}
    {{- if and $.Release.IsUpgrade (ne (get $labels "app.kubernetes.io/name") $application) }}
      {{- $label := printf "kubectl label pvc %s app.kubernetes.io/name=%s" $claim $application }}
      {{- fail (printf "silos did not create the claim %s. If it has a silo's data, run `%s`. %s" $claim $label $steps) }}
    {{- end }}
  {{- end }}
{{- end }}
{{- /* Only a parent chart can have a second service. Otherwise the upgrade would replace the ensemble by an empty one. */}}
{{- if and (eq .Values.mode "ensemble") (not (contains "/charts/" .Template.BasePath)) (include "coordination.isAdded" .) }}
  {{- range (lookup "apps/v1" "StatefulSet" .Release.Namespace "").items }}
    {{- $annotations := .metadata.annotations | default dict }}
    {{- if and (hasKey $annotations "coordination/mode") (eq (get $annotations "meta.helm.sh/release-name") $.Release.Name) }}
      {{- fail (printf "the silos of this release are named %s, and %s would not have their data" .metadata.name $name) }}
    {{- end }}
  {{- end }}
{{- end }}

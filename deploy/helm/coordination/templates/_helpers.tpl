{{/* All objects are named after this. Volumes are found by their names, so the default must never change. */}}
{{- define "coordination.name" -}}
{{ .Values.fullnameOverride | default (list .Release.Name .Values.nameOverride | compact | join "-") }}
{{- end }}

{{/* It distinguishes the pods of two dependencies of one release. */}}
{{- define "coordination.application" -}}
{{ .Values.nameOverride | default .Values.fullnameOverride | default "coordination" }}
{{- end }}

{{- define "coordination.replicas" -}}
{{ .Values.replicaCount | default .Values.replicas | int }}
{{- end }}

{{- define "coordination.storageClass" -}}
{{- $global := .Values.global | default dict -}}
{{ $global.defaultStorageClass | default $global.storageClass | default "" }}
{{- end }}

{{/* The labels by which objects select the silos. */}}
{{- define "coordination.labels" -}}
app.kubernetes.io/name: {{ include "coordination.application" . }}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{/* Services and the disruption budget must not select the pod of a hook. */}}
{{- define "coordination.hookLabels" -}}
app.kubernetes.io/name: {{ include "coordination.application" . }}-hook
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{/* The labels of all pods that no selector depends on. */}}
{{- define "coordination.podLabels" -}}
{{- $labels := merge dict (.Values.podLabels | default dict) (.Values.commonLabels | default dict) }}
{{- with omit $labels "app.kubernetes.io/name" "app.kubernetes.io/instance" }}{{ toYaml . }}{{ end }}
{{- end }}

{{/* The metadata of an object. The arguments are the root, and the suffix of the name. */}}
{{- define "coordination.metadata" -}}
name: {{ print (include "coordination.name" (first .)) (last .) | quote }}
labels:
  {{- include "coordination.labels" (first .) | nindent 2 }}
  {{- with omit ((first .).Values.commonLabels | default dict) "app.kubernetes.io/name" "app.kubernetes.io/instance" }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
{{- end }}

{{- define "coordination.secret" -}}
{{ .Values.existingSecret | default (include "coordination.name" .) | quote }}
{{- end }}

{{/*
Empty if Helm renders without a cluster, as for `helm template` and Argo CD. With one, a lookup returns a list even before
--create-namespace has created the namespace. Helm needs the right to list Secrets anyway, for its releases.
*/}}
{{- define "coordination.hasCluster" -}}
{{ if lookup "v1" "Secret" .Release.Namespace "" }}true{{ end }}
{{- end }}

{{/* The value of --ensemble. The id of a server is the number of its pod. */}}
{{- define "coordination.servers" -}}
{{- $name := include "coordination.name" . }}
{{- range $id := until (include "coordination.replicas" . | int) }}
  {{- if $id }},{{ end }}{{ $id }}={{ $name }}-{{ $id }}.{{ $name }}-silos:2888
{{- end }}
{{- end }}

{{/* The connection string of all pods. */}}
{{- define "coordination.clientAddresses" -}}
{{- $name := include "coordination.name" . }}
{{- range $id := until (include "coordination.replicas" . | int) }}
  {{- if $id }},{{ end }}{{ $name }}-{{ $id }}.{{ $name }}-silos:2181
{{- end }}
{{- end }}

{{/* The alert rules and the dashboard select jobs whose name begins with "coordination". */}}
{{- define "coordination.job" -}}
coordination/{{ .Release.Namespace }}/{{ include "coordination.name" . }}
{{- end }}

{{/* What the pods of silos and hooks have in common. */}}
{{- define "coordination.pod" -}}
automountServiceAccountToken: false
# Variables such as COORDINATION_PORT would resemble options.
enableServiceLinks: false
securityContext:
  {{- /* OpenShift assigns the ids, and rejects pods that name others. */}}
  {{- $context := .Values.podSecurityContext }}
  {{- if .Values.openShift }}{{ $context = omit $context "runAsUser" "runAsGroup" "fsGroup" }}{{ end }}
  {{- toYaml $context | nindent 2 }}
{{- range $name, $value := pick .Values "nodeSelector" "tolerations" "priorityClassName" "serviceAccountName" }}
{{- if $value }}
{{ dict $name $value | toYaml }}
{{- end }}
{{- end }}
{{- $global := .Values.global | default dict }}
{{- with concat .Values.image.pullSecrets (.Values.imagePullSecrets | default list) ($global.imagePullSecrets | default list) }}
imagePullSecrets:
  {{- range . }}
  - name: {{ if kindIs "map" . }}{{ quote .name }}{{ else }}{{ quote . }}{{ end }}
  {{- end }}
{{- end }}
{{- end }}

{{- define "coordination.container" -}}
{{- $registry := (.Values.global | default dict).imageRegistry | default .Values.image.registry | default "" | trimSuffix "/" }}
{{- $repository := list $registry .Values.image.repository | compact | join "/" -}}
image: {{ $repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}{{ with .Values.image.digest }}@{{ . }}{{ end }}
imagePullPolicy: {{ .Values.image.pullPolicy | default (eq $repository "coordination" | ternary "Never" "IfNotPresent") }}
terminationMessagePolicy: FallbackToLogsOnError
securityContext:
  {{- $context := dict "allowPrivilegeEscalation" false "readOnlyRootFilesystem" true "capabilities" (dict "drop" (list "ALL")) }}
  {{- range $name, $value := .Values.containerSecurityContext }}{{ $_ := set $context $name $value }}{{ end }}
  {{- toYaml $context | nindent 2 }}
{{- end }}

{{/* With this variable, the command-line tool is the superuser. */}}
{{- define "coordination.superuser" -}}
- name: COORDINATION_DIGEST
  valueFrom:
    secretKeyRef:
      name: {{ include "coordination.secret" . }}
      key: superuser
{{- end }}

{{/* The program of the image for the silo's --digest-algorithm; empty if there is none. */}}
{{- define "coordination.hashProgram" -}}
{{- $algorithm := get .Values.options "digest-algorithm" | default "SHA1" | toString | upper | replace "-" "" -}}
{{ get (dict "SHA" "sha1sum" "SHA1" "sha1sum" "SHA256" "sha256sum" "SHA512" "sha512sum" "MD5" "md5sum") $algorithm }}
{{- end }}

{{/* The options of the silo, as a JSON object of texts. */}}
{{- define "coordination.options" -}}
{{- $options := dict }}
{{- $any := .Values.ipv6 | default false | ternary "::" "0.0.0.0" }}
{{- if .Values.ipv6 }}{{ $_ := set $options "client-address" $any }}{{ end }}
{{- if (.Values.gateway).enabled }}{{ $_ := merge $options (dict "gateway-address" $any "gateway-port" "30000") }}{{ end }}
{{- with .Values.tls }}
  {{- if or .clients .silos .http }}
    {{- $_ := merge $options (dict "tls-certificate" "/tls/tls.crt" "tls-key" "/tls/tls.key") }}
  {{- end }}
  {{- if .clients }}
    {{- $_ := merge $options (dict "secure-client-port" "2281" "secure-client-address" $any "tls-client-auth" .clientAuth) }}
    {{- if ne .clientAuth "none" }}{{ $_ := set $options "tls-trust" "/tls/ca.crt" }}{{ end }}
  {{- end }}
  {{- if .silos }}{{ $_ := merge $options (dict "silo-tls" "true" "silo-tls-trust" "/tls/ca.crt") }}{{ end }}
  {{- if .http }}{{ $_ := set $options "http-tls" "true" }}{{ end }}
{{- end }}
{{- with .Values.backup }}
  {{- if .enabled }}
    {{- $interval := mul .intervalMinutes 60000 | toString }}
    {{- $_ := merge $options (dict "backup-dir" "/backups" "backup-interval" $interval "backup-keep" (toJson .keep)) }}
    {{- if kindIs "bool" .changes }}{{ $_ := set $options "backup-changes" (toString .changes) }}{{ end }}
  {{- end }}
{{- end }}
{{- range $name, $value := .Values.options }}
  {{- /* toString would write a large number with an exponent. */}}
  {{- $text := kindIs "string" $value | ternary $value (kindIs "slice" $value | ternary (join "," $value) (toJson $value)) }}
  {{- $_ := set $options $name $text }}
{{- end }}
{{- toJson $options }}
{{- end }}

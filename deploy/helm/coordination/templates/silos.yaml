{{- $isEnsemble := eq .Values.mode "ensemble" }}
{{- $hasDatabase := eq .Values.mode "postgresql" }}
{{- $isCluster := ne .Values.mode "standalone" }}
{{- $hasTls := or .Values.tls.clients .Values.tls.silos .Values.tls.http }}
{{- $scheme := .Values.tls.http | ternary "HTTPS" "HTTP" }}
{{- $pause := $isCluster | ternary (int .Values.minReadySeconds) 0 }}
{{- $affinity := .Values.affinity | default dict }}
{{- $hashProgram := include "coordination.hashProgram" . }}
{{- $options := include "coordination.options" . | fromJson -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "coordination.metadata" (list . "") | nindent 2 }}
  annotations:
    coordination/mode: {{ .Values.mode }}
spec:
  serviceName: {{ include "coordination.name" . }}-silos
  replicas: {{ include "coordination.replicas" . }}
  # No server of an ensemble is ready before others run. Updates still restart one pod at a time.
  podManagementPolicy: Parallel
  minReadySeconds: {{ int .Values.minReadySeconds }}
  selector:
    matchLabels:
      {{- include "coordination.labels" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "coordination.labels" . | nindent 8 }}
        {{- with include "coordination.podLabels" . }}
        {{- . | nindent 8 }}
        {{- end }}
      {{- with .Values.podAnnotations }}
      annotations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      {{- include "coordination.pod" . | nindent 6 }}
      terminationGracePeriodSeconds: {{ $isEnsemble | ternary .Values.ensemble.stopDelaySeconds 0 | add $pause 30 }}
      {{- if .Values.topologySpreadConstraints }}
      topologySpreadConstraints:
        {{- toYaml .Values.topologySpreadConstraints | nindent 8 }}
      {{- else if $isCluster }}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: {{ eq .Values.spread.zones "required" | ternary "DoNotSchedule" "ScheduleAnyway" }}
          labelSelector:
            matchLabels:
              {{- include "coordination.labels" . | nindent 14 }}
      {{- end }}
      {{- if or $isCluster $affinity }}
      affinity:
        {{- with $affinity }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
        {{- if and $isCluster (not (hasKey $affinity "podAntiAffinity")) }}
        podAntiAffinity:
          {{- if eq .Values.spread.nodes "required" }}
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  {{- include "coordination.labels" . | nindent 18 }}
          {{- else }}
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    {{- include "coordination.labels" . | nindent 20 }}
          {{- end }}
        {{- end }}
      {{- end }}
      containers:
        - name: silo
          {{- include "coordination.container" . | nindent 10 }}
          # The Secret has the password of the superuser, and the silo needs its hash.
          command:
            - sh
            - -ec
            - |
              hash=$(printf %s "$COORDINATION_DIGEST" | {{ $hashProgram }} | cut -d ' ' -f 1 | xxd -r -p | base64 | tr -d '\n')
              export COORDINATION_SUPER_DIGEST="${COORDINATION_DIGEST%%:*}:$hash"
              {{- range $id, $priority := $isEnsemble | ternary .Values.ensemble.leaderPriorities list }}
              [ "$COORDINATION_SERVER_ID" != {{ $id }} ] || export COORDINATION_LEADER_PRIORITY={{ int $priority }}
              {{- end }}
              exec sh /entrypoint.sh "$@"
            - silo
          args:
            # For the probes.
            - {{ .Values.ipv6 | default false | ternary `"--http-address=::"` "--http-address=0.0.0.0" }}
            {{- range $name, $value := $options }}
            {{- /* Kubernetes would replace $(NAME) and $$. */}}
            - {{ printf "--%s=%s" $name $value | replace "$" "$$" | toJson }}
            {{- end }}
            {{- with .Values.extraArgs }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          {{- if $isEnsemble }}
          envFrom:
            - configMapRef:
                name: {{ include "coordination.name" . }}-servers
            # It allows founding, and must exist only during the first start.
            - configMapRef:
                name: {{ include "coordination.name" . }}-founding
                optional: true
          {{- end }}
          env:
            {{- include "coordination.superuser" . | nindent 12 }}
            # The tool sends that login only to the silos of this release.
            {{- $name := include "coordination.name" . }}
            - name: COORDINATION_DIGEST_HOSTS
              value: {{ printf "localhost,127.0.0.1,::1,%s,%s-silos,%s-*.%s-silos" $name $name $name $name | quote }}
            {{- if $isCluster }}
            - name: COORDINATION_SILO_ADDRESS
              valueFrom:
                fieldRef:
                  fieldPath: status.podIP
            {{- end }}
            {{- if $isEnsemble }}
            - name: COORDINATION_SERVER_ID
              valueFrom:
                fieldRef:
                  fieldPath: metadata.labels['apps.kubernetes.io/pod-index']
            - name: COORDINATION_ENSEMBLE_SECRET_FILE
              value: /secret/ensemble-secret
            - name: COORDINATION_AUTO_REPLACE
              value: {{ quote .Values.ensemble.autoReplace }}
            {{- end }}
            {{- if $hasDatabase }}
            - name: COORDINATION_DATABASE
              valueFrom:
                secretKeyRef:
                  name: {{ quote .Values.postgresql.existingSecret }}
                  key: connection-string
            - name: PGPASSWORD
              valueFrom:
                secretKeyRef:
                  name: {{ quote .Values.postgresql.existingSecret }}
                  key: password
                  optional: true
            {{- end }}
            {{- with .Values.extraEnv }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          ports:
            - name: client
              containerPort: 2181
            {{- if .Values.tls.clients }}
            - name: secure-client
              containerPort: 2281
            {{- end }}
            - name: http
              containerPort: 8080
            {{- if $isEnsemble }}
            - name: ensemble
              containerPort: 2888
            {{- end }}
            {{- if $isCluster }}
            - name: silo
              containerPort: 11111
            {{- end }}
            {{- if or $isCluster (.Values.gateway).enabled }}
            - name: orleans
              containerPort: 30000
            {{- end }}
          # A silo opens its ports when it has loaded the data, or while it waits for its ensemble.
          startupProbe:
            httpGet: {path: /healthz/live, port: http, scheme: {{ $scheme }}}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: {{ div .Values.startSeconds 2 }}
          {{- if $isEnsemble }}
          # A server that has waited for its ensemble closes its ports again while it loads the data.
          {{- end }}
          livenessProbe:
            httpGet: {path: /healthz/live, port: http, scheme: {{ $scheme }}}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: {{ $isEnsemble | ternary (div .Values.startSeconds 10) 6 }}
          # A server of an ensemble is ready when it has a leader and the whole log. Only then may the next one stop.
          readinessProbe:
            httpGet: {path: /healthz/ready, port: http, scheme: {{ $scheme }}}
            periodSeconds: 2
            timeoutSeconds: 2
          {{- if $isCluster }}
          # A silo that does not serve stops at once, since that may be its repair. A draining one is not ready, but serves.
          # Any other first pauses, because with Parallel, older versions of Kubernetes update without minReadySeconds.
          {{- if $isEnsemble }}
          # A rolling update waits only for the pods that it has already restarted. If another one is down, the majority may
          # depend on this server.
          {{- end }}
          lifecycle:
            preStop:
              exec:
                command:
                  - timeout
                  - {{ $isEnsemble | ternary .Values.ensemble.stopDelaySeconds 5 | add $pause | quote }}
                  - sh
                  - -c
                  - |
                    sh /healthcheck.sh --or-draining || exit 0
                    sleep {{ $pause }}
                    {{- if $isEnsemble }}
                    while sh /healthcheck.sh --or-draining && ! coordination ensemble status; do sleep 2; done
                    {{- end }}
          {{- end }}
          resources:
            {{- toYaml .Values.resources | nindent 12 }}
          volumeMounts:
            - name: temporary
              mountPath: /tmp
            {{- if not $hasDatabase }}
            - name: data
              mountPath: /data
            {{- end }}
            {{- if $isEnsemble }}
            - name: secret
              mountPath: /secret
              readOnly: true
            {{- end }}
            {{- if $hasTls }}
            - name: tls
              mountPath: /tls
              readOnly: true
            {{- end }}
            {{- if .Values.backup.enabled }}
            - name: backups
              mountPath: /backups
            {{- end }}
            {{- with .Values.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        - name: temporary
          emptyDir: {}
        {{- if $isEnsemble }}
        - name: secret
          secret:
            secretName: {{ include "coordination.secret" . }}
            items:
              - {key: ensemble-secret, path: ensemble-secret}
        {{- end }}
        {{- if $hasTls }}
        - name: tls
          secret:
            secretName: {{ quote .Values.tls.existingSecret }}
        {{- end }}
        {{- if .Values.backup.enabled }}
        - name: backups
          persistentVolumeClaim:
            claimName: {{ .Values.backup.existingClaim | default (print (include "coordination.name" .) "-backups") | quote }}
        {{- end }}
        {{- with .Values.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  {{- if not $hasDatabase }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className | default (include "coordination.storageClass" .) }}
        storageClassName: {{ eq . "-" | ternary "" . | quote }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.storage.size }}
  {{- end }}

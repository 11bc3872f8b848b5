# Three silos without a database: see docs/operate/kubernetes.md. generate.sh makes this file from the Helm chart.
# Other pods reach only the ports for clients. Probes come from the node and are always allowed.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: "coordination"
  labels:
    app.kubernetes.io/name: coordination
    app.kubernetes.io/instance: "coordination"
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: coordination
      app.kubernetes.io/instance: "coordination"
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: coordination
              app.kubernetes.io/instance: "coordination"
    - ports:
        - port: client
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: "coordination"
  labels:
    app.kubernetes.io/name: coordination
    app.kubernetes.io/instance: "coordination"
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: coordination
      app.kubernetes.io/instance: "coordination"
---
# Not in the template of the pods, so that another number of servers restarts none. Running servers have the list in their log.
apiVersion: v1
kind: ConfigMap
metadata:
  name: "coordination-servers"
  labels:
    app.kubernetes.io/name: coordination
    app.kubernetes.io/instance: "coordination"
data:
  COORDINATION_ENSEMBLE: >-
    0=coordination-0.coordination-silos:2888,1=coordination-1.coordination-silos:2888,2=coordination-2.coordination-silos:2888
  COORDINATION_NO_FOUNDING: "true"
---
apiVersion: v1
kind: Service
metadata:
  name: "coordination"
  labels:
    app.kubernetes.io/name: coordination
    app.kubernetes.io/instance: "coordination"
spec:
  type: ClusterIP
  selector:
    app.kubernetes.io/name: coordination
    app.kubernetes.io/instance: "coordination"
  ports:
    - name: client
      port: 2181
      targetPort: client
---
# Gives each pod a name. That includes pods that are not ready: servers must reach each other to become ready.
apiVersion: v1
kind: Service
metadata:
  name: "coordination-silos"
  labels:
    app.kubernetes.io/name: coordination
    app.kubernetes.io/instance: "coordination"
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: coordination
    app.kubernetes.io/instance: "coordination"
  ports:
    - name: client
      port: 2181
    - name: http
      port: 8080
    # A service mesh applies its mutual TLS only to the ports that a Service declares.
    - name: silo
      port: 11111
    - name: ensemble
      port: 2888
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: "coordination"
  labels:
    app.kubernetes.io/name: coordination
    app.kubernetes.io/instance: "coordination"
  annotations:
    coordination/mode: ensemble
spec:
  serviceName: coordination-silos
  replicas: 3
  # No server of an ensemble is ready before others run. Updates still restart one pod at a time.
  podManagementPolicy: Parallel
  minReadySeconds: 10
  selector:
    matchLabels:
      app.kubernetes.io/name: coordination
      app.kubernetes.io/instance: "coordination"
  template:
    metadata:
      labels:
        app.kubernetes.io/name: coordination
        app.kubernetes.io/instance: "coordination"
    spec:
      automountServiceAccountToken: false
      # Variables such as COORDINATION_PORT would resemble options.
      enableServiceLinks: false
      securityContext:
        fsGroup: 1654
        fsGroupChangePolicy: OnRootMismatch
        runAsNonRoot: true
        runAsUser: 1654
        seccompProfile:
          type: RuntimeDefault
      terminationGracePeriodSeconds: 160
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: coordination
              app.kubernetes.io/instance: "coordination"
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/name: coordination
                    app.kubernetes.io/instance: "coordination"
      containers:
        - name: silo
          image: coordination:0.9.0
          imagePullPolicy: Never
          terminationMessagePolicy: FallbackToLogsOnError
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
          # The Secret has the password of the superuser, and the silo needs its hash.
          command:
            - sh
            - -ec
            - |
              hash=$(printf %s "$COORDINATION_DIGEST" | sha1sum | cut -d ' ' -f 1 | xxd -r -p | base64 | tr -d '\n')
              export COORDINATION_SUPER_DIGEST="${COORDINATION_DIGEST%%:*}:$hash"
              exec sh /entrypoint.sh "$@"
            - silo
          args:
            # For the probes.
            - --http-address=0.0.0.0
          envFrom:
            - configMapRef:
                name: coordination-servers
            # It allows founding, and must exist only during the first start.
            - configMapRef:
                name: coordination-founding
                optional: true
          env:
            - name: COORDINATION_DIGEST
              valueFrom:
                secretKeyRef:
                  name: "coordination"
                  key: superuser
            # The tool sends that login only to the silos of this release.
            - name: COORDINATION_DIGEST_HOSTS
              value: "localhost,127.0.0.1,::1,coordination,coordination-silos,coordination-*.coordination-silos"
            - name: COORDINATION_SILO_ADDRESS
              valueFrom:
                fieldRef:
                  fieldPath: status.podIP
            - name: COORDINATION_SERVER_ID
              valueFrom:
                fieldRef:
                  fieldPath: metadata.labels['apps.kubernetes.io/pod-index']
            - name: COORDINATION_ENSEMBLE_SECRET_FILE
              value: /secret/ensemble-secret
            - name: COORDINATION_AUTO_REPLACE
              value: "true"
          ports:
            - name: client
              containerPort: 2181
            - name: http
              containerPort: 8080
            - name: ensemble
              containerPort: 2888
            - name: silo
              containerPort: 11111
            - name: orleans
              containerPort: 30000
          # A silo opens its ports when it has loaded the data, or while it waits for its ensemble.
          startupProbe:
            httpGet: {path: /healthz/live, port: http, scheme: HTTP}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 300
          # A server that has waited for its ensemble closes its ports again while it loads the data.
          livenessProbe:
            httpGet: {path: /healthz/live, port: http, scheme: HTTP}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 60
          # A server of an ensemble is ready when it has a leader and the whole log. Only then may the next one stop.
          readinessProbe:
            httpGet: {path: /healthz/ready, port: http, scheme: HTTP}
            periodSeconds: 2
            timeoutSeconds: 2
          # A silo that does not serve stops at once, since that may be its repair. A draining one is not ready, but serves.
          # Any other first pauses, because with Parallel, older versions of Kubernetes update without minReadySeconds.
          # A rolling update waits only for the pods that it has already restarted. If another one is down, the majority may
          # depend on this server.
          lifecycle:
            preStop:
              exec:
                command:
                  - timeout
                  - "130"
                  - sh
                  - -c
                  - |
                    sh /healthcheck.sh --or-draining || exit 0
                    sleep 10
                    while sh /healthcheck.sh --or-draining && ! coordination ensemble status; do sleep 2; done
          resources:
            limits:
              memory: 1Gi
            requests:
              cpu: 500m
              memory: 1Gi
          volumeMounts:
            - name: temporary
              mountPath: /tmp
            - name: data
              mountPath: /data
            - name: secret
              mountPath: /secret
              readOnly: true
      volumes:
        - name: temporary
          emptyDir: {}
        - name: secret
          secret:
            secretName: "coordination"
            items:
              - {key: ensemble-secret, path: ensemble-secret}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 10Gi

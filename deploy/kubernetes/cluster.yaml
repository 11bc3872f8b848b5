# Three silos that share a PostgreSQL database: see docs/operate/kubernetes.md. The secret coordination-database has its connection string.
apiVersion: v1
kind: Service
metadata:
  name: coordination
  labels: &labels
    app.kubernetes.io/name: coordination
spec:
  selector: *labels
  ports:
    - name: client
      port: 2181
---
# Gives each silo a name: coordination-0.coordination-silos, coordination-1.coordination-silos, ... Silos that are not ready keep
# theirs, for clients that accept a read-only server.
apiVersion: v1
kind: Service
metadata:
  name: coordination-silos
  labels: &labels
    app.kubernetes.io/name: coordination
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: *labels
  ports:
    - name: client
      port: 2181
    # A service mesh applies its mutual TLS only to the ports that a Service declares.
    - name: silo
      port: 11111
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: coordination
  labels: &labels
    app.kubernetes.io/name: coordination
spec:
  maxUnavailable: 1
  selector:
    matchLabels: *labels
---
# Other pods reach only the client port. Probes come from the node and are always allowed.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: coordination
  labels: &labels
    app.kubernetes.io/name: coordination
spec:
  podSelector:
    matchLabels: *labels
  policyTypes: [Ingress]
  ingress:
    - ports:
        - port: client
    - from:
        - podSelector:
            matchLabels: *labels
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: coordination
  labels: &labels
    app.kubernetes.io/name: coordination
spec:
  serviceName: coordination-silos
  replicas: 3
  podManagementPolicy: Parallel
  # A silo is ready some seconds before it serves Orleans clients.
  minReadySeconds: 10
  selector:
    matchLabels: *labels
  template:
    metadata:
      labels: *labels
    spec:
      automountServiceAccountToken: false
      # Variables such as COORDINATION_PORT would resemble options.
      enableServiceLinks: false
      # After its pause of 10 seconds, a silo waits up to 20 seconds for a database that is silent.
      terminationGracePeriodSeconds: 40
      securityContext:
        runAsNonRoot: true
        runAsUser: 1654
        seccompProfile:
          type: RuntimeDefault
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: *labels
      containers:
        - name: silo
          image: coordination:0.9.0
          imagePullPolicy: Never
          env:
            - name: COORDINATION_DATABASE
              valueFrom:
                secretKeyRef:
                  name: coordination-database
                  key: connection-string
            # Applies if the connection string has no password. It needs no quoting.
            - name: PGPASSWORD
              valueFrom:
                secretKeyRef:
                  name: coordination-database
                  key: password
                  optional: true
            - name: COORDINATION_SILO_ADDRESS
              valueFrom:
                fieldRef:
                  fieldPath: status.podIP
            # For the probes.
            - name: COORDINATION_HTTP_ADDRESS
              value: 0.0.0.0
          ports:
            - name: client
              containerPort: 2181
            - name: http
              containerPort: 8080
            - name: silo
              containerPort: 11111
            - name: orleans
              containerPort: 30000
          # A silo opens its ports when it has loaded the data. With COORDINATION_HTTP_TLS, each probe needs "scheme: HTTPS".
          startupProbe:
            httpGet:
              path: /healthz/live
              port: http
            periodSeconds: 2
            failureThreshold: 300
          livenessProbe:
            httpGet:
              path: /healthz/live
              port: http
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet:
              path: /healthz/ready
              port: http
            periodSeconds: 5
            timeoutSeconds: 3
          # A silo that serves first pauses, because with Parallel, older versions of Kubernetes update without minReadySeconds.
          lifecycle:
            preStop:
              exec:
                command:
                  - timeout
                  - "15"
                  - sh
                  - -c
                  - |
                    sh /healthcheck.sh --or-draining || exit 0
                    sleep 10
          resources:
            requests:
              cpu: 500m
              memory: 1Gi
            limits:
              memory: 1Gi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - name: temporary
              mountPath: /tmp
      volumes:
        - name: temporary
          emptyDir: {}

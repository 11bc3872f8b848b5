# One silo with its data on a volume: see docs/operate/kubernetes.md.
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
# A StatefulSet needs a headless service.
apiVersion: v1
kind: Service
metadata:
  name: coordination-silos
  labels: &labels
    app.kubernetes.io/name: coordination
spec:
  clusterIP: None
  selector: *labels
  ports:
    - name: client
      port: 2181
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
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: coordination
  labels: &labels
    app.kubernetes.io/name: coordination
spec:
  serviceName: coordination-silos
  replicas: 1
  selector:
    matchLabels: *labels
  template:
    metadata:
      labels: *labels
    spec:
      automountServiceAccountToken: false
      # Variables such as COORDINATION_PORT would resemble options.
      enableServiceLinks: false
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsNonRoot: true
        runAsUser: 1654
        fsGroup: 1654
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: silo
          image: coordination:0.9.0
          imagePullPolicy: Never
          env:
            # For the probes.
            - name: COORDINATION_HTTP_ADDRESS
              value: 0.0.0.0
          ports:
            - name: client
              containerPort: 2181
            - name: http
              containerPort: 8080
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
            - name: data
              mountPath: /data
            - name: temporary
              mountPath: /tmp
      volumes:
        - name: temporary
          emptyDir: {}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 10Gi

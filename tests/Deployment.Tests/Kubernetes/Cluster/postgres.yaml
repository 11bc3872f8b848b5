# The database that the manual's Secret coordination-database names.
apiVersion: v1
kind: Service
metadata: {name: postgres}
spec: {selector: {app: postgres}, ports: [{port: 5432}]}
---
apiVersion: v1
kind: Pod
metadata: {name: postgres, labels: {app: postgres}}
spec:
  securityContext: {runAsNonRoot: true, seccompProfile: {type: RuntimeDefault}}
  containers:
    - name: postgres
      image: postgres:1
      env: [{name: POSTGRES_PASSWORD, valueFrom: {secretKeyRef: {name: coordination-database, key: password}}}]
      readinessProbe: {tcpSocket: {port: 5432}, periodSeconds: 2, failureThreshold: 30}
      resources: {requests: {cpu: 500m}}
      securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}

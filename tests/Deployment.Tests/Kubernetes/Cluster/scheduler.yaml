# Two nodes of the sample scheduler. They share a database of results, and know only the gateway's Service.
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: results}
spec: {accessModes: [ReadWriteMany], resources: {requests: {storage: 1Gi}}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: scheduler}
spec:
  replicas: 2
  selector: {matchLabels: {app: scheduler}}
  template:
    metadata: {labels: {app: scheduler}}
    spec:
      securityContext: {runAsNonRoot: true, fsGroup: 1654, seccompProfile: {type: RuntimeDefault}}
      containers:
        - name: scheduler
          image: scheduler:1
          env:
            - {name: Coordination__Gateways, value: "coordination-gateway:30000"}
            - {name: Coordination__SessionTimeoutSeconds, value: "10"}
          resources: {requests: {cpu: 500m}}
          securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
          volumeMounts: [{name: results, mountPath: /results}]
      volumes: [{name: results, persistentVolumeClaim: {claimName: results}}]

# Takes the volume of a stopped pod out of an ensemble that has lost its majority: see docs/operate/kubernetes.md.
apiVersion: batch/v1
kind: Job
metadata:
  name: coordination-recover
spec:
  backoffLimit: 0
  template:
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1654
        fsGroup: 1654
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: recover
          image: coordination:0.9.0
          imagePullPolicy: Never
          args: [ensemble, recover, --data-dir, /data]
          # A quota can require all four. If your silos have more memory, give this Job as much.
          resources:
            requests: {cpu: 500m, memory: 1Gi}
            limits: {cpu: "1", memory: 1Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - {name: temporary, mountPath: /tmp}
            - {name: data, mountPath: /data}
      volumes:
        - {name: temporary, emptyDir: {}}
        - {name: data, persistentVolumeClaim: {claimName: data-coordination-NUMBER}}

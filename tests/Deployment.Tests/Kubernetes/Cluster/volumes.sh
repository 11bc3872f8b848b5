#!/usr/bin/env bash
# Inside the cluster: adds $1 empty volumes to the default storage class. Every node can mount them, like network disks.
# They have the type `local`, because the kubelet applies no fsGroup to a hostPath.
set -euo pipefail
for _ in $(seq "$1"); do
  name=v$(openssl rand -hex 4)
  mkdir "$STATE/volumes/$name"
  # A new ext4 volume is not empty.
  mkdir -m 700 "$STATE/volumes/$name/lost+found"
  cat <<END
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: $name}
spec:
  storageClassName: standard
  capacity: {storage: 10Gi}
  accessModes: [ReadWriteOnce, ReadWriteMany]
  local: {path: $STATE/volumes/$name}
  nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/os, operator: Exists}]}]}}
END
done | kubectl create -f - >/dev/null

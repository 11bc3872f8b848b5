apiVersion: v2
name: coordination
description: A ZooKeeper-compatible service, as an ensemble, a standalone silo, or silos on PostgreSQL
type: application
version: 0.9.0
appVersion: 0.9.0
# The server id is the label apps.kubernetes.io/pod-index.
kubeVersion: ">=1.28.0-0"
keywords: [zookeeper, coordination]

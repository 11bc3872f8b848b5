#!/usr/bin/env bash
# Inside the cluster: `power.sh off NODE` kills all processes of a node, and `power.sh on` makes all nodes usable again.
set -euo pipefail
# shellcheck source=tests/Deployment.Tests/Kubernetes/Cluster/common.sh
. "$STATE/scripts/common.sh"

case $1 in
  off)
    pid=$(<"$STATE/$2.pid")
    kill -KILL "$(child_of "$pid")"
    timeout 60 tail --pid "$pid" --sleep-interval 0.1 -f /dev/null
    rm "$STATE/$2.pid"
    ;;
  on)
    for node in "${nodes[@]}"; do
      [[ -e $STATE/$node.pid ]] || echo "$node" >"$STATE/requests"
      kubectl wait --timeout=3m --for=create "node/$node"
    done
    kubectl wait --timeout=3m --for=condition=Ready "${nodes[@]/#/node/}"
    kubectl uncordon "${nodes[@]}"
    ;;
  *) exit 2 ;;
esac

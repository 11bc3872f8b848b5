#!/usr/bin/env bash
# The process 1 of the node $1. It runs containerd and the kubelet, and ends with either.
set -euo pipefail
# shellcheck source=tests/Deployment.Tests/Kubernetes/Cluster/common.sh
. "$STATE/scripts/common.sh"
number=${1#node}

hostname "$1"
mkdir -p "$1"/{lib,log,cni}
cd "$1"
mount --bind lib /var/lib
mount --bind log /var/log
mount -t tmpfs none /run
mount --make-rshared /

cat >cni/pods.conflist <<END
{"cniVersion": "1.0.0", "name": "pods", "plugins": [{"type": "ptp",
  "ipam": {"type": "host-local", "ranges": [[{"subnet": "10.244.$number.0/24"}]], "routes": [{"dst": "0.0.0.0/0"}]}}]}
END
cat >containerd.toml <<END
version = 2
disabled_plugins = ["io.containerd.internal.v1.opt"]
grpc = {address = "$PWD/containerd.sock"}
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "pause:1"
restrict_oom_score_adj = true
disable_apparmor = true
disable_hugetlb_controller = true
cni = {bin_dir = "$STATE/bin", conf_dir = "$PWD/cni"}
END
: >resolv.conf
cat >kubelet.yaml <<END
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
featureGates: {KubeletInUserNamespace: true}
containerRuntimeEndpoint: unix://$PWD/containerd.sock
address: $host$number
healthzPort: 0
authentication: {anonymous: {enabled: true}, webhook: {enabled: false}}
authorization: {mode: AlwaysAllow}
clusterDNS: [$host]
clusterDomain: cluster.local
resolvConf: $PWD/resolv.conf
cgroupDriver: cgroupfs
failSwapOn: false
makeIPTablesUtilChains: false
oomScoreAdj: 0
imageGCHighThresholdPercent: 100
evictionHard: {memory.available: 100Mi}
END

background "$1-containerd" containerd --config containerd.toml
# shellcheck disable=SC2016
timeout 120 sh -c 'until ctr --address "$PWD/containerd.sock" version; do sleep 0.5; done'
background "$1-kubelet" kubelet --config kubelet.yaml --kubeconfig "$KUBECONFIG" --node-ip "$host$number" \
  --node-labels "topology.kubernetes.io/zone=zone$number"
wait -n

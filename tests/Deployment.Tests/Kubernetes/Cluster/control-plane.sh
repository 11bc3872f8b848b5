#!/usr/bin/env bash
# The process 1 of the cluster. It starts etcd, the servers of Kubernetes, DNS and the nodes, which all share one network.
set -euo pipefail
# shellcheck source=tests/Deployment.Tests/Kubernetes/Cluster/common.sh
. "$STATE/scripts/common.sh"
services=10.96.0.0/16

make_network() {
  # The kubelet reads the interfaces from sysfs, which must show those of this network.
  mount -t sysfs none /mnt
  mount --bind /mnt/class /sys/class
  mount --bind /mnt/devices /sys/devices
  ip link set lo up
  ip link add nowhere type veth peer name nowhere2
  ip link set nowhere up
  ip link set nowhere2 up
  # Each network namespace has its own value.
  echo 1 >/proc/sys/net/ipv4/ip_forward
  for suffix in '' "${nodes[@]#node}"; do ip address add "$host$suffix" dev nowhere; done
  ip route add $services dev nowhere
}

start_api_server() {
  local token
  token=$(openssl rand -hex 16)
  echo "$token,admin,admin,system:masters" >tokens.csv
  openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=cluster -keyout key.pem -out cert.pem -addext "subjectAltName=IP:$host"
  kubectl config set-cluster test --server="https://$host:6443" --certificate-authority="$STATE/cert.pem" --embed-certs
  kubectl config set-credentials admin --token="$token"
  kubectl config set-context test --cluster=test --user=admin
  kubectl config use-context test
  background etcd etcd --data-dir etcd --unsafe-no-fsync
  background api kube-apiserver --etcd-servers=http://127.0.0.1:2379 --advertise-address=$host --bind-address=$host \
    --tls-cert-file=cert.pem --tls-private-key-file=key.pem --token-auth-file=tokens.csv --authorization-mode=RBAC \
    --service-account-{key-file=cert.pem,signing-key-file=key.pem,issuer=https://cluster} --service-cluster-ip-range=$services \
    --kubelet-preferred-address-types=InternalIP
  wait_for kubectl get --raw /readyz
}

start_controllers() {
  local common=(--kubeconfig="$KUBECONFIG" --leader-elect=false --secure-port=0)
  background controllers kube-controller-manager "${common[@]}" --service-account-private-key-file=key.pem --root-ca-file=cert.pem
  background scheduler kube-scheduler "${common[@]}"
  background proxy kube-proxy --kubeconfig="$KUBECONFIG" --proxy-mode=nftables --hostname-override=node1 \
    --cluster-cidr=10.244.0.0/16 --conntrack-{max-per-core=0,tcp-timeout-established=0,tcp-timeout-close-wait=0} --oom-score-adj=0
  kubectl create -f - <<'END'
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: standard, annotations: {storageclass.kubernetes.io/is-default-class: "true"}}
provisioner: kubernetes.io/no-provisioner
volumeBindingMode: WaitForFirstConsumer
END
}

# The usual 30 seconds of caching matter: a new pod keeps its old address in DNS that long.
start_dns() {
  cat >Corefile <<END
cluster.local in-addr.arpa {
  bind $host
  kubernetes cluster.local in-addr.arpa {
    kubeconfig $KUBECONFIG test
    ttl 30
  }
  cache 30
}
. {
  bind $host
  template ANY ANY {
    rcode NXDOMAIN
  }
}
END
  background dns coredns -conf Corefile
  echo "nameserver $host" >resolv.conf
  # It can be a link into /run.
  [[ -e /etc/resolv.conf ]] || install -D /dev/null "$(realpath -m /etc/resolv.conf)"
  mount --bind resolv.conf /etc/resolv.conf
}

power_on() {
  (
    if is_cgroup_v2; then parents=/sys/fs/cgroup; else parents=$(own_cgroups); fi
    for folder in $parents; do
      # With v2, a cgroup that has passed controllers on accepts no process.
      [[ ! -e $folder/$1 ]] || find "$folder/$1" -depth -type d -delete
      make_cgroup "$folder/$1"
      join_cgroups "$folder/$1"
    done
    exec unshare --cgroup --mount --uts enter.sh node.sh "$1"
  ) >>"logs/$1.log" 2>&1 &
  echo $! >"$1.pid"
  started+=($!)
}

wait_for() {
  until "$@"; do
    for pid in "${started[@]}"; do kill -0 "$pid"; done
    sleep 0.5
  done
}

are_nodes_ready() { [[ $(kubectl get nodes | grep -cw Ready) == "${#nodes[@]}" ]]; }

[[ ! -w /proc/sys/kernel/panic ]] || fail "a kubelet could change the settings of this machine's kernel"
# The sockets of the machine's services would be a way out.
mount -t tmpfs none /run
# The manual has the program in /opt.
mount --bind opt /opt
make_network
start_api_server
start_controllers
start_dns
for node in "${nodes[@]}"; do power_on "$node"; done
wait_for are_nodes_ready
mkfifo requests
touch ready
# power.sh asks this process to start a node, so that the node is in the cluster's cgroups.
while true; do
  if read -r node <requests; then power_on "$node"; fi
done

#!/usr/bin/env bash
# A Kubernetes cluster with three real nodes, in namespaces of its own and without a route to the outside. See ../README.md.
#   cluster.sh up                     prints "ready FOLDER", and removes the cluster when its standard input ends, or at a signal
#   cluster.sh run FOLDER COMMAND...  runs a command in the cluster's namespaces
set -euo pipefail
here=$(dirname "$(realpath "$0")")
# shellcheck source=tests/Deployment.Tests/Kubernetes/Cluster/common.sh
. "$here/common.sh"

# The user of the machine who is root inside. It has no privileges, so the kernel rejects a kubelet's changes of its settings.
owner=1000000
programs=(etcd kube-{apiserver,controller-manager,scheduler,proxy} kubelet kubectl helm coredns
  containerd{,-shim-runc-v2} ctr runc)
launcher='' cgroups=()

check_machine() {
  local name
  [[ $(uname -sm) == 'Linux x86_64' ]] || fail "it needs Linux on x64"
  ((EUID == 0)) || fail "it needs root, to create cgroups and to map users"
  for name in "${programs[@]}" nft ip openssl setpriv nsenter; do
    command -v "$name" >/dev/null || fail "the program $name is missing. \`.ci/run release kubernetes\` installs it"
  done
  plugins=$(dirname "$(command -v containerd)")/../lib/cni
  [[ -x $plugins/ptp ]] || fail "$plugins lacks the programs of Debian's package containernetworking-plugins"
  [[ $(stat -fc %T "${TMPDIR:-/tmp}") != overlayfs ]] || fail "containerd cannot keep its layers on overlayfs. Set TMPDIR"
  as_owner unshare --user --map-root-user --net true || fail "this machine does not let ordinary users create namespaces"
  as_owner test -x "${TMPDIR:-/tmp}" || fail "other users cannot enter ${TMPDIR:-/tmp}. Set TMPDIR"
}

as_owner() { setpriv --reuid $owner --regid $owner --clear-groups "$@"; }

# The owner may be unable to read the checkout and the programs, as in root's home folder.
fill_folder() {
  local name file
  mkdir "$STATE"/{bin,checkout,images,logs,opt,volumes}
  cp -r "$here" "$STATE/scripts"
  cp -r "$here/../../../../deploy" "$STATE/checkout"
  cp "$plugins"/{ptp,host-local,loopback} "$STATE/bin"
  chown -R $owner:$owner "$STATE"
  for name in "${programs[@]}"; do
    file=$(realpath "$(command -v "$name")")
    ln "$file" "$STATE/bin/$name" 2>/dev/null || cp "$file" "$STATE/bin/$name"
  done
}

# With v2, only a cgroup without processes passes controllers on, so the caller's own cgroup rarely can.
find_parent_v2() {
  local folder name missing
  folder=$(own_cgroups)
  for (( ; ; )); do
    missing=''
    for name in "${controllers[@]}"; do
      grep -qw "$name" "$folder/cgroup.subtree_control" || missing+=" +$name"
    done
    [[ $missing ]] || break
    [[ $folder != /sys/fs/cgroup ]] || fail "no cgroup has all controllers. Run: echo$missing >$folder/cgroup.subtree_control"
    folder=$(dirname "$folder")
  done
  echo "$folder"
}

make_cgroups() {
  local parents folder
  if is_cgroup_v2; then parents=$(find_parent_v2); else parents=$(own_cgroups); fi
  for folder in $parents; do
    cgroups+=("$folder/$(basename "$STATE")")
    make_cgroup "${cgroups[-1]}" || fail "it cannot create a cgroup in $folder"
    chown -R $owner:$owner "${cgroups[-1]}"
  done
}

launch() {
  (
    join_cgroups "${cgroups[@]}"
    cd "$STATE"
    # shellcheck disable=SC2016
    exec env -i "${variables[@]}" setpriv --reuid $owner --regid $owner --clear-groups unshare --user sh -c '
      for _ in $(seq 600); do grep -q . /proc/self/uid_map && break; sleep 0.1; done
      exec unshare --cgroup --mount --net --ipc --uts scripts/enter.sh scripts/control-plane.sh'
  ) </dev/null >"$STATE/logs/cluster.log" 2>&1 &
  launcher=$!
  echo $launcher >"$STATE/pid"
  wait_for has_user_namespace
  # The kernel accepts only one write to each file.
  echo "0 $owner 100000" >"/proc/$launcher/gid_map"
  echo "0 $owner 100000" >"/proc/$launcher/uid_map"
}

has_user_namespace() { [[ $(readlink "/proc/$launcher/ns/user") != "$(readlink /proc/self/ns/user)" ]]; }

wait_for() {
  until "$@"; do
    kill -0 "$launcher" 2>/dev/null || fail_with_logs "one of its programs has ended"
    ((SECONDS < 300)) || fail_with_logs "it is not ready after 300 s"
    # This is the pause, too. Only a timeout has a code above 128.
    read -rt 0.5 || (($? > 128)) || exit 1
  done
}

fail_with_logs() { fail "$1"$'\n'"$(tail -n 8 "$STATE"/logs/*)"; }

# The end of a PID namespace ends all its processes, and with them go the mounts and the network.
remove() {
  local folder
  trap '' HUP INT PIPE TERM
  set +e
  if [[ $launcher ]]; then
    kill -KILL "$launcher"
    wait "$launcher"
  fi 2>/dev/null
  for folder in "${cgroups[@]}"; do
    repeat_until_gone "$folder" find "$folder" -depth -type d -delete
  done
  repeat_until_gone "$STATE" rm -rf --one-file-system "$STATE"
}

# A cgroup cannot be deleted before its last process has ended.
repeat_until_gone() {
  local deadline=$((SECONDS + 60))
  while [[ -e $1 ]] && ((SECONDS < deadline)); do
    "${@:2}" 2>/dev/null || sleep 0.2
  done
  [[ ! -e $1 ]] || echo "The cluster has left $1 behind." >&2
}

use_folder() {
  STATE=$1
  variables=("STATE=$STATE" "HOME=$STATE" "KUBECONFIG=$STATE/kubeconfig" "PATH=$STATE/bin:$STATE/scripts:/usr/sbin:/usr/bin")
}

up() {
  check_machine
  trap 'exit 1' HUP INT PIPE TERM
  use_folder "$(mktemp -dt coordination-kubernetes.XXXXXX)"
  trap remove EXIT
  fill_folder
  make_cgroups
  launch
  wait_for test -e "$STATE/ready"
  echo "ready $STATE"
  while read -r; do :; done
}

run() {
  use_folder "$1"
  exec env -i "${variables[@]}" nsenter --target "$(child_of "$(<"$STATE/pid")")" --user --mount --net --pid --uts --ipc "${@:2}"
}

case ${1:-} in
  up | run) "$@" ;;
  *) echo "usage: $0 up | run FOLDER COMMAND..." >&2 && exit 2 ;;
esac

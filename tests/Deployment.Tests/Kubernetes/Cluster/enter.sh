#!/usr/bin/env bash
# Runs a command as the process 1 of a new PID namespace, which ends when this process or its parent is killed.
# The caller has created a cgroup namespace and a mount namespace. Only new mounts hide the cgroups of others.
set -euo pipefail
# shellcheck source=tests/Deployment.Tests/Kubernetes/Cluster/common.sh
. "$STATE/scripts/common.sh"

if is_cgroup_v2; then
  mount -t tmpfs none /sys/fs/cgroup
  mount -t cgroup2 none /sys/fs/cgroup
  # Only a cgroup without processes passes controllers on.
  make_cgroup /sys/fs/cgroup/system
  join_cgroups /sys/fs/cgroup/system
  sed -E 's/[a-z_]+/+&/g' /sys/fs/cgroup/cgroup.controllers >/sys/fs/cgroup/cgroup.subtree_control
else
  mounted=$(own_cgroups)
  mount -t tmpfs none /sys/fs/cgroup
  for folder in $mounted; do
    mkdir "$folder"
    case ${folder##*/} in
      unified) mount -t cgroup2 none "$folder" ;;
      systemd) mount -t cgroup -o none,name=systemd none "$folder" ;;
      *) mount -t cgroup -o "${folder##*/}" none "$folder" ;;
    esac
  done
fi
exec setpriv --pdeathsig KILL unshare --pid --fork --kill-child --mount-proc "$@"

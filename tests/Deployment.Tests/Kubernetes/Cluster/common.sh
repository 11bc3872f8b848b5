# What the scripts of the cluster share.
# shellcheck shell=bash disable=SC2034

# The address of the API server and of DNS. The node N has this address with N appended.
host=10.9.0.1
nodes=(node1 node2 node3)
# A kubelet does not start without these controllers of cgroups v2.
controllers=(cpu cpuset memory pids)

fail() {
  echo "The cluster cannot run: $*" >&2
  exit 1
}

started=()
background() {
  "${@:2}" >>"$STATE/logs/$1.log" 2>&1 &
  started+=($!)
}

child_of() { tr -d ' ' <"/proc/$1/task/$1/children"; }

is_cgroup_v2() { [[ $(stat -fc %T /sys/fs/cgroup) == cgroup2fs ]]; }

# Prints the folder of this process in each hierarchy that is mounted.
own_cgroups() {
  local name path folder
  while IFS=: read -r _ name path; do
    name=${name#name=}
    if is_cgroup_v2; then folder=/sys/fs/cgroup$name; else folder=/sys/fs/cgroup/${name:-unified}; fi
    [[ ! -d $folder ]] || echo "$folder${path%/}"
  done </proc/self/cgroup
}

# With v1, a cgroup accepts no process before it has processors and memory.
make_cgroup() {
  local file
  mkdir -p "$1" || return
  is_cgroup_v2 && return
  for file in cpuset.cpus cpuset.mems; do
    [[ ! -e $1/$file ]] || cat "$1/../$file" >"$1/$file"
  done
}

join_cgroups() {
  local folder
  for folder; do echo $BASHPID >"$folder/cgroup.procs"; done
}

#!/usr/bin/env bash
# Compares Coordination with Apache ZooKeeper under the same loads, one server after the other, on this machine:
#
#   dotnet build -c Release src/Silo
#   bench/compare.sh [standalone|cluster|ensemble] [SECONDS]
#
# bench/README.md describes the modes, the variables and the output.
set -euo pipefail
mode=${1:-standalone} seconds=${2:-6}
cd "$(dirname "$0")/.."
silo=src/Silo/bin/Release/net10.0/Coordination.Silo.dll
case $mode in
  standalone) servers=1 ;;
  cluster) servers=3; : "${DATABASE:?must be the connection string of a PostgreSQL database}" ;;
  ensemble) servers=3 ;;
  *) echo "Unknown mode $mode: use standalone, cluster or ensemble" >&2; exit 2 ;;
esac
[ -e "$silo" ] || { echo "$silo is missing: run dotnet build -c Release src/Silo" >&2; exit 1; }
[ -e /usr/share/java/zookeeper.jar ] || { echo "ZooKeeper is missing: run apt-get install libzookeeper-java" >&2; exit 1; }

work=$(mktemp -d)
processes=()
stop_servers() {
  for process in "${processes[@]}"; do
    kill "$process" 2>/dev/null && wait "$process" 2>/dev/null || true
  done
  processes=()
}
trap 'stop_servers; rm -rf "$work"' EXIT
gcc -O2 -o "$work/zkload" bench/zkload.c

is_open() { (exec 3<>"/dev/tcp/127.0.0.1/$1") 2>/dev/null; }
# Otherwise the load would go to the server that has the port.
for port in $(seq 22811 $((22810 + servers))) $(seq 22911 $((22910 + servers))); do
  if is_open "$port"; then
    echo "Port $port is in use" >&2
    exit 1
  fi
done
srvr() { (exec 3<>"/dev/tcp/127.0.0.1/$1" && echo srvr >&3 && cat <&3) 2>/dev/null; }
wait_for_server() { # PORT LOG
  for _ in $(seq 300); do
    [[ $(srvr "$1") == *Mode:* ]] && return
    sleep 0.1
  done
  echo "No server answers on port $1:" >&2
  tail "$2" >&2
  exit 1
}

# Both functions set: hosts, the servers' addresses; pids, their process ids.
start_zookeeper() {
  local jars number peer folder
  jars=$(printf '/usr/share/java/%s.jar:' zookeeper zookeeper-jute slf4j-api slf4j-simple netty-handler netty-transport \
    netty-common netty-buffer netty-codec netty-resolver netty-transport-native-epoll netty-transport-native-unix-common \
    snappy-java metrics-core commons-cli jackson-core jackson-databind jackson-annotations)
  for number in $(seq $servers); do
    folder=$work/zookeeper$number
    mkdir -p "$folder/data"
    echo "$number" >"$folder/data/myid"
    {
      printf '%s\n' tickTime=2000 initLimit=10 syncLimit=5 maxClientCnxns=0 admin.enableServer=false
      printf '%s\n' "dataDir=$folder/data" "clientPort=$((22810 + number))"
      if [ $servers -gt 1 ]; then
        for peer in $(seq $servers); do
          echo "server.$peer=127.0.0.1:$((23880 + peer)):$((23890 + peer))"
        done
      fi
    } >"$folder/zoo.cfg"
    java -Xmx2g -Dorg.slf4j.simpleLogger.defaultLogLevel=error -cp "$jars" \
      org.apache.zookeeper.server.quorum.QuorumPeerMain "$folder/zoo.cfg" >"$folder/log" 2>&1 &
    processes+=($!)
  done
  for number in $(seq $servers); do wait_for_server $((22810 + number)) "$work/zookeeper$number/log"; done
  sleep 5
  hosts=$(seq -f '127.0.0.1:%.0f' -s, 22811 $((22810 + servers)))
  pids=$(IFS=,; echo "${processes[*]}")
}

start_silos() {
  local number storage cluster
  cluster=benchmark_$(date +%s)
  for number in $(seq $servers); do
    storage=(--data-dir "$work/silo$number")
    [ "$mode" = cluster ] && storage=(--database "$DATABASE" --cluster "$cluster")
    [ "$mode" = ensemble ] && storage+=(--ensemble 1=127.0.0.1:23881,2=127.0.0.1:23882,3=127.0.0.1:23883 --server-id "$number")
    dotnet "$silo" --client-port $((22910 + number)) --http-port 0 "${storage[@]}" >"$work/silo$number.log" 2>&1 &
    processes+=($!)
  done
  for number in $(seq $servers); do wait_for_server $((22910 + number)) "$work/silo$number.log"; done
  sleep 2
  hosts=$(seq -f '127.0.0.1:%.0f' -s, 22911 $((22910 + servers)))
  pids=$(IFS=,; echo "${processes[*]}")
}

loads=("get 50 16" "set 50 16" "create 50 16" "mix 50 16" "get 50 1" "set 50 1" "get 1 1" "set 1 1" "fanout 1000 1")
[ -z "${LOADS:-}" ] || IFS=, read -ra loads <<<"$LOADS"
measure() { # FILE
  local load operation sessions depth all_pids role host
  "$work/zkload" -h "$hosts" -o get -t "$seconds" -w 4 -c 50 -R warm-get >/dev/null
  "$work/zkload" -h "$hosts" -o set -t "$seconds" -w 4 -c 50 -R warm-set >/dev/null
  for load in "${loads[@]}"; do
    read -r operation sessions depth <<<"$load"
    all_pids=$pids
    # PostgreSQL starts a process for each connection, so the list changes.
    if [ "$1" = silos ] && [ -n "${DATABASE_PID:-}" ]; then
      all_pids+=,$DATABASE_PID,$(pgrep -d, -P "$DATABASE_PID")
    fi
    "$work/zkload" -h "$hosts" -o "$operation" -c "$sessions" -d "$depth" -t "$seconds" -w 2 -p "$all_pids" \
      -R "$operation-${sessions}x$depth" >>"$work/$1.json" ||
      echo "{\"op\": \"$operation\", \"failed\": true}" >>"$work/$1.json"
  done
  [ "$mode" = ensemble ] || return 0
  # A single session is served by one server, and it matters whether that is the leader.
  for role in leader follower; do
    for host in ${hosts//,/ }; do
      [[ $(srvr "${host#*:}") == *"Mode: $role"* ]] && break
    done
    "$work/zkload" -h "$host" -o set -c 1 -d 1 -t "$seconds" -w 2 -p "$pids" -R "$role" |
      sed "s/\"set\"/\"$role set\"/" >>"$work/$1.json"
  done
}

start_zookeeper
measure zookeeper
stop_servers
start_silos
measure silos

python3 - "$work/zookeeper.json" "$work/silos.json" <<'PY'
import json
import sys

def ratio(ours, theirs):
    return ours / max(theirs, 0.01)

print(f"{'load':<18}{'zookeeper':>12}{'silos':>12}{'ratio':>8}   {'CPU us/op z':>12}{'silos':>8}{'ratio':>8}"
      f"   {'p50 ms z':>9}{'silos':>8}   {'p99 ms z':>9}{'silos':>8}")
zookeeper, silos = ([json.loads(line) for line in open(file)] for file in sys.argv[1:])
for z, s in zip(zookeeper, silos):
    if z.get("failed") or s.get("failed"):
        print(f"{z['op']:<18} failed:", *(name for name, result in (("zookeeper", z), ("silos", s)) if result.get("failed")))
    elif z["op"] == "fanout":
        cpu = "server_cpu_us_per_event"
        print(f"fanout {z['watchers']:<11}{z['mean_ms']:>10.2f}ms{s['mean_ms']:>10.2f}ms{ratio(s['mean_ms'], z['mean_ms']):>8.2f}"
              f"   {z[cpu]:>12.2f}{s[cpu]:>8.2f}{ratio(s[cpu], z[cpu]):>8.2f}   (time to the last watcher; lower is better)")
    else:
        cpu = "server_cpu_us_per_op"
        print(f"{z['op']} {z['sessions']}x{z['depth']}".ljust(18) +
              f"{z['ops_per_s']:>12,}{s['ops_per_s']:>12,}{ratio(s['ops_per_s'], z['ops_per_s']):>8.2f}"
              f"   {z[cpu]:>12.2f}{s[cpu]:>8.2f}{ratio(s[cpu], z[cpu]):>8.2f}"
              f"   {z['p50_ms']:>9.2f}{s['p50_ms']:>8.2f}   {z['p99_ms']:>9.2f}{s['p99_ms']:>8.2f}" +
              (f"   {z['errors']} and {s['errors']} errors" if z["errors"] or s["errors"] else ""))
PY

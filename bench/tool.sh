#!/usr/bin/env bash
# Measures the command-line tool, after dotnet build -c Release:   bench/tool.sh start|trees|backup|verify|copy|migration|switch
# backup and verify take the absolute path of a data folder, which they fill if it is missing, and keep for the next run.
# The variable ZNODES replaces the size of the tree.
set -euo pipefail
cd "$(dirname "$0")/.."
tool=src/Tool/bin/Release/net11.0/coordination
silo=127.0.0.1:22911 zookeeper=127.0.0.1:22811
export COORDINATION_SERVERS=$silo
superuser=(--digest super:secret)
silo_options=(--client-port 22911 --http-port 0 --super-digest super:lK75jTNcA+U9vtVEw5vB51mj/w4=)

is_open() { (exec 3<>"/dev/tcp/127.0.0.1/$1") 2>/dev/null; }
for port in 22811 22812 22813 22911; do
  ! is_open $port || { echo "Port $port is in use" >&2; exit 1; }
done
work=$(mktemp -d)
stop() { kill -KILL "$@" && wait "$@" || true; } 2>/dev/null
trap 'stop $(jobs -p) ${relay:-}; rm -rf "$work"' EXIT
gcc -O2 -o "$work/zkload" bench/zkload.c

measure() { /usr/bin/time -f "$1: %e s, %M kB" "$tool" "${@:2}" >/dev/null; }
connect() { "$tool" ls / --servers "$1" --timeout 120 >/dev/null; }
fill() { "$work/zkload" -h "$1" -o create -c 50 -s 100 -n "$2" >/dev/null; }
write() { exec "$work/zkload" -h $silo -o set -c 50 -R writes -w 0 -t "$1" >"$work/writes"; }
report() { echo "$1: $(grep -o '"\(ops_per_s\|p999_ms\|max_ms\)":[0-9.]*' "$work/writes" | xargs)"; }
since() { LC_ALL=C printf '%s: %.2f s\n' "$1" "$((${EPOCHREALTIME//[.,]/} - ${2//[.,]/}))e-6"; }
resident() { awk "/$1/ { print \$2 }" "/proc/$silo_process/status"; }
start_silo() {
  "$tool" "$@" "${silo_options[@]}" >>"$work/silo.log" &
  silo_process=$!
  for _ in $(seq 12000); do is_open 22911 && break || sleep 0.01; done
  connect $silo
}
start_large_silo() { # FOLDER
  [[ -e $1 ]] && is_new=false || is_new=true
  start_silo serve --data-dir "$1"
  ! $is_new || fill $silo "${ZNODES:-5000000}"
  # It waits until the checkpoint has caught up.
  measure "backup without writes" backup "$work/backup" "${superuser[@]}"
}
start_zookeeper() { # NUMBER [OPTIONS]
  tests/Testing/zookeeper.sh --client-port "2281$1" --data-dir "$work/zookeeper$1" "${@:2}" >/dev/null 2>&1 &
  servers+=($!)
}
replace_zookeeper() { # NUMBER
  stop "${servers[$1 - 1]}"
  "$tool" serve --zoo-cfg "$work/zookeeper$1/zoo.cfg" --replace-zookeeper true --silo-port "2292$1" --gateway-port 0 \
    >>"$work/silo.log" 2>&1 &
}
walk() { # LABEL ROOT SERVERS
  local command
  for command in tree find du locks leaders jobs queues partitions; do
    measure "$command, $1" $command "$2" --servers "$3"
  done
  measure "grep, $1" grep value "$2" --servers "$3"
  measure "export, $1" export "$2" "$work/tree.json" --servers "$3"
  measure "diff, $1" diff "$work/tree.json" --servers "$3"
  measure "import, $1" import "$work/tree.json" --servers "$3"
  measure "cp, $1" cp "$2" /copied --servers "$3"
  measure "mirror, $1" mirror "$2" /copied --yes --servers "$3"
  measure "mv, $1" mv /copied /moved --servers "$3"
  measure "rm, $1" rm -r /moved --yes --servers "$3"
  rm "$work/tree.json"
}

case ${1:-} in
start)
  start_zookeeper 1 && connect $zookeeper
  start_silo serve --data-dir "$work/data"
  hyperfine -N -w 3 -r 15 "$tool ls /" "$tool ls / --servers $zookeeper" "/usr/share/zookeeper/bin/zkCli.sh -server $zookeeper ls /"
  ;;
trees)
  start_silo serve --data-dir "$work/data"
  gcc -O2 -pthread -o "$work/delay" bench/comparison/delay.c
  exec 3< <(exec "$work/delay" 10000 22911)
  relay=$!
  read -r delayed <&3
  folders=$((${ZNODES:-40000} / 4))
  for shape in flat nested; do
    # Each folder of the nested tree has three children.
    separator=$([[ $shape == flat ]] && echo - || echo /)
    { echo "/$shape: value" && seq $folders | sed "s|.*|/$shape/&|; s|.*|&\n&${separator}a\n&${separator}b\n&${separator}c|" |
      sed 's/$/: value/'; } | "$tool" import - >/dev/null
    walk "$shape, local" /$shape $silo
    walk "$shape, round trip of 20 ms" /$shape "127.0.0.1:$delayed"
    "$tool" rm -r /$shape --yes >/dev/null
  done
  ;;
backup)
  start_large_silo "${2:-$work/data}"
  for _ in 1 2 3; do
    (write 10)
    report "writes without a backup"
    rm "$work/backup"
    echo 5 >"/proc/$silo_process/clear_refs"
    before=$(resident VmRSS)
    write 3600 &
    writer=$!
    measure backup backup "$work/backup" "${superuser[@]}"
    kill $writer && wait $writer
    report "writes during the backup"
    echo "additional memory of the silo: $(($(resident VmHWM) - before)) kB"
  done
  ;;
verify)
  start_large_silo "${2:-$work/data}"
  measure verify verify "$work/backup"
  ;;
copy)
  start_silo serve --data-dir "$work/data"
  fill $silo "${ZNODES:-1000000}"
  measure export export /zkload "$work/tree.json"
  measure mirror mirror /zkload /mirrored --yes
  "$tool" create /imported >/dev/null
  measure import import "$work/tree.json" --servers $silo/imported
  ;;
migration)
  for znodes in ${ZNODES:-10000 1000000}; do
    rm -rf "$work"/{zookeeper?,followed,imported,back}
    servers=()
    for id in 1 2 3; do
      start_zookeeper $id --server-id $id --ensemble "$(printf 'server.%s=127.0.0.1:2388%s:2389%s\n' 1 1 1 2 2 2 3 3 3)"
    done
    connect $zookeeper && fill $zookeeper "$znodes"
    echo "$znodes znodes"
    start_silo migrate follow $zookeeper --data-dir "$work/followed"
    measure verify migrate verify $zookeeper
    stop "${servers[@]}"
    measure takeover migrate takeover "$work"/zookeeper?
    stop $silo_process
    began=$EPOCHREALTIME
    measure import migrate import "$work"/zookeeper? --data-dir "$work/imported"
    start_silo serve --data-dir "$work/imported"
    since "import until the first session" "$began"
    stop $silo_process
    measure export migrate export "$work/back" --data-dir "$work/imported"
  done
  ;;
switch)
  servers=()
  for id in 1 2 3; do
    start_zookeeper $id --server-id $id --ensemble "$(printf 'server.%s=127.0.0.1:2388%s:2389%s\n' 1 1 1 2 2 2 3 3 3)"
  done
  connect $zookeeper && fill $zookeeper "${ZNODES:-100000}"
  replace_zookeeper 1
  for _ in $(seq 600); do grep -q 'the switch needs' "$work/silo.log" && break || sleep 0.1; done
  connect 127.0.0.1:22812
  began=$EPOCHREALTIME
  replace_zookeeper 2
  connect 127.0.0.1:22811,127.0.0.1:22812
  since "stop of the second server until the first session" "$began"
  ;;
*) echo "usage: bench/tool.sh start|trees|backup [FOLDER]|verify [FOLDER]|copy|migration|switch" >&2 && exit 2 ;;
esac

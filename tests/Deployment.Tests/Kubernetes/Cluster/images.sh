#!/usr/bin/env bash
# Makes an image from this machine's programs, and loads it into the nodes of a cluster. Run it in the root of a built checkout.
#   images.sh FOLDER pause | coordination | scheduler | postgres | zookeeper
#   images.sh FOLDER released COMMIT TOOL    TOOL is the build of that commit's src/Tool. Its chart is put into FOLDER/released
# The files of the image remain in FOLDER/images/NAME.
set -euo pipefail
here=$(dirname "$(realpath "$0")") STATE=$1 name=$2
# shellcheck source=tests/Deployment.Tests/Kubernetes/Cluster/common.sh
. "$here/common.sh"
root=$STATE/images/$name libraries=/usr/lib/x86_64-linux-gnu
# The manual's example of a registry. No node can reach it, so it never pulls an image.
registry=registry.example.org

# Copies programs and libraries, with the libraries that they need.
copy() {
  { printf '%s\n' "$@" && { ldd "$@" 2>/dev/null || true; } | grep -oP '\s\K/\S+'; } | sort -u | xargs cp -Ln --parents -t "$root"
}

add_system() {
  local program
  mkdir -p "$root"/{usr/{bin,lib,lib64,local/bin},sbin,etc}
  ln -s usr/{bin,lib,lib64} "$root"
  install -d -m 1777 "$root/tmp"
  printf '%s\n' root:x:0:0::/:/bin/sh app:x:1654:1654::/home/app:/bin/sh zookeeper:x:1000:1000::/:/bin/sh >"$root/etc/passwd"
  printf '%s\n' root:x:0: app:x:1654: zookeeper:x:1000: >"$root/etc/group"
  copy "$(command -v busybox)"
  for program in $(busybox --list); do
    [[ -e $root/usr/bin/$program ]] || ln -s "$(command -v busybox)" "$root/usr/bin/$program"
  done
  install "$(command -v tini-static)" "$root/sbin/tini"
}

add_dotnet() {
  mkdir -p "$root/usr/share/dotnet"
  cp -r "$(dirname "$(realpath "$(command -v dotnet)")")"/{dotnet,host,shared} "$root/usr/share/dotnet"
  ln -s ../share/dotnet/dotnet "$root/usr/bin"
  copy $libraries/lib{stdc++.so.6,ssl.so.3,dl.so.2,pthread.so.0,rt.so.1,gssapi_krb5.so.2}
}

# copy_build SOURCE TARGET leaves out the native libraries of other platforms.
copy_build() {
  mkdir -p "$2/runtimes"
  tar -C "$1" --exclude ./runtimes --exclude ./publish -c . | tar -C "$2" -x
  cp -r "$1/runtimes/linux-x64" "$2/runtimes"
}

# load TAG USER FOLDER ENTRYPOINT [VARIABLE]..., where ENTRYPOINT is JSON.
load() {
  local work=$root.archive variables node
  variables=$(printf ',"%s"' PATH=/usr/local/bin:/usr/bin:/sbin "${@:5}")
  mkdir "$work"
  tar -C "$root" --numeric-owner -cf "$work/layer" .
  cat >"$work/config.json" <<END
{"architecture": "amd64", "os": "linux", "config": {"User": "$2", "WorkingDir": "$3", "Entrypoint": $4, "Env": [${variables#,}]},
  "rootfs": {"type": "layers", "diff_ids": ["sha256:$(openssl dgst -sha256 -r "$work/layer" | cut -c-64)"]}}
END
  echo "[{\"Config\": \"config.json\", \"RepoTags\": [\"$1\"], \"Layers\": [\"layer\"]}]" >"$work/manifest.json"
  for node in "${nodes[@]}"; do
    tar -C "$work" -c layer config.json manifest.json |
      "$here/cluster.sh" run "$STATE" ctr --address "$STATE/$node/containerd.sock" --namespace k8s.io images import -
  done
  rm -r "$work"
}

instruction() { sed -n "s/^$2 //p" "$1" | tail -n 1; }

# load_dotnet TAG DOCKERFILE takes the settings of a Dockerfile, and those of its base image.
load_dotnet() {
  local variables
  add_system
  add_dotnet
  read -ra variables <<<"$(instruction "$2" ENV)"
  load "$1" 1654 "$(instruction <(tac "$2" | sed '/^FROM /q') WORKDIR)" "$(instruction "$2" ENTRYPOINT)" "${variables[@]}" \
    APP_UID=1654 ASPNETCORE_HTTP_PORTS=8080 DOTNET_RUNNING_IN_CONTAINER=true DOTNET_SYSTEM_GLOBALIZATION_INVARIANT=true
}

# load_silo CHECKOUT
load_silo() {
  install -d -o 1654 "$root/data"
  load_dotnet "$registry/coordination:$(grep -oP '<Version>\K[^<]+' "$1/Directory.Build.props")" "$1/Dockerfile"
}

pause() {
  add_system
  load pause:1 65535 / '["/sbin/tini", "--", "/bin/sleep", "999999999"]'
}

coordination() {
  grep -qxF 'RUN sh docker/publish.sh /image linux-musl' Dockerfile
  grep -qxF 'COPY --from=build /image /' Dockerfile
  # Two clusters can start at once, and would both write to src/Tool/obj.
  flock --close --wait 300 src/Tool sh docker/publish.sh "$root" linux --no-build
  load_silo .
}

released() {
  local source=$STATE/released
  mkdir "$source"
  git archive "$1" Dockerfile Directory.Build.props docker deploy | tar -x -C "$source"
  copy_build "$2" "$root/silo"
  install -D "$source/docker/coordination.sh" "$root/usr/local/bin/coordination"
  install -m 644 "$source"/docker/{entrypoint,healthcheck}.sh "$root"
  load_silo "$source"
}

scheduler() {
  copy_build samples/Scheduler/bin/Release/net11.0 "$root/scheduler"
  load_dotnet scheduler:1 samples/Scheduler/Dockerfile
}

postgres() {
  local programs
  programs=$(printf '%s\n' /usr/lib/postgresql/*/bin | sort -V | tail -n 1)
  add_system
  copy "$programs"/{postgres,initdb,pg_isready} "${programs%/bin}"/lib/{plpgsql,dict_snowball}.so
  cp -r --parents /usr/share/{postgresql,zoneinfo} "$root"
  install /dev/stdin "$root/start" <<END
#!/bin/sh -e
export PATH=$programs:\$PATH PGDATA=/tmp/data
echo "\$POSTGRES_PASSWORD" >/tmp/password
initdb --encoding UTF8 --username coordination --pwfile /tmp/password --no-sync
echo 'host all all all scram-sha-256' >>/tmp/data/pg_hba.conf
echo 'CREATE DATABASE coordination' | postgres --single postgres
exec postgres -h '*' -k /tmp
END
  load postgres:1 1654 / '["/start"]'
}

# It has the folders, the user and the main variables of the official image. It also has .NET, which the release's archive would
# bring along: FOLDER/opt/coordination stands in for that archive.
zookeeper() {
  copy_build src/Tool/bin/Release/net11.0 "$STATE/opt/coordination"
  add_system
  add_dotnet
  copy /bin/bash $libraries/libz.so.1
  mkdir "$root"/{java,jars}
  install -d -o 1000 -g 1000 "$root"/{conf,data,datalog,logs}
  tar -C "$(dirname "$(realpath "$(command -v java)")")/.." -ch --exclude src.zip --exclude '*.jsa' bin conf lib |
    tar -C "$root/java" -x
  cp -L /usr/share/java/{zookeeper{,-jute},slf4j-{api,simple},commons-{cli,io},metrics-core,snappy-java}.jar \
    /usr/share/java/netty-{buffer,codec,common,handler,transport}.jar "$root/jars"
  install /dev/stdin "$root/docker-entrypoint.sh" <<'END'
#!/bin/sh -e
printf '%s\n' "dataDir=$ZOO_DATA_DIR" "dataLogDir=$ZOO_DATA_LOG_DIR" tickTime=2000 initLimit=5 syncLimit=2 maxClientCnxns=60 \
  "4lw.commands.whitelist=${ZOO_4LW_COMMANDS_WHITELIST:-srvr}" $ZOO_SERVERS >/conf/zoo.cfg
[ -e "$ZOO_DATA_DIR/myid" ] || echo "${ZOO_MY_ID:-1}" >"$ZOO_DATA_DIR/myid"
exec "$@"
END
  install /dev/stdin "$root/usr/bin/zkServer.sh" <<'END'
#!/bin/sh
exec /java/bin/java -Xmx256m -XX:TieredStopAtLevel=1 -Dzookeeper.admin.enableServer=false -cp '/jars/*' \
  org.apache.zookeeper.server.quorum.QuorumPeerMain /conf/zoo.cfg
END
  load zookeeper:3.8 0 / '["/docker-entrypoint.sh"]' ZOO_CONF_DIR=/conf ZOO_DATA_DIR=/data ZOO_DATA_LOG_DIR=/datalog
}

"${@:2}"

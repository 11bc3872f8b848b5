#!/usr/bin/env bash
# Apache ZooKeeper (Debian packages zookeeper, libzookeeper-java) under the silo's command line, to try the tests on:
#
#   COORDINATION_TEST_COMMAND=$PWD/tests/Testing/zookeeper.sh dotnet test -c Release tests/ZooKeeperFrontend.Tests
#
# COORDINATION_NEWER_JARS names a folder whose libraries replace Debian's, for another version of ZooKeeper.
#
# By hand, for COORDINATION_TEST_SERVER:   tests/Testing/zookeeper.sh --client-port 2181 --data-dir DIR
set -euo pipefail
port="" data="" tick=2000 properties=() settings=() id="" http=0 main=ZooKeeperServerMain
while [ $# -gt 0 ]; do
  case $1 in
    --client-port) port=$2 ;;
    --data-dir) data=$2 ;;
    --tick-time) tick=$2 ;;
    --min-session-timeout) settings+=("minSessionTimeout=$2") ;;
    --max-session-timeout) settings+=("maxSessionTimeout=$2") ;;
    --server-id) id=$2 ;;
    --ensemble) settings+=("$2" initLimit=30 syncLimit=15) main=quorum.QuorumPeerMain ;; # the server.N lines
    --sasl-users-file) properties+=("-Djava.security.auth.login.config=$2" -Dzookeeper.authProvider.sasl=org.apache.zookeeper.server.auth.SASLAuthenticationProvider) ;;
    --super-digest) properties+=("-Dzookeeper.DigestAuthenticationProvider.superDigest=$2") ;;
    --super-user) properties+=("-Dzookeeper.superUser=$2") ;;
    --secure-client-port) settings+=("secureClientPort=$2" secureClientPortAddress=127.0.0.1 serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory) ;;
    --tls-key-store) settings+=("ssl.keyStore.location=$2") ;;
    --tls-trust) settings+=("ssl.trustStore.location=$2") ;;
    --http-port) http=$2 ;;
    --read-only-mode) properties+=("-Dreadonlymode.enabled=$2") ;;
    --four-letter-words | --max-client-connections) ;; # all, and any number
    --cluster | --silo-address | --silo-port | --gateway-port | --silo-lease) ;; # only silos have Orleans
    *) echo "zookeeper.sh: unknown option $1" >&2; exit 2 ;;
  esac
  shift 2
done
[ -n "$port" ] && [ -n "$data" ] || { echo "usage: zookeeper.sh --client-port N --data-dir DIR [--tick-time MS]" >&2; exit 2; }
[ "$http" = 0 ] || settings+=(admin.enableServer=true admin.serverAddress=127.0.0.1 "admin.serverPort=$http")
mkdir -p "$data"
cat >"$data/zoo.cfg" <<CONFIG
tickTime=$tick
dataDir=$data
clientPort=$port
clientPortAddress=127.0.0.1
maxClientCnxns=0
admin.enableServer=false
4lw.commands.whitelist=*
extendedTypesEnabled=true
$(printf '%s\n' "${settings[@]}")
CONFIG
[ -z "$id" ] || echo "$id" >"$data/myid"
jars=/usr/share/java
classpath=$(printf "$jars/%s.jar:" zookeeper zookeeper-jute slf4j-api slf4j-simple netty-handler netty-transport netty-common netty-buffer netty-codec netty-resolver netty-transport-native-epoll netty-transport-native-unix-common snappy-java metrics-core commons-cli jackson-core jackson-databind jackson-annotations)
classpath+=$jars/servlet-api.jar:$jars/jetty9-util-ajax.jar
exec java -Xmx1g -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Dorg.slf4j.simpleLogger.defaultLogLevel=warn "${properties[@]}" \
  -Dzookeeper.enforceQuota=true \
  -cp "${COORDINATION_NEWER_JARS:+$COORDINATION_NEWER_JARS/*:}$classpath" "org.apache.zookeeper.server.$main" "$data/zoo.cfg"

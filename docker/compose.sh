# shellcheck shell=sh
# The variables that a Compose file cannot contain, because they are known only in the running container. The silo, the tool and
# the health check read this file. A variable that is already set stays as it is.

# Docker's DNS answers CONTAINER.NETWORK with the container's address in that network, which can change at each start.
inner_address=$(nslookup -type=a "$(hostname).$SILO_INNER_NETWORK." |
  awk '/^Name:/ { is_answer = 1 } is_answer && /^Address/ { print $2; exit }')
if [ -z "$inner_address" ]; then
  echo "coordination: this container has no IPv4 address in SILO_INNER_NETWORK, which is $SILO_INNER_NETWORK" >&2
  exit 1
fi
export COORDINATION_SILO_ADDRESS="${COORDINATION_SILO_ADDRESS:-$inner_address}"
export COORDINATION_ENSEMBLE_ADDRESS="${COORDINATION_ENSEMBLE_ADDRESS:-$inner_address}"
export COORDINATION_HTTP_ADDRESS="${COORDINATION_HTTP_ADDRESS:-$inner_address}"
export COORDINATION_ADVERTISED_GATEWAY_ADDRESS="${COORDINATION_ADVERTISED_GATEWAY_ADDRESS:-$(hostname)}"
# The tool's --admin-port is on the host of its server, so that must be the address of HTTP.
if [ "${COORDINATION_CLIENT_ADDRESS-0.0.0.0}" = 0.0.0.0 ]; then
  export COORDINATION_SERVERS="${COORDINATION_SERVERS:-$inner_address:${COORDINATION_CLIENT_PORT:-2181}}"
fi

[ ! -e /secrets/database ] || export PGPASSWORD="${PGPASSWORD:-$(cat /secrets/database)}"

if [ -z "${COORDINATION_SUPER_DIGEST:-}" ] && [ "${COORDINATION_DIGEST_ALGORITHM:-SHA1}" = SHA1 ]; then
  login=$(cat "$SILO_SUPERUSER_FILE") || exit 1
  hash=$(printf %s "$login" | sha1sum | cut -d ' ' -f 1 | xxd -r -p | base64)
  export COORDINATION_SUPER_DIGEST="${login%%:*}:$hash"
  if [ -z "${COORDINATION_DIGEST:-}" ]; then
    # The tool sends this login only to the silos of this cluster.
    own_hosts="localhost,127.0.0.1,$inner_address,$(hostname),silo1,silo2,silo3,silo1-inner,silo2-inner,silo3-inner"
    export COORDINATION_DIGEST="$login" COORDINATION_DIGEST_HOSTS="${COORDINATION_DIGEST_HOSTS:-$own_hosts}"
  fi
fi

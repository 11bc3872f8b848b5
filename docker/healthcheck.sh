#!/bin/sh
# Succeeds if the silo of this container is ready, and has started Orleans. Written for BusyBox's wget, which ignores no_proxy.
# With --or-draining, it succeeds for every silo that serves and votes: also while it drains, or while it starts Orleans.

# shellcheck source=/dev/null
[ -z "${SILO_INNER_NETWORK:-}" ] || . /compose.sh
host=${COORDINATION_HTTP_ADDRESS:-127.0.0.1}
case $host in
  0.0.0.0 | :: | '[::]') host=127.0.0.1 ;;
  \[*) ;;
  *:*) host="[$host]" ;;
esac
address=$host:${COORDINATION_HTTP_PORT:-8080}
# A silo with a zoo.cfg writes this file.
[ ! -s "${SILO_HEALTH_FILE:-}" ] || address=$(cat "$SILO_HEALTH_FILE")

# A settings file can enable TLS, too, so both are tried. The likely one is first, because the silo logs each failed handshake.
schemes='http https'
case ${COORDINATION_HTTP_TLS:-} in
  [Tt][Rr][Uu][Ee]) schemes='https http' ;;
  '') grep -qs -e --http-tls /proc/1/cmdline && schemes='https http' ;;
esac

# The certificate is for the silo's public name. The request contains no secret, and does not leave the container.
get() { wget -q -Y off --no-check-certificate -O - "$scheme://$address$1"; }

for scheme in $schemes; do
  if text=$(get /healthz/ready); then
    [ "${1:-}" = --or-draining ] && exit 0
    echo "$text" | grep '^starting:' && exit 1
    exit 0
  fi
  # This wget does not print the text of a 503, which names the cause.
  [ "${1:-}" = --or-draining ] && [ "$(get /metrics | grep -cxE '(draining|serving_clients) 1')" = 2 ] && exit 0
done
exit 1

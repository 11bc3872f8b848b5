#!/bin/sh
# Fills the volumes of a Compose file before its silos start: the certificates, and the passwords in /secrets.
# $1 is the mode: postgresql, with the database's volume at /database, or ensemble, with the first server's at /data.
set -eu
umask 077
silo_user=1654

fail() {
  echo "coordination: $*" >&2
  exit 1
}

# store NAME VALUE. A silo that starts meanwhile, or after a power failure, never reads a part of a value.
store() {
  printf '%s\n' "$2" >/secrets/new
  chown $silo_user /secrets/new
  sync /secrets/new
  mv /secrets/new "/secrets/$1"
  sync /secrets
}

are_empty() {
  files=$(find "$@" -mindepth 1 -maxdepth 1 ! -name lost+found) || fail "cannot read $*"
  [ -z "$files" ]
}

prepare_database() {
  password=${COORDINATION_PASSWORD:-}
  if [ -z "$password" ]; then
    [ ! -s /secrets/database ] || return 0
    are_empty /database || fail "the database has data, but its password is not stored. Start once with COORDINATION_PASSWORD" \
      "set to that password. If it is lost, see docs/operate/deployment.md#passwords"
    password=$(openssl rand -hex 24)
  elif [ "$(printf %s "$password" | tr -d '\r\n')" != "$password" ]; then
    fail "COORDINATION_PASSWORD contains a line break"
  elif [ -s /secrets/database ] && [ "$password" != "$(cat /secrets/database)" ] && ! are_empty /database; then
    echo "coordination: COORDINATION_PASSWORD replaces the stored password. It does not change the one in PostgreSQL:" \
      "see docs/operate/deployment.md#docker-compose" >&2
    # A mistyped variable must not destroy the only copy of a generated password.
    [ -e /secrets/database.first ] || store database.first "$(cat /secrets/database)"
  fi
  store database "$password"
}

# Only if all volumes are new. Servers that have lost their data volumes must not begin a second ensemble.
permit_bootstrap() {
  are_empty /secrets /certificates /data || return 0
  chown $silo_user /data
  install -m 600 -o $silo_user /dev/null /data/founding
  sync /data
}

case ${1:-} in
  postgresql) prepare_database ;;
  ensemble) permit_bootstrap ;;
  *) fail "the mode is '${1:-}', but must be postgresql or ensemble" ;;
esac
if [ ! -s /secrets/superuser ]; then
  password=$(openssl rand -hex 16)
  store superuser "super:$password"
fi
sh "$(dirname "$0")/certificates.sh" /certificates coordination $silo_user /client

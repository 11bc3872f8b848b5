#!/bin/sh
# shellcheck source=/dev/null
[ -z "${SILO_INNER_NETWORK:-}" ] || . /compose.sh
exec dotnet /silo/coordination.dll "$@"

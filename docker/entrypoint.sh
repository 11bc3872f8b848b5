#!/bin/sh
# The arguments of a container are options of the silo, or a command of the tool such as `backup`.

# The process 1 inherits the orphans of health checks, and .NET does not reap them. This line is not the Dockerfile's entry point,
# because the chart replaces that.
[ $$ != 1 ] || exec /sbin/tini -- sh "$0" "$@"

case ${1:--} in
  -*) ;;
  coordination) exec "$@" ;;
  *) exec coordination "$@" ;;
esac

if [ -n "${SILO_INNER_NETWORK:-}" ]; then
  # shellcheck source=/dev/null
  . /compose.sh
  # The subshell ends at once, so that the script is no child of the silo.
  [ -z "${COORDINATION_ENSEMBLE:-}" ] || (sh /readdress.sh &)
fi
exec dotnet /silo/Coordination.Silo.dll "$@"

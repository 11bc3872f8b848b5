#!/bin/sh
# Writes the files of the image into the new folder $1, for this machine's processor and the system $2: linux-musl (Alpine) or
# linux. Further arguments are for `dotnet publish`.
set -eu
source=$(dirname "$0")
image=$1
case $(uname -m) in
  x86_64) platform=$2-x64 ;;
  aarch64) platform=$2-arm64 ;;
  arm*) platform=$2-arm ;;
  *) echo "$0: the processor $(uname -m) is not supported" >&2 && exit 1 ;;
esac
shift 2

mkdir "$image"
# The tool contains the silo, and its Release build is precompiled for this processor.
dotnet publish "$source/../src/Tool" -c Release -p:UseAppHost=false -o "$image/silo" "$@"
if [ ! -d "$image/silo/runtimes/$platform" ]; then
  echo "$0: SQLite has no native library for $platform" >&2
  exit 1
fi
if [ ! -f "$image/silo/Coordination.Silo.deps.json" ]; then
  echo "$0: Coordination.Silo.deps.json was not published, so the silo would not find SQLite" >&2
  exit 1
fi
find "$image/silo/runtimes" -mindepth 1 -maxdepth 1 ! -name "$platform" -exec rm -r {} +

install -D -m 755 "$source/coordination.sh" "$image/usr/local/bin/coordination"
install -m 644 "$source/entrypoint.sh" "$source/healthcheck.sh" "$source/compose.sh" "$source/readdress.sh" "$image"

#!/usr/bin/env bash
# Unpacks the Linux archive $1 into the new folder $2, and adds only the libraries that docs/start/install.md requires.
set -euo pipefail
mkdir -p "$2"/{opt/coordination,proc,dev,tmp,data}
tar -xzf "$1" -C "$2/opt/coordination" --strip-components 1
chmod 1777 "$2/tmp" "$2/data"
for name in libstdc++.so.6 libssl.so.3 libdl.so.2 libpthread.so.0 librt.so.1; do
  library=$(/sbin/ldconfig -p | awk -v name="$name" '$1 == name && !found++ { print $NF }')
  { echo "$library" && ldd "$library" | grep -o '/[^ ]*'; } | xargs cp -L --parents -t "$2"
done

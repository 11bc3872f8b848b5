#!/usr/bin/env bash
# Makes the pictures of docs/operate/console.md, after dotnet build -c Release. Needs chromium and pngquant.
# With a folder as the argument, it leaves the pictures of all pages there, in both colors and both widths.
set -euo pipefail
if (($# > 0)); then
  all=$(realpath "$1")
else
  all=$(mktemp -d)
  trap 'rm -rf "$all"' EXIT
fi
cd "$(dirname "$0")"
COORDINATION_TESTS=all COORDINATION_SCREENSHOTS=$all \
  dotnet test -c Release --no-build ../../tests/WebConsole.Tests --filter "FullyQualifiedName~AppearanceTests&DisplayName~Silo"
for picture in tree-light history-light jobs-light workflow-light cluster-dark; do
  pngquant --force --strip --nofs --output "${picture%-*}.png" 48 "$all/silo-$picture-1200.png"
done
pngquant --force --strip --nofs --output top.png 48 "$all/silo-top-light-1200.png"
pngquant --force --strip --nofs --output locks.png 48 "$all/silo-locks-problem-light-1200.png"

#!/usr/bin/env bash
# Builds a release into a new folder: deploy/release.sh FOLDER [PART]...
# A part is "packages", "chart", or the platform of an archive. It needs the .NET SDK, Helm for the chart, and zip for Windows.
set -euo pipefail
if (($# == 0)) || [[ $1 == -* ]]; then
  echo "usage: $0 FOLDER [packages | chart | PLATFORM]..." >&2
  exit 2
fi
parts=("${@:2}")
((${#parts[@]})) || parts=(packages chart linux-x64 linux-arm64 osx-x64 osx-arm64 win-x64)

need() { command -v "$1" >/dev/null || { echo "$0: the part $2 needs the program $1" >&2 && exit 1; }; }
for part in "${parts[@]}"; do
  case $part in
    chart) need helm "$part" ;;
    win-*) need dotnet "$part" && need zip "$part" ;;
    packages | linux-* | osx-*) need dotnet "$part" ;;
    *) echo "$0: $part is no part; use packages, chart, or a platform such as linux-x64" >&2 && exit 2 ;;
  esac
done

# It must be new, because the checksums cover all its files.
mkdir "$1"
output=$(cd "$1" && pwd)
cd "$(dirname "$0")/.."
version=$(sed -nE 's|.*<Version>(.+)</Version>.*|\1|p' Directory.Build.props)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
# Puts the commit into the assemblies, and Source Link into their symbols.
export ContinuousIntegrationBuild=true

archive() {
  local name=coordination-$version-$1
  # The ordinary build compiles ahead of time only for this machine, so the SDK does it here. A separate folder keeps the restore
  # for a platform out of that build.
  dotnet publish src/Tool -c Release -r "$1" --self-contained -o "$work/$name" --artifacts-path "$work/build" \
    -p:CompileReadyToRun=false -p:PublishReadyToRun=true -p:RunAnalyzers=false
  cp LICENSE deploy/systemd/coordination.service "$work/$name"
  case $1 in
    win-*) (cd "$work" && zip -qr "$output/$name.zip" "$name") ;;
    *) tar -C "$work" --owner=0 --group=0 -czf "$output/$name.tar.gz" "$name" ;;
  esac
  rm -r "${work:?}/$name"
}

for part in "${parts[@]}"; do
  case $part in
    packages)
      dotnet pack -c Release -o "$output"
      dotnet pack src/Aspire.Hosting -c Release -o "$output"
      ;;
    chart) helm package deploy/helm/coordination --destination "$output" ;;
    *) archive "$part" ;;
  esac
done

cd "$output"
sha256sum -- * >"$work/SHA256SUMS"
mv "$work/SHA256SUMS" .
cat SHA256SUMS

#!/usr/bin/env bash
# Builds a release into a new folder: deploy/release.sh FOLDER [PART]...
# A part is "packages", "chart", or the platform of an archive. It needs the .NET SDK, Helm for the chart, and zip for Windows.
# The tool's package is precompiled for the named platforms, or for all if none is named.
set -euo pipefail
if (($# == 0)) || [[ $1 == -* ]]; then
  echo "usage: $0 FOLDER [packages | chart | PLATFORM]..." >&2
  exit 2
fi
parts=("${@:2}")
all_platforms=(linux-x64 linux-arm64 osx-x64 osx-arm64 win-x64)
((${#parts[@]})) || parts=(packages chart "${all_platforms[@]}")
platforms=()

need() { command -v "$1" >/dev/null || { echo "$0: the part $2 needs the program $1" >&2 && exit 1; }; }
for part in "${parts[@]}"; do
  case $part in
    chart) need helm "$part" ;;
    packages) need dotnet "$part" ;;
    win-*) need dotnet "$part" && need zip "$part" && platforms+=("$part") ;;
    linux-* | osx-*) need dotnet "$part" && platforms+=("$part") ;;
    *) echo "$0: $part is no part; use packages, chart, or a platform such as linux-x64" >&2 && exit 2 ;;
  esac
done
((${#platforms[@]})) || platforms=("${all_platforms[@]}")

# It must be new, because the checksums cover all its files.
mkdir "$1"
output=$(cd "$1" && pwd)
cd "$(dirname "$0")/.."
version=$(sed -nE 's|.*<Version>(.+)</Version>.*|\1|p' Directory.Build.props)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
# Puts the commit into the assemblies, and Source Link into their symbols.
export ContinuousIntegrationBuild=true

# The ordinary build compiles ahead of time only for this machine, so the SDK does it here. A separate folder keeps the restore for
# a platform out of that build.
precompiled=(-c Release --artifacts-path "$work/build" -p:CompileReadyToRun=false -p:RunAnalyzers=false)

archive() {
  local name=coordination-$version-$1
  dotnet publish src/Tool "${precompiled[@]}" -p:PublishReadyToRun=true -r "$1" --self-contained -o "$work/$name"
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
      # It replaces the portable Coordination.Tool by one that only names the package for each platform.
      rm "$output/Coordination.Tool.$version.nupkg"
      dotnet pack src/Tool "${precompiled[@]}" -p:ToolPlatforms="${platforms[*]}" -o "$output"
      ;;
    chart) helm package deploy/helm/coordination --destination "$output" ;;
    *) archive "$part" ;;
  esac
done

cd "$output"
sha256sum -- * >"$work/SHA256SUMS"
mv "$work/SHA256SUMS" .
cat SHA256SUMS

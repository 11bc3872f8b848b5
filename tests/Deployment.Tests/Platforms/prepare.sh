#!/usr/bin/env bash
# Installs .NET $2 for the platform $1 (win-x64 or linux-arm64) into the working folder, with what its emulator needs.
set -euo pipefail
platform=$1 version=$2

cat >download.csproj <<END
<Project Sdk="Microsoft.NET.Sdk">
  <PropertyGroup><TargetFramework>net${version%.*}</TargetFramework></PropertyGroup>
  <ItemGroup>
    <PackageDownload Include="Microsoft.NETCore.App.Host.$platform" Version="[$version]" />
    <PackageDownload Include="Microsoft.NETCore.App.Runtime.$platform" Version="[$version]" />
    <PackageDownload Include="Microsoft.AspNetCore.App.Runtime.$platform" Version="[$version]" />
  </ItemGroup>
</Project>
END
dotnet restore
cache=${NUGET_PACKAGES:-$HOME/.nuget/packages}
install -D -t "shared/Microsoft.NETCore.App/$version" \
  "$cache/microsoft.netcore.app.runtime.$platform/$version"/runtimes/*/{lib/*,native}/*
install -D -t "shared/Microsoft.AspNetCore.App/$version" \
  "$cache/microsoft.aspnetcore.app.runtime.$platform/$version"/runtimes/*/lib/*/*
install -D -t "host/fxr/$version" shared/Microsoft.NETCore.App/*/*hostfxr.*
install "$cache/microsoft.netcore.app.host.$platform/$version"/runtimes/*/native/apphost* apphost

if [[ $platform == win-* ]]; then
  export WINEPREFIX=$PWD/wine
  mkdir "$WINEPREFIX"
  # Wine's services keep the output of the program that starts them open, so they start here, and stay.
  wineserver --persistent=600 </dev/null >wine.log 2>&1
  # The overrides prevent downloads of Mono and Gecko.
  WINEDLLOVERRIDES='mscoree,mshtml=' wine wineboot --init </dev/null >>wine.log 2>&1 || { cat wine.log && exit 1; }
else
  # With its own lists, apt changes nothing on this machine.
  mkdir -p apt/lists/partial
  apt=(apt-get -qq -o APT::Architecture=arm64 -o APT::Architectures=arm64 -o "Dir::State=$PWD/apt" -o "Dir::Cache=$PWD/apt")
  "${apt[@]}" update
  "${apt[@]}" download libc6 libgcc-s1 libssl3 libstdc++6
  for package in *.deb; do dpkg-deb --extract "$package" root; done
fi

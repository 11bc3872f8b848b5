#!/usr/bin/env bash
# A Debian system in the folder $2/root that has only the .NET SDK, and a user with a copy of this checkout in ~/coordination.
#   machine.sh create FOLDER               builds it, and fills this machine's NuGet cache, which is its only source of packages
#   machine.sh boot FOLDER SDK CACHE       runs it until standard input ends, with its own mounts, network and processes
#   machine.sh run FOLDER SCRIPT           runs lines of bash there as the user
#   machine.sh allow-sudo FOLDER           installs sudo, and lets the user run it without a password
#   machine.sh download FOLDER PACKAGE...  downloads Debian packages, which apt then installs there without a network
# All mounts are in private namespaces. So none outlives a crash, and deleting the folder cannot reach this machine's files.
set -euo pipefail
action=$1 folder=$2 root=$2/root user=newcomer
shift 2
checkout=$(cd "$(dirname "$0")/../../.." && pwd)
# What Microsoft lists for .NET on Debian, without what every Debian has. apt finds the version of ICU.
libraries=(ca-certificates libgssapi-krb5-2 '^libicu[0-9]+$' libssl3 libstdc++6 tzdata)

case $action in
  create | allow-sudo | download)
    if [[ ${UNSHARED:-} != "$root" ]]; then
      UNSHARED=$root exec unshare --mount --propagation private bash "$0" "$action" "$folder" "$@"
    fi
    ;;
esac

# Runs apt in the root, but in this machine's network.
apt_get() {
  mount --bind -o ro /etc/hosts "$root/etc/hosts"
  LC_ALL=C.UTF-8 DEBIAN_FRONTEND=noninteractive chroot "$root" apt-get -qq "$@"
  umount "$root/etc/hosts"
}

install_debian() {
  local suite mirror
  suite=$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)
  # shellcheck disable=SC2016 # apt expands it.
  mirror=$(apt-get indextargets --no-release-info --format '$(REPO_URI)' "Release: $suite" 'Component: main' | sed -n 1p)
  debootstrap --variant=minbase "$suite" "$root" "$mirror"
  echo "127.0.0.1 localhost $(uname -n)" >"$root/etc/hosts"
  {
    apt-config dump | sed -nE '/^Acquire::(Check-|https?::)/p'
    echo 'APT::Get::Assume-Yes "true";'
  } >"$root/etc/apt/apt.conf.d/90test"
  apt_get update
  apt_get install --no-install-recommends "${libraries[@]}"
  mkdir "$root"/{usr/share/dotnet,mnt/cache,srv/nuget}
  ln -s ../share/dotnet/dotnet "$root/usr/bin"
}

# .ci/run names an archive, through which the machines of one run share one installation.
install_or_copy_debian() (
  archive=${COORDINATION_DEBIAN_ARCHIVE:-$folder/debian.tar}
  exec 9>"$archive.lock"
  flock --verbose --wait 1800 9
  if [[ -f $archive ]]; then
    mkdir "$root"
    tar -C "$root" --numeric-owner -xf "$archive"
  else
    install_debian 9>&-
    tar -C "$root" --numeric-owner --one-file-system -cf "$archive.new" .
    mv "$archive.new" "$archive"
  fi
)

add_user() {
  local home=$root/home/$user
  chroot "$root" useradd --create-home --shell /bin/bash "$user"
  mkdir -p "$home"/{coordination,.nuget/NuGet}
  git -C "$checkout" ls-files -z --cached --others --exclude-standard |
    tar -C "$checkout" -c --null --ignore-failed-read -T - | tar -C "$home/coordination" -x
  # The manual's nuget.config maps other packages to a source of this name.
  echo '<configuration><packageSources><add key="nuget.org" value="/srv/nuget" /></packageSources></configuration>' \
    >"$home/.nuget/NuGet/NuGet.Config"
  chroot "$root" chown -R "$user:" "/home/$user"
}

# The SDK needs further packages for a self-contained program, and for a program in one file.
fill_cache() {
  local restore=(dotnet restore --disable-build-servers --artifacts-path "$folder/restored")
  "${restore[@]}" "$checkout/Coordination.sln"
  "${restore[@]}" "$checkout/src/Tool" --use-current-runtime -p:SelfContained=true -p:PublishReadyToRun=true
  echo 'return;' >"$folder/empty.cs"
  XDG_DATA_HOME=$folder "${restore[@]}" "$folder/empty.cs"
}

case $action in
  create)
    install_or_copy_debian
    add_user
    fill_cache
    ;;
  boot)
    echo $$ >"$folder/pid"
    exec unshare --mount --propagation private --net --ipc --pid --kill-child bash "$0" init "$folder" "$@"
    ;;
  init)
    mount --bind "$root" "$root"
    mount -t proc proc "$root/proc"
    mount -t sysfs -o ro sysfs "$root/sys"
    mount -t tmpfs tmpfs "$root/dev/shm"
    mount -t devpts -o ptmxmode=666 devpts "$root/dev/pts"
    mount --bind -o ro "$1" "$root/usr/share/dotnet"
    mount --bind -o ro "$2" "$root/mnt/cache"
    # Cached packages of this repository would hide those that a page builds.
    find "$2" -mindepth 1 -maxdepth 1 ! -name 'coordination.*' -printf '/mnt/cache/%f\0' | xargs -0 ln -s -t "$root/srv/nuget"
    ip link set lo up
    echo booted
    # This shell is the first process: it reaps orphans, and its end kills all others.
    cat
    ;;
  run)
    ns=/proc/$(<"$folder/pid")/ns
    # Nodes of MSBuild would keep the output open after the command has ended.
    exec nsenter --mount="$ns/mnt" --net="$ns/net" --ipc="$ns/ipc" --pid="$ns/pid_for_children" \
      chroot "$root" setpriv --reuid "$user" --regid "$user" --init-groups --reset-env \
      env --default-signal --chdir "/home/$user/coordination" LANG=C.UTF-8 \
      MSBUILDDISABLENODEREUSE=1 DOTNET_CLI_TELEMETRY_OPTOUT=1 NUGET_CERT_REVOCATION_MODE=offline \
      setsid bash -ec "$1" </dev/null
    ;;
  allow-sudo)
    apt_get install --no-install-recommends sudo
    echo "$user ALL=(ALL) NOPASSWD: ALL" >"$root/etc/sudoers.d/$user"
    ;;
  download) apt_get install --download-only "$@" ;;
  *) echo "$0: unknown action $action" >&2 && exit 2 ;;
esac

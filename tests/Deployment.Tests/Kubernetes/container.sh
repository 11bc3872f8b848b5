#!/bin/sh
# Runs a command in the read-only root $1 as the user $2, in the folder $3. Mounts follow as SOURCE TARGET ro|rw, then "--" and the
# command. The process keeps its id, so signals reach the command.
set -eu
if [ "$1" != --unshared ]; then
  # No mount may outlive the process: the test deletes the root with all its content.
  exec unshare --mount --propagation private sh "$0" --unshared "$@"
fi
root=$2 user=$3 folder=$4
shift 4
mount --bind "$root" "$root"
mount -t proc proc "$root/proc"
while [ "$1" != -- ]; do
  if [ -d "$1" ]; then mkdir -p "$root$2"; else touch "$root$2"; fi
  mount --bind -o "$3" "$1" "$root$2"
  shift 3
done
shift
mount -o remount,bind,ro "$root"
exec chroot --userspec="$user:$user" "$root" /bin/sh -c 'cd "$0" && exec "$@"' "$folder" "$@"

#!/usr/bin/env bash
# Tests the shipped files in the machines of machine.sh: run.sh FOLDER [STAGE]...
# The stages are `images`, which fills the stand-ins for the later ones, `unit`, `package`, and those of scenario.py. `compile` runs
# only if it is named: it builds both Dockerfiles with the real SDK. The folder keeps the machines and images for the next run.
set -uo pipefail
folder=$(realpath -m "${1:?usage: run.sh FOLDER [STAGE]...}")
shift
(($#)) || set -- images image scale ensemble upgrade upgrade-ensemble switch unit package
cd "$(dirname "$0")/../.." || exit

machine() { tests/Shipped/machine.sh "$1" "$folder" "${@:2}"; }
in_clone() { machine run 1 "cd /shared/clone && $1" </dev/null; }

# With uncommitted files, and with the history for the upgrades.
copy_checkout() {
  rm -rf "$folder/shared/clone"
  git clone -q --no-checkout . "$folder/shared/clone" || return
  git ls-files -z --cached --others --exclude-standard | tar -c --null --ignore-failed-read -T - | tar -x -C "$folder/shared/clone"
}

run_stage() {
  case $1 in
    images) tests/Shipped/images.sh "$folder" prebuilt aspnet postgres zookeeper ;;
    compile) tests/Shipped/images.sh "$folder" sdk && in_clone 'docker build . && docker build -f samples/Scheduler/Dockerfile .' ;;
    unit | package) "tests/Shipped/$1.py" "$folder" ;;
    *) in_clone "tests/Shipped/scenario.py ${1@Q}" ;;
  esac
}

[[ -e $folder/created ]] || machine create || exit
copy_checkout || exit
trap 'machine stop; wait' EXIT
machine boot 3 &
for number in 1 2 3; do machine wait $number || exit; done

failed=0
for stage; do
  run_stage "$stage" && continue
  echo "  Failed stage $stage"
  ((++failed))
done
# As `dotnet test` prints it, for the report of .ci/run.
echo "$( ((failed)) && echo Failed || echo Passed)!  - Failed: $failed, Passed: $(($# - failed)), Skipped: 0"
((failed == 0))

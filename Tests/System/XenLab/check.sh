#!/usr/bin/env bash
# The short test on Xen for `make test`. It runs the short form of one-host.sh, with all its steps however long they take. If this machine
# cannot run it, the script prints the reason, adds it to the file OVM_NOT_TESTED, and succeeds. `OVM_SKIP_XEN=1` skips it.
#
#   check.sh PROGRAM
set -u
program=$(realpath "${1:?PROGRAM}")
[ -z "${OVM_NOT_TESTED:-}" ] || OVM_NOT_TESTED=$(realpath "$OVM_NOT_TESTED")
. "$(dirname "$0")/settings.sh"
cd "$lab" || exit 1

skip() {
  not_tested "$*"
  exit 0
}
[ "${OVM_SKIP_XEN:-}" != 1 ] || skip "OVM_SKIP_XEN is set."
[ "$(uname -m)" = x86_64 ] || skip "the emulated servers are x86_64, and this machine is not."
../../../Deploy/install-packages.sh laboratory || skip "packages are missing. Run Deploy/install-packages.sh laboratory as root."
./build-image.sh || skip "the image could not be built. Run Tests/System/XenLab/build-image.sh to see why."
status=0
# With a slower clock, the agent's periodic work leaves the emulated CPU to the steps.
SLOWDOWN=3 SHORT=1 BOUND=${BOUND:-2400} ./one-host.sh "$program" || status=$?
[ $status = 77 ] && exit 0
exit $status

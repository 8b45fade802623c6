#!/usr/bin/env bash
# The CPU baseline: server 1 has three features that server 2 lacks. The test reads /proc/cpuinfo in the guests.
#
#   cpus.sh PROGRAM [PART...]     exit status 0: success; 1: a step failed; 77: this machine cannot run the test, and the output says why
program=$(realpath "${1:?PROGRAM}")
servers="1 2"
all_parts="pvh pv host"
parts=${*:2}
export SLOWDOWN=${SLOWDOWN:-3}
. "$(dirname "$0")/agent-steps.sh"

older=qemu64,+svm,+npt,+ssse3,+sse4.1,+sse4.2,+popcnt,-smap,+aes,+pclmulqdq
# Each of these features is in another leaf of CPUID.
newer=$older,model=108,+movbe,+abm,+adx

# boots NAME: starts the machine on the newer server. Afterwards it may migrate.
boots() {
  pool vm set "$1" --preferred xen1
  pool vm start "$1"
  becomes "$1" Running
  pool vm set "$1" --preferred ""
  counts_on "$1"
}
stops() { pool vm stop "$1" --force; becomes "$1" PoweredOff; }
# sees NAME FLAGS: of the flags that this test is about, the guest must have exactly these.
sees() {
  local mark=flags$SECONDS found
  found=$(in_dom0 "-$(place "$1")" "types $1 'run $mark grep ^flags /proc/cpuinfo' 'ran $mark 0'; grep -a 'ran $mark 0' \$(console $1)" \
    | grep -owE 'abm|adx|aes|movbe|popcnt' | sort -u | xargs)
  echo "the guest has: $found"
  [ "$found" = "$2" ]
}

needs "two different servers boot" 'for id in $servers; do ./boot.sh erase $id; done
  CPU=$newer ./boot.sh start 1; CPU=$older ./boot.sh start 2; for id in $servers; do ./boot.sh wait $id; done; free_clocks'
needs "the program is copied to the servers" 'for id in $servers; do ./run-binary.sh --copy-only $id "$program"; done'
needs "a pool is created on the newer server" 'found; start_agent 1; until_true $PATIENCE "pool server show xen1 -o json | grep hvmOffer"'
# Its own `cpuid` hides popcnt, which is in the same register as movbe.
needs "a machine starts" 'machine web pvh "" "cpuid = [\"1:ecx=xxxxxxxx0xxxxxxxxxxxxxxxxxxxxxxx\"]"; boots web'
step "its guest has the new features" 'sees web "abm adx aes movbe"'
needs "the older server joins" 'joins 2 > "$work/joining" 2>&1; until_true $PATIENCE "pool server show xen2 -o json | grep hvmOffer"'
pool_file
step "the join names features and machine" 'cat "$work/joining"; grep "movbe, abm, adx" "$work/joining"; grep "baseline: web" "$work/joining"'
step "the machine does not migrate there" 'refuses movbe vm migrate web --to xen2'
step "the machine stops" 'stops web'

if wants pvh; then
  step "PVH: its next boot has the baseline" 'boots web; sees web aes'
  step "PVH: migrates to the older server" 'moves web'
  step "PVH: migrates back" 'moves web'
  step "PVH: stops" 'stops web'
fi
if wants pv; then
  step "PV: boots with the baseline" 'machine pv pv; boots pv; sees pv "aes popcnt"'
  step "PV: migrates to the older server" 'moves pv'
  step "PV: stops" 'stops pv'
fi
if wants host; then
  step "--cpu host names its limits" 'pool vm set web --cpu host | grep "on xen1, web cannot migrate"'
  step "its guest has the new features again" 'boots web; sees web "abm adx aes movbe"'
  step "it does not migrate" 'refuses movbe vm migrate web --to xen2'
fi

echo "$failures failures, $SECONDS s"
[ $failures = 0 ]

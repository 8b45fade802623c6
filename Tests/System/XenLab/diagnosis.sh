#!/usr/bin/env bash
# Plants the causes of a slow machine on Xen, and checks that `ovm vm diagnose` names each of them.
#
#   diagnosis.sh PROGRAM     exit status 0: success; 1: a step failed; 77: this machine cannot run the test, and the output says why
program=$(realpath "${1:?PROGRAM}")
servers=1
# With one CPU, each busy guest would wait for Domain-0.
export CPUS=2
. "$(dirname "$0")/agent-steps.sh"

# has_cause NAME CAUSE: whether the diagnosis has this cause. `names` waits for it, and prints the answer.
has_cause() { pool vm diagnose "$1" -o json | grep -q "\"cause\" *: *\"$2\""; }
names() {
  until_true "$PATIENCE" "has_cause $1 $2"
  pool vm diagnose "$1" | head -1
}
# spin NAME: starts an endless loop in a guest.
spin() {
  hears "$1" hello
  { echo 'run spin (while :; do :; done) >/dev/null 2>&1 &'; sleep 5; } | timeout 30 "$program" vm console "$1" --pool "$work/pool.json" >/dev/null || true
  until_true "$PATIENCE" "pool vm console $1 --log | grep -aq 'ran spin 0'"
}
starts() {
  pool vm start "$1"
  becomes "$1" Running
}

needs "the server boots" './boot.sh up 1; free_clocks'
needs "the program is copied to the server" './run-binary.sh --copy-only 1 "$program"'
needs "a pool is created" found
needs "the agent starts" 'start_agent; pool pool status | grep -q "1 of 1 reachable"'
# A step freezes the guest's storage. The agent's data directory must not be on that file system.
needs "a guest writes to its disk" 'in_dom0 "truncate -s 320M /disk/own.fs; modprobe xfs; mkfs.xfs -q /disk/own.fs; mkdir /disk/own
    mount -o loop /disk/own.fs /disk/own; truncate -s 16M /disk/own/slow.img"
  machine slow pvh disk=xvda "disk = [\"/disk/own/slow.img,raw,xvda,w\"]"; starts slow'

step "only the guest's memory is not measured" 'only_memory() {
    pool vm diagnose slow | grep "^Not measured" > "$work/gaps" && ! grep -v "use of memory" "$work/gaps"; }
  until_true $PATIENCE only_memory'
# The tiny guest has no guest tools, so Domain-0 writes their report.
step "a guest without free memory" 'data=/local/domain/$(domain slow)/data
  in_dom0 "xenstore-write $data/meminfo_total 100000 $data/meminfo_free 1000"; names slow guest-memory
  in_dom0 "xenstore-rm $data/meminfo_total"'
step "storage that hangs" 'in_dom0 "fsfreeze --freeze /disk/own"; status=0; names slow disk-stalled || status=$?
  in_dom0 "fsfreeze --unfreeze /disk/own"; [ $status = 0 ]'
step "one busy CPU of two" 'machine pair pvh; pool vm set pair --vcpus 2; starts pair; spin pair
  names pair one-cpu-busy; pool vm stop pair --force'
step "a busy guest" 'spin slow; names slow cpus-busy'
step "a cap" 'in_dom0 "xl sched-credit2 -d slow -c 20"; names slow cpu-cap; in_dom0 "xl sched-credit2 -d slow -c 0"'
step "more busy guests than CPUs" 'for name in first second third; do machine $name pvh; starts $name; spin $name; done
  names slow server-busy'
step "the wait opens one alert" 'until_true 900 "pool alert ls -o json | grep -q alert-cpus-wait"'

echo "$failures failures, $SECONDS s"
[ $failures = 0 ]

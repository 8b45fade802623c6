#!/usr/bin/env bash
# Gives a running guest limits for its CPU, its disk and its interface. The guest and Xen show whether they hold, also after a reboot and a
# migration.
#
#   limits.sh PROGRAM     exit status 0: success; 1: a step failed; 77: this machine cannot run the test, and the output says why
program=$(realpath "${1:?PROGRAM}")
servers="1 2"
export SLOWDOWN=${SLOWDOWN:-3} DOM0_MEMORY=${DOM0_MEMORY:-512}
. "$(dirname "$0")/agent-steps.sh"

# at_guest COMMANDS: runs commands in the Domain-0 that has the guest.
at_guest() { in_dom0 "-$(place tight)" "$@"; }
# takes COMMANDS: prints the whole seconds that the commands take in the guest.
takes() {
  local name=t$RANDOM now='cut -d. -f1 /proc/uptime'
  hears tight hello >/dev/null
  { echo "run $name from=\$($now); $1 >/dev/null 2>&1; echo took \$((\$($now) - from))"; sleep 5; } \
    | timeout 30 "$program" vm console tight --pool "$work/pool.json" >/dev/null || true
  until_true "$PATIENCE" "pool vm console tight --log | grep -a 'ran $name 0 took'"
  pool vm console tight --log | sed -n "s/.*ran $name 0 took \([0-9]*\).*/\1/p" | tail -1
}
# A slow computer only makes a guest slower. So the steps check lower bounds of times, and the files of the kernel for a removal.
takes_at_least() {
  local seconds
  seconds=$(takes "$2")
  echo "$seconds s"
  [ "$seconds" -ge "$1" ]
}
group() { echo "/sys/fs/cgroup/ovm-disks/$(at_guest 'xl domid tight')"; }
has_rule() { at_guest "grep -q '$1' $(group)/io.max && grep -q . $(group)/cgroup.procs"; }
has_unfinished_write() { at_guest "cat /sys/block/dm-*/inflight" | awk '$2 > 0 { found = 1 } END { exit !found }'; }
schedules() { [ "$(at_guest "xl sched-credit2 -d tight | awk 'END { print \$3, \$4 }'")" = "$1" ]; }
# answers: prints how many of 60 large pings come back. Their 3.6 MB need 29 s at 1 Mb/s.
answers() { at_guest "ping -c 60 -i 0.05 -W 5 -s 60000 10.77.0.101 | sed -n 's/.* \([0-9]*\) packets received.*/\1/p'"; }
is_policed() { at_guest "nft list ruleset | grep -c 'limit rate over' | grep -qx $1"; }
holds() {
  until_true "$PATIENCE" 'schedules "64 80" && has_rule wiops=10 && is_policed 2'
  takes_at_least 18 "$writes"
}
writes='dd if=/dev/zero of=/dev/xvda bs=4096 count=200 oflag=direct'

needs "two servers boot" './boot.sh up 2; free_clocks'
needs "the program is copied to the servers" 'for id in $servers; do ./run-binary.sh --copy-only $id "$program"; done'
roots+=(--storage-root /nfs)
# systemd would mount the control groups.
needs "both servers mount NFS and the control groups" 'for id in 2 1; do
    in_dom0 -$id "[ $id = 1 ] || serve_nfs; mount_nfs; mount -t cgroup2 cgroup2 /sys/fs/cgroup; modprobe nft_limit"
  done; in_dom0 -2 "truncate -s 32M /nfs/tight.img"'
needs "a pool is created" found
needs "the first agent starts" 'start_agent 1; pool pool status | grep -q "1 of 1 reachable"'
needs "the second server joins" 'joins 2'
pool_file
needs "a guest runs" 'machine tight pvh ip=10.77.0.101/24 "vif = [\"bridge=xenbr0\"]; disk = [\"/nfs/tight.img,raw,xvda,w\"]"
  pool vm start tight; becomes tight Running; until_true $PATIENCE "at_guest ping -c1 -W3 10.77.0.101"'

step "a cap and a weight" 'pool vm set tight --cpu-cap 80 --cpu-weight 64; until_true $PATIENCE "schedules \"64 80\""'
step "20 MiB at 1 MiB/s" 'pool vm set tight --disk-rate 1; until_true $PATIENCE "has_rule wbps=1048576"
  takes_at_least 18 "dd if=/dev/zero of=/dev/xvda bs=1M count=20 oflag=direct"'
step "200 reads at 10 a second" 'pool vm set tight --disk-rate 0 --disk-iops 10; until_true $PATIENCE "has_rule riops=10"
  takes_at_least 18 "dd if=/dev/xvda of=/dev/null bs=4096 count=200 iflag=direct"'
step "a write that waits counts as unfinished" 'takes "{ for _ in 1 2 3; do $writes & done; }"
  until_true $PATIENCE has_unfinished_write'
step "the diagnosis names the disk" 'takes "{ for _ in 1 2 3; do $writes & $writes & done; }"
  until_true $PATIENCE "pool vm diagnose tight -o json | grep -q disk-limit"; pool vm diagnose tight | head -1'
step "an interface at 1 Mb/s" 'free=$(answers); pool vm set tight --nic-rate 1; until_true $PATIENCE "is_policed 2"
  limited=$(answers); echo "$free answers, then $limited"; [ "$limited" -lt $((free / 2)) ]'
step "the limits hold after a reboot" 'pool vm reboot tight; becomes tight Running; holds'
step "the limits hold after a migration" 'takes "{ $writes & }"; from=$(place tight); moves tight; holds
  until_true $PATIENCE "in_dom0 -$from \"! ls -d /sys/fs/cgroup/ovm-disks/[0-9]*\""'
step "a disk with another script is a fault" '[ -z "$(of tight limitFault)" ]; in_dom0 -2 "truncate -s 8M /nfs/other.img"
  pool vm disk attach tight format=raw,vdev=xvdb,access=w,script=block,target=/nfs/other.img
  until_true $PATIENCE "of tight limitFault | grep xvdb"'
step "the limits end" 'pool vm set tight --cpu-cap 0 --cpu-weight 0 --disk-iops 0 --nic-rate 0
  until_true $PATIENCE "schedules \"256 0\" && is_policed 0 && at_guest test ! -e $(group) && [ -z \"\$(of tight limitFault)\" ]"'

echo "$failures failures, $SECONDS s"
[ $failures = 0 ]

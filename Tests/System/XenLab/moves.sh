#!/usr/bin/env bash
# Disks move while their guest writes, and a machine migrates between the local disks of two emulated servers.
#
#   moves.sh PROGRAM [PART...]     the parts are move and migrate; both by default
#
# Exit status 0: success; 1: a step failed; 77: this machine cannot run the test, and the output says why.
#
# The guest appends numbered blocks to xvdc, and prints each number after its write. So the disk must have each printed block. The rest of
# xvdc has random data and a large hole. A second disk, xvda, is empty.
program=$(realpath "${1:?PROGRAM}")
parts=${*:2} all_parts="move migrate"
servers="1 2"
export SPARE=1024 TOOLS=1 MEMORY=1280 DOM0_MEMORY=896 SLOWDOWN=${SLOWDOWN:-3}
. "$(dirname "$0")/agent-steps.sh"

disk() { pool disk show "$1" -o json | python3 -c 'import json, sys; d = json.load(sys.stdin); sys.exit(1) if "errors" in d else print(d.get(sys.argv[1], ""))' "$2"; }
mirrors() { in_dom0 "-$1" "until_true $PATIENCE 'dmsetup table | grep -q mirror'"; }
# slowly on|off: lets the kernel of server 1 copy for a hundredth of the time.
# The kernel does not slow down the first 20 ms, and a fast computer copies the whole disk in that time. Small pieces make the copy longer.
slowly() {
  local percent=100 kibibytes=512
  [ "$1" = off ] || percent=1 kibibytes=16
  in_dom0 -1 "modprobe dm-mirror; echo $percent > /sys/module/dm_mirror/parameters/raid1_resync_throttle
    echo $kibibytes > /sys/module/dm_mod/parameters/kcopyd_subjob_size_kb"
}

# is_right REPOSITORY: the guest writes on, its disk is in this repository with each block, and nothing of the move is left.
is_right() {
  local id printed
  until_true $PATIENCE "[ \"\$(pool disk ls --no-headers | wc -l)\" = 2 ] && [ \"\$(disk c status)\" = ready ]"
  becomes writer Running
  [ "$(disk c repository)" = "$1" ]
  server=$(place writer)
  printed=$(counts_on writer)
  in_dom0 "dd if=$(disk c path) bs=1M count=8 iflag=direct 2>/dev/null | tr -d '\\0'" > "$work/blocks"
  awk -v least="$printed" '$1 != NR - 1 || NR > 1 && $3 != former { print "wrong block: " $0; bad = 1 } { former = $2 }
    END { exit bad || NR <= least }' "$work/blocks"
  in_dom0 "dd if=$(disk c path) bs=1M skip=10 count=4 iflag=direct 2>/dev/null | cmp -s - /host/random"
  for id in $servers; do
    in_dom0 "-$id" "until_true 60 '! { dmsetup table | grep mirror || grep -s 1 /sys/block/dm-*/dm/suspended \
      || pidof qemu-nbd || grep -s . /sys/block/nbd*/pid; }'"
  done
  echo "$(wc -l < "$work/blocks") blocks in $(disk c path)"
}
# stays REPOSITORY: the same after a failed migration.
stays() { rests writer; is_right "$1"; }

head -c $((4 << 20)) /dev/urandom > "$SHARE/random"
needs "two servers boot" './boot.sh up 2; free_clocks; for id in $servers; do in_dom0 -$id modprobe fuse; done'
needs "the program is copied to the servers" 'for id in $servers; do ./run-binary.sh --copy-only $id "$program"; done
  ./dom0.sh 2 "ovm --version"'
needs "folders and a thin pool" 'in_dom0 -1 "mkdir /disk/near /disk/other /disk/small; mount -t tmpfs -o size=128M none /disk/small
    modprobe dm-thin-pool; lvm vgcreate vg0 /dev/spare; lvm lvcreate --type thin-pool -L 800M -n thin vg0"; in_dom0 -2 "mkdir /disk/far"'
needs "a pool is created" found
needs "the first agent starts" 'start_agent 1; pool pool status | grep -q "1 of 1 reachable"'
needs "the second server joins" 'joins 2'
pool_file
needs "five local repositories" 'for triple in near=/disk/near=1 other=/disk/other=1 small=/disk/small=1 thin=vg0/thin=1 far=/disk/far=2; do
    IFS== read -r name location id <<<"$triple"
    pool storage create $location --name $name --server xen$id; until_true $PATIENCE "pool storage show $name -o json | grep -q canClone"
  done'
needs "a guest writes" 'for pair in a=2M c=96M; do pool disk create ${pair%=*} --size ${pair#*=} --repository near; done
  in_dom0 -1 "dd if=/host/random of=$(disk c path) bs=1M seek=10 conv=notrunc,fsync 2>/dev/null"
  machine writer pvh blocks=xvdc "disk = [\"$(disk a path),raw,xvda,w\", \"$(disk c path),raw,xvdc,w\"]"
  pool vm start writer
  in_dom0 -1 "until_true $PATIENCE counts writer"; is_right near'

if wants move; then
  step "a disk moves, and keeps its hole" 'pool disk move c --to other; is_right other
    [ "$(in_dom0 -1 "du -m $(disk c path)" | cut -f1)" -lt 48 ]'
  step "the agent is killed in a move" 'slowly on; pool disk move c --to near --no-wait; mirrors 1; kill_agent 1
    server=1; counts_on writer; slowly off; start_agent 1; is_right near'
  step "a move is cancelled" 'slowly on; pool disk move c --to other --no-wait; mirrors 1; pool task cancel "$(disk c task)"
    is_right near; slowly off'
  step "the new storage becomes full" 'slowly on; pool disk move c --to small --no-wait; mirrors 1; kill_agent 1
    in_dom0 -1 "cat /dev/zero > /disk/small/filler 2>/dev/null || true"; slowly off
    in_dom0 -1 "until_true $PATIENCE \"dmsetup status | grep -q mirror.*.A[^A].1\""; start_agent 1; is_right near
    in_dom0 -1 "rm /disk/small/filler"'
  step "a disk moves to a thin pool" 'pool disk move c --to thin; is_right thin'
  step "a disk moves from a thin pool" 'pool disk move c --to near; is_right near'
fi

if wants migrate; then
  step "the machine migrates with its disks" 'moves writer; is_right far'
  step "the receiving agent is killed" 'pool vm migrate writer --repository near --bandwidth 1 --no-wait; mirrors 2; kill_agent 1
    server=2; counts_on writer; start_agent 1; stays far'
  step "the sending agent is killed" 'pool vm migrate writer --repository near --bandwidth 1 --no-wait; mirrors 2; kill_agent 2
    server=2; counts_on writer; in_dom0 -2 "until_true 60 \"! dmsetup table | grep mirror\""; start_agent 2; stays far'
  step "it migrates into a thin pool" 'moves writer --repository thin; is_right thin'
  # Status 4 means that the client could not learn the result. The pool has it.
  step "an evacuation takes the disks along" 'pool server maintenance on xen1 --evacuate || [ $? = 4 ]; is_right far'
fi
step "the machine boots from its new disks" 'pool vm reboot writer --force; becomes writer Running
  server=$(place writer); counts_on writer'
step "the check finds nothing" 'pool storage check'

echo "$failures failures, $SECONDS s"
[ $failures = 0 ]

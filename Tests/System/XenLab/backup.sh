#!/usr/bin/env bash
# Snapshots and backups of a writing guest, in one emulated server: on XFS, on a thin pool of LVM, and in a folder without clones.
#
#   backup.sh PROGRAM [PART...]     the parts are xfs, thin, plain, changes and freeze; all of them by default
#   MEASURE=1 backup.sh ...         the part `changes` prints its figures on XFS instead
#
# Exit status 0: success; 1: a step failed; 77: this machine cannot run the test, and the output says why.
#
# The guest writes a growing number to xvda and then to xvdb, and appends numbered blocks to xvdc. So the two numbers show whether copies
# are of one moment, and the blocks whether a write is lost. The rest of xvdc has random data.
program=$(realpath "${1:?PROGRAM}")
parts=${*:2} all_parts="xfs thin plain changes freeze"
servers=1
export SPARE=2048 TOOLS=1 MEMORY=1536 DOM0_MEMORY=896 SLOWDOWN=${SLOWDOWN:-2}
. "$(dirname "$0")/agent-steps.sh"

# value EXPRESSION: prints a value of the JSON document `d` on the standard input.
value() { python3 -c 'import json, sys; d = json.load(sys.stdin); print(eval(sys.argv[1]))' "$1"; }
path() { pool disk show "$1" -o json | value 'd["path"]'; }
paths() { pool vm show "$1" --config | grep -oE '/(disk|dev)/[A-Za-z0-9/._-]+' | xargs; }
result() { pool backup status "$1" -o json | grep -o "\"$2\" *: *[^,}]*" | head -1 | sed 's/.*: *//; s/"//g'; }
# blocks NAME: prints the number of blocks that the machine's third disk has now.
blocks() { in_dom0 "dd if=$(path "$1-c") bs=1M count=4 iflag=direct 2>/dev/null | tr -d '\\0' | wc -l"; }

# writer NAME: starts the machine NAME with three disks in the repository NAME.
writer() {
  pool disk create "$1-a" --size 64M --repository "$1"
  pool disk create "$1-b" --size 4M --repository "$1"
  pool disk create "$1-c" --size 24M --repository "$1"
  in_dom0 "dd if=/host/random of=$(path "$1-c") bs=1M seek=10 conv=notrunc,fsync 2>/dev/null"
  machine "$1" pvh "" "disk = [\"$(path "$1-a"),raw,xvda,w\", \"$(path "$1-b"),raw,xvdb,w\", \"$(path "$1-c"),raw,xvdc,w\"]"
  pool vm start "$1"
  in_dom0 "until_true $PATIENCE counts $1; types $1 'blocks xvdc' 'writes blocks'; types $1 pairs 'writes pairs'"
  until_true $PATIENCE "[ \$(blocks $1) -ge 2 ]"
}
# is_moment COPY FROM TO: the disks of the machine COPY show one moment, at which there were FROM to TO blocks. It is deleted then.
is_moment() {
  in_dom0 "set -- $(paths "$1"); head -c 512 \$1 > /host/first; head -c 512 \$2 > /host/second; cat \$3 > /host/third"
  pool vm delete "$1" --disks
  python3 - "$SHARE" "$2" "$3" <<'PYTHON'
import sys
first, second, third, random = (open(f"{sys.argv[1]}/{name}", "rb").read() for name in ("first", "second", "third", "random"))
first, second = int(first.rstrip(b"\0")), int(second.rstrip(b"\0"))
assert first - second in (0, 1), f"the numbers are {first} and {second}"
count, run = third[: 4 << 20].count(b"\n"), third.split()[1].decode()
assert int(sys.argv[2]) <= count <= int(sys.argv[3]), f"{count} blocks, and not {sys.argv[2]} to {sys.argv[3]}"
size = third.index(b"1 " + run.encode())
chain = b"".join(f"{number} {run} {run if number else 'none'}\n".encode().ljust(size, b"\0") for number in range(count))
assert third == (chain.ljust(10 << 20, b"\0") + random).ljust(24 << 20, b"\0"), "a block is wrong"
print(f"{first}/{second}, {count} blocks")
PYTHON
}
# is_clean: no device is suspended, and no temporary snapshot is left.
is_clean() {
  in_dom0 "until_true 120 '! { dmsetup table; dmsetup ls; losetup -a; } | grep -E \"snapshot|capture\"'
    ! grep -qx 1 /sys/block/dm-*/dm/suspended"
}
snapshots() {
  local from to
  from=$(blocks "$1")
  pool snapshot create "$1" moment
  to=$(blocks "$1")
  pool snapshot clone "$1" moment copy
  pool snapshot delete "$1" moment
  is_moment copy "$from" "$to"
}
# restores NAME: restores the last backup as the machine `copy`. Its kernel is a file of the server, so that needs a confirmation.
restores() {
  local command=(backup restore "$(result "$1" backup)" --as copy --repository "$1")
  [ -s "$work/code" ] || refuses /img/vmlinux "${command[@]}" | grep -oP -e '--confirm \K[0-9a-f]{20}' > "$work/code"
  pool "${command[@]}" --confirm "$(head -1 "$work/code")"
}
# backs_up NAME READING: the backup must report this kind of reading, and a restore must show one moment.
backs_up() {
  local from to
  from=$(blocks "$1")
  pool backup run "$1"
  to=$(blocks "$1")
  [ "$(result "$1" reading)" = "$2" ] || { pool backup status "$1" -o json; return 1; }
  restores "$1"
  echo "$(result "$1" readMiB) MiB read; $(is_moment copy "$from" "$to" | tail -1)" | grep blocks$
}
# survives_kill NAME: the agent is killed while restic reads. The next agent finishes the backup.
survives_kill() {
  local from
  from=$(blocks "$1")
  pool backup run "$1" --no-wait
  in_dom0 "until_true $PATIENCE 'grep -qa restic.*backup /proc/[0-9]*/cmdline'"
  kill_agent
  start_agent
  until_true $PATIENCE "[ \"\$(result $1 status)\" = good ] && [ -z \"\$(result $1 task)\" ]"
  is_clean
  restores "$1"
  is_moment copy "$from" "$(blocks "$1")"
}
# overflows: the guest replaces more than the store of the temporary snapshot holds, while the backup is stalled.
overflows() {
  local from
  in_dom0 "mkdir -p -m 700 /var/lib/ovm/captures; mount -t tmpfs -o size=160M none /var/lib/ovm/captures"
  pool backup run plain > "$work/overflow" 2>&1 &
  # A backup runs several short restics, so one may end before it gets the signal.
  in_dom0 "until_true $PATIENCE 'grep -q ovm.capture /sys/block/dm-*/dm/name && killall -STOP restic'
    types plain 'rush 48' 'has rushed'; dmsetup status | grep Invalid; killall -CONT restic"
  if wait $!; then return 1; fi
  from=$(blocks plain)
  until_true $PATIENCE "[ \$(blocks plain) -gt $from ]"
  is_clean
  in_dom0 "umount /var/lib/ovm/captures"
  grep "is lost" "$work/overflow"
}

# --- The server ---

head -c $((6 << 20)) /dev/urandom > "$SHARE/random"
needs "the server boots" './boot.sh up 1; free_clocks'
needs "the program is copied to the server" './run-binary.sh --copy-only 1 "$program"; ./dom0.sh 1 "ovm --version"'
needs "a thin pool and XFS" 'in_dom0 "modprobe -a dm-thin-pool xfs fuse; lvm vgcreate vg0 /dev/spare
  lvm lvcreate --type thin-pool -L 1G -n thin vg0; lvm lvcreate -L 960M -n files vg0; mkfs.xfs -q /dev/vg0/files
  mkdir -p /disk/xfs /disk/plain /disk/target; mount -t xfs /dev/vg0/files /disk/xfs"'
needs "a pool is created" found
needs "the agent starts" 'start_agent; pool pool status | grep -q "1 of 1 reachable"'
needs "a backup target in a folder" 'pool backup target create safe /disk/target --compression off --sheet "$work/sheet"; pool backup target ls'
needs "three repositories" 'for pair in xfs=/disk/xfs thin=vg0/thin plain=/disk/plain; do
    pool storage create ${pair#*=} --name ${pair%=*}; until_true $PATIENCE "pool storage show ${pair%=*} -o json | grep -q canClone"
  done'

# --- The repositories ---

# lives NAME FIRST LATER: the kinds of reading of the first backup, and of the later ones.
lives() {
  wants "$1" || return 0
  step "$1: a guest writes" "writer $1"
  step "$1: a snapshot shows one moment" "snapshots $1"
  step "$1: the first backup" "backs_up $1 $2"
  step "$1: the next backup" "backs_up $1 $3; [ \$(result $1 readMiB) -le 12 ]"
  step "$1: nothing is left" is_clean
  [ "$1" != xfs ] || step "$1: no clone stays as a base" 'in_dom0 "! ls -A /disk/xfs/.bases | grep ."'
  step "$1: the agent is killed in a backup" "survives_kill $1"
  [ "$1" != plain ] || step "$1: the temporary store is full" overflows
  step "$1: a backup after a power-off" "pool vm stop $1 --force; backs_up $1 $3"
  step "$1: the base goes with its disk" "pool vm delete $1; for name in a b c; do pool disk delete $1-\$name; done
    until_true $PATIENCE 'in_dom0 \"! { ls -A /disk/xfs/.bases /var/lib/ovm/captures; lvm lvs; } 2>&1 | grep -E \\\"json|\\.base-\\\"\"'"
}
lives xfs no-base changes
lives thin no-base changes
lives plain no-base changes

# --- The record of written blocks ---

. ./changes.sh
storage_read() {
  in_dom0 "dd if=$1 bs=1M iflag=direct 2>/dev/null | cat > /host/read"
  cat "$SHARE/read"
}
if wants changes && [ -n "${MEASURE:-}" ]; then
  marked=measured home=xfs measures_writes
elif wants changes; then
  for home in xfs plain; do marked=marked-$home records_changes 'kill_agent; marks 5; start_agent'; done
fi

# --- The freeze ---

consistency() { pool snapshot show frosty "$1" -o json | value 'd["consistency"]'; }
if wants freeze; then
  step "a guest with a channel runs" 'pool disk create frosty --size 16M --repository xfs; in_dom0 "mke2fs -F $(path frosty)"
    RAMDISK=/img/guest-agent.cpio.gz GUEST_MEMORY=192 machine frosty pvh "" "guest_agent = 1
disk = [\"$(path frosty),raw,xvda,w\"]"
    pool vm start frosty; in_dom0 "until_true $PATIENCE counts frosty"'
  step "without qemu-ga, it is not frozen" 'pool snapshot create frosty silent --freeze; consistency silent | grep crash-consistent'
  step "a freeze flushes the guest's cache" 'in_dom0 "types frosty \"agent xvda\" \"has an agent\"; types frosty \"file cached-word\" \"filed cached-word\""
    pool snapshot create frosty cold --freeze; pool snapshot clone frosty cold copy; in_dom0 "grep -q cached-word $(paths copy)"
    in_dom0 "types frosty \"file thawed\" \"filed thawed\""; consistency cold | grep frozen'
  step "the next agent thaws a frozen guest" 'kill_agent; in_dom0 "socket=\$(echo /run/xen/ovm-guest-agents/*); touch \$socket.frozen
      { echo {\\\"execute\\\":\\\"guest-fsfreeze-freeze\\\"}; sleep 10; } | socat - UNIX:\$socket | grep \"return.: 1\""
    start_agent; in_dom0 "types frosty \"file again\" \"filed again\"; until_true 60 \"! ls /run/xen/ovm-guest-agents/*.frozen\""'
fi
step "the check finds nothing" 'pool storage check'

echo "$failures failures, $SECONDS s"
[ $failures = 0 ]

# The record of written blocks, for backup.sh and shared.sh (hazard B22). They have the target `safe`, and the function `storage_read PATH`.
# The functions work on the machine and the disk with the name $marked, in the repository $home.

marked_result() { pool backup status $marked -o json | grep -o "\"$1\" *: *[^,}]*" | head -1 | sed 's/.*: *//; s/"//g'; }
# A single server is found also while its agent is down.
at_marked() { if [ "$servers" = 1 ]; then in_dom0 "$@"; else in_dom0 "-$(place $marked)" "$@"; fi; }
# marked_runs COMMANDS: runs them in the guest.
marked_runs() {
  local name=job${EPOCHREALTIME//[!0-9]/}
  at_marked "types $marked 'run $name $1' ''; until_true $PATIENCE \"shows $marked 'ran $name '\"; shows $marked 'ran $name 0'"
}
# marks MEBIBYTES...: the guest writes 4 KiB of new data at each of these places.
marks() { marked_runs "for at in $*; do dd if=/dev/urandom of=/dev/xvda bs=4k count=1 seek=\$((at * 256)) oflag=direct conv=fsync; done"; }
# The log of the console also has the lines of former domains.
marked_counts() {
  at_marked "last=\$(count $marked); until_true $PATIENCE \"counts $marked && [ \\\"\\\$(count $marked)\\\" != '\$last' ]\""
}
marked_starts() {
  pool vm start $marked
  marked_counts
}
# marked_begins MEBIBYTES
marked_begins() {
  pool disk create $marked --size "$1M" --repository $home
  machine $marked pvh "cryptomgr.notests xen_timer_slop=40000000" "disk = [\"$(path $marked),raw,xvda,w\"]"
  marked_starts
}
marked_ends() {
  pool vm stop $marked --force
  pool vm delete $marked
  pool disk delete $marked
}
# marked_reads READING [MEBIBYTES]: a backup reads in this way, and at most so much.
marked_reads() {
  pool backup run $marked --to safe
  [ "$(marked_result reading)" = "$1" ]
  [ "$(marked_result readMiB)" -le "${2:-9999}" ]
}
# A missed piece stays wrong in all later backups, until it is written again or the audit reports it.
marked_restores() {
  local restore=(backup restore "$(marked_result backup)" --as $marked-copy --repository $home) code
  code=$(refuses /img/vmlinux "${restore[@]}" | grep -oP -e '--confirm \K[0-9a-f]{20}' | tail -1)
  pool "${restore[@]}" --confirm "$code"
  storage_read "$(pool vm show $marked-copy --config | grep -oE '/(srv|disk|dev)/[A-Za-z0-9/._-]+' | head -1)" >"$work/restored"
  storage_read "$(path $marked)" >"$work/original"
  [ -s "$work/original" ]
  cmp "$work/original" "$work/restored"
  pool vm delete $marked-copy --disks
}

# records_changes INTERRUPTION: the commands restart the agent, or migrate the machine.
records_changes() {
  needs "$home: a first backup" 'marked_begins 48; marks $(seq -s " " 0 2 46); marked_reads no-base'
  needs "  the next one reads the changes" 'marks 0; marked_reads changes 8'
  needs "  also after an interruption" "marks 4; $1; marks 8; marked_reads changes 12"
  needs "  and after a stop and a snapshot" '
    marks 12; pool vm stop $marked --force; marked_starts; marks 16
    pool snapshot create $marked moment; pool snapshot delete $marked moment
    marks 20; marked_reads changes 16'
  # The last piece keeps some data, so no hole shows its change.
  needs "  a discard over three pieces" '
    # Shared storage may be unable to discard.
    marked_runs "busybox blkdiscard -o $((25 << 20)) -l $((8 << 20)) /dev/xvda" || [ $home = vms ]
    marked_reads changes 16'
  needs "  the restore has each byte" marked_restores
  needs "  a resize reads everything" '
    pool disk resize $marked --size 52M
    until_true $PATIENCE "marks 50"
    marks 36; marked_reads record-lost'
  needs "  a lost journal too" '
    marks 40; at_marked "rm /run/ovm-storage/writes/*"; marked_reads record-lost
    marks 44; marked_reads changes 8; marked_restores'
  needs "  no recorder is left" '
    id=$(place $marked) domain=$(at_marked "domid $marked")
    marked_ends
    in_dom0 -$id "until_true 120 \"! grep -sF ovm.era.$domain. /sys/block/dm-*/dm/name\""'
}

# scatters COUNT MACHINE...: Domain-0 writes to the devices of the guests, because they have no program for that.
scatters() {
  local name devices=
  for name in "${@:2}"; do devices+=" /dev/\$(grep -lx ovm.disk.\$(domid $name).51712 /sys/block/dm-*/dm/name | cut -d/ -f4)"; done
  at_marked "/host/scatter $1 $devices"
}
ratio() { awk -v own="$1" -v other="$2" -v goal="$3" 'BEGIN { printf "%s / %s = %.3f (goal %s)\n", own, other, own / other, goal }'; }
measures_reads() {
  needs "$home: a disk with data in each piece" 'cc -O -static -o "$SHARE/scatter" scatter.c; marked_begins 800; scatters 2000 $marked'
  needs "  the first backup" 'marked_reads no-base'
  needs "  MiB read / all, with 1 % changed" '
    all=$(marked_result readMiB)
    marks 100 502; pool vm stop $marked --force; marked_starts
    marked_reads changes
    ratio $(marked_result readMiB) $all "<= 0.05"'
  needs "  the machine is deleted" marked_ends
}
# Both machines must run on one server. The first writes allocate the blocks.
measures_writes() {
  needs "$home: two equal machines" '
    cc -O -static -o "$SHARE/scatter" scatter.c
    marked_begins 128; marked=never marked_begins 128
    scatters 4000 $marked never'
  needs "  writes after a backup / without any" 'marked_reads no-base; rates=$(scatters 4000 $marked never); ratio $rates ">= 0.9"'
  needs "  the machines are deleted" 'marked_ends; marked=never marked_ends'
}

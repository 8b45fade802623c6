# The parts `changes` and `unrecorded` of NFS and a SAN. With MEASURE=1, `changes` prints the figures of the record instead.
. "$lab/changes.sh"
own_parts+=" changes unrecorded"

has_target() {
  mkdir -p "$SHARE/target"
  pool backup target ls | grep safe || pool backup target add safe /host/target --compression off --sheet "$work/sheet$round"
}

part_changes() {
  local marked=marked$round home=vms
  needs "a backup target" has_target
  if [ -n "${MEASURE:-}" ]; then
    measures_reads
  else
    records_changes 'pool vm migrate $marked --to xen$(other $(place $marked)); marked_counts'
  fi
}

# Only the memory of the lost server knows of the write at 8 MiB.
part_unrecorded() {
  local marked=unrecorded$round home=vms
  needs "a protected machine has a backup" '
    has_target
    marked_begins 16
    pool vm set $marked --protect auto
    marks 0 8
    marked_reads no-base'
  needs "  it writes, and its server loses power" '
    marks 8
    victim=$(place $marked)
    ./boot.sh power-cut $victim
    until_true $PATIENCE "is $marked Running && [ \$(place $marked) != $victim ]"
    marked_counts'
  needs "  the backup reads everything" 'marked_reads record-lost; marked_restores'
  needs "  the server returns" 'marked_ends; all_return; until_true $PATIENCE "is_seen vms"; settles'
}

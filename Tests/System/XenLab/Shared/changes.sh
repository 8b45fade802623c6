# The part `changes` of NFS and a SAN. With MEASURE=1 it prints the figures of the record instead.
. "$lab/changes.sh"
own_parts+=" changes"

part_changes() {
  local marked=marked$round home=vms
  needs "a backup target" '
    mkdir -p "$SHARE/target"
    pool backup target ls | grep safe || pool backup target add safe /host/target --compression off --sheet "$work/sheet$round"'
  if [ -n "${MEASURE:-}" ]; then
    measures_reads
  else
    records_changes 'pool vm migrate $marked --to xen$(other $(place $marked)); marked_counts'
  fi
}

# tgt with CHAP and two portals. LUN 1 has old data but no signature, and LUN 2 has a foreign file system.
lun=san:360000000000000000e0000000001000
address=${lun}1
options=(--iscsi "$filer,$second_portal" --chap-user ovm --password-file "$work/secret")
own_parts="array path queued script lock"
. "$lab/Shared/changes.sh"

storage_create() {
  truncate -s 1G "$store/lun1"
  head -c 256M /dev/zero | tr '\0' x | dd of="$store/lun1" bs=1M seek=4 conv=notrunc status=none
  mke2fs -q -t ext4 "$store/lun2" 256M
  storage_start
}
# An initiator that is refused gives up. So the portals answer only when the target is complete.
storage_start() {
  local admin="tgtadm --lld iscsi" number
  block "$filer, $second_portal"
  daemon storage tgtd -f --iscsi "portal=$filer:3260,portal=$second_portal:3260"
  until_true 60 "$admin --mode target --op new --tid 1 --targetname iqn.2004-10.test.lab:array"
  for number in 1 2; do $admin --mode logicalunit --op new --tid 1 --lun $number --backing-store "$store/lun$number"; done
  $admin --mode account --op new --user ovm --password "$(cat "$work/secret")"
  $admin --mode account --op bind --tid 1 --user ovm
  $admin --mode target --op bind --tid 1 --initiator-address ALL
  unblock
}
storage_digest() { stat -c %y "$store"/lun?; }
storage_read() {
  local loop segments first extent start bytes
  loop=$(losetup --find --show --read-only "$store/lun1")
  segments=$(pvs --segments --readonly --foreign --driverloaded n --devices "$loop" --noheadings --units b --nosuffix \
    --select "lv_name=${1##*/}" --sort seg_start -o pe_start,vg_extent_size,pvseg_start,seg_size 2>"$work/pvs") || true
  losetup --detach "$loop"
  [ -n "$segments" ] || { echo "The LUN has no volume ${1##*/}. $(cat "$work/pvs")" >&2; return 1; }
  while read -r first extent start bytes; do
    dd if="$store/lun1" bs=1M iflag=skip_bytes,count_bytes skip=$((first + extent * start)) count="$bytes" status=none
  done <<<"$segments"
}
storage_scan() { pool storage scan "iscsi://$filer,$second_portal" "${options[@]:2}" | grep -F "$address"; }
storage_refusals() {
  is_refused $address --iscsi $nobody
  is_refused $address "${options[@]:0:5}" "$work/wrong"
  is_refused ${lun}7 "${options[@]}"
  is_refused ${lun}2 "${options[@]}"
  grep ext4 "$work/refusal"
}

has_paths() { [ "$(pool storage show vms -o json | value '[each.get("paths") for each in d["connections"]]')" = "[$1, $1]" ]; }
count_losses() { pool event ls --limit 1000 -o json | grep -o alert-repository-lost | wc -l || true; }
part_path() {
  # Only one of the paths may be in use, so each is lost in its turn. An alert that has come back stays for five minutes.
  for portal in $filer $second_portal; do
    needs "the path to $portal is lost" '
      until_true $PATIENCE "has_paths 2"
      before=$(boot_of_guest) losses=$(count_losses)
      block $portal
      until_true $PATIENCE "has_paths 1 && alerts | grep path"
      writes
      unblock
      until_true $PATIENCE "has_paths 2"
      [ $portal != $filer ] || until_true $PATIENCE "! alerts | grep path"
      [ $(count_losses) = $losses ]
      is_unharmed "$before"'
  done
}

# provisions 0|1: tells the array whether LUN 1 is thin, and lets the servers read that.
provisions() {
  local id
  tgtadm --lld iscsi --mode logicalunit --op update --tid 1 --lun 1 --params "thin_provisioning=$1"
  for id in $servers; do
    in_dom0 "-$id" 'for disk in /sys/class/scsi_disk/*; do echo 1 >$disk/device/rescan; cat $disk/zeroing_mode; done'
  done
}
part_array() {
  victim=$(place one) wwid=${address#san:}
  # multipath has such an entry for NetApp built in.
  printf 'devices {\n device {\n  vendor IET\n  product VIRTUAL-DISK\n  flush_on_last_del yes\n }\n}\n' >"$SHARE/maker.conf"
  install /dev/stdin "$SHARE/last-path" <<'SCRIPT'
#!/bin/bash
device=$(dmsetup info --columns --noheadings -o blkdevname -u "mpath-$1")
paths=$(ls "/sys/block/$device/slaves")
for path in $paths; do multipathd del path "$path"; done
table=$(dmsetup table -u "mpath-$1")
for path in $paths; do multipathd add path "$path"; done
echo "$table"
[[ $table = *queue_if_no_path* && $table != *:* ]]
SCRIPT
  needs "the settings of 0.1.0 are replaced" '
    file=/etc/multipath/conf.d/ovm-$wwid.conf
    in_dom0 -$victim "cp /host/maker.conf /etc/multipath/conf.d/; sed -i /flush_on_last_del/d $file"
    until_true $PATIENCE "in_dom0 -$victim \"grep flush_on_last_del $file\""
    until_true $PATIENCE "has_paths 2"'
  needs "the LUN queues without its last path" '
    before=$(boot_of_guest)
    in_dom0 -$victim "multipathd reconfigure"
    until_true $PATIENCE "in_dom0 -$victim \"multipathd show daemon | grep idle\""
    in_dom0 -$victim "bash /host/last-path $wwid; rm /etc/multipath/conf.d/maker.conf"
    until_true $PATIENCE "has_paths 2"
    is_unharmed "$before"'
  # The disk has more than the old data of the LUN. So the LUN would grow if the zeros were written.
  needs "a thin array keeps no space for a new disk" '
    provisions 1
    before=$(stat -c %b "$store/lun1")
    pool disk create thin$round --size 400M --repository vms
    after=$(stat -c %b "$store/lun1")
    provisions 0
    echo "blocks: $before, then $after"
    [ $after -lt $((before + 32768)) ]
    is_empty thin$round 400
    pool disk delete thin$round
    pool storage empty-bin vms'
}

lock_owner() { pool storage show vms -o json | value 'd.get("lockedBy", "")' | tr -dc 0-9; }
part_lock() {
  # This lvm never ends after it has made a volume, so its server keeps the lock.
  install /dev/stdin "$SHARE/lvm" <<'SCRIPT'
#!/bin/bash
[[ "$0 $*" = *lvcreate* ]] || exec -a "$0" /disk/lvm "$@"
(exec -a "$0" /disk/lvm "$@")
hostname >/host/stalled
exec sleep 3600
SCRIPT
  needs "power cut of the lock's owner" '
    rm -f "$SHARE/stalled"
    for id in $servers; do in_dom0 -$id "cp -n /usr/sbin/lvm /disk/; mount --bind /host/lvm /usr/sbin/lvm"; done
    writes
    pool disk create cut$round --size 4M --repository vms --no-wait
    until_true $PATIENCE "[ -s $SHARE/stalled ]"
    victim=$(tr -dc 0-9 <"$SHARE/stalled")
    [ "$(lock_owner)" = $victim ]
    ./boot.sh power-cut $victim
    in_dom0 -$(other $victim) "umount --lazy /usr/sbin/lvm"
    until_true $PATIENCE "[ \"\$(lock_owner)\" != $victim ]"
    pool disk create after$round --size 4M --repository vms
    is_empty after$round 4
    leaves $victim
    settles'
  needs "  the server returns" 'all_return; until_true $PATIENCE "pool storage check vms"; settles'
}

# Xen's own script gives one guest the multipath device of LUN 2, and another guest a linear device on it.
# Their kernel only sleeps: it needs no time to boot, and the pool detaches nothing from a paused guest.
part_script() {
  victim=$(other "$(place one)") spare=${lun#san:}2
  local -A devices=([direct$round]=/dev/mapper/$spare [linear$round]=/dev/mapper/linear) blocks=([direct$round]=60000 [linear$round]=60001)
  has_landed() { dd if="$store/lun2" bs=4k skip="${blocks[$1]}" count=1 status=none | grep -aq "$1"; }
  gcc -m32 -nostdlib -static -Wl,-N,-Ttext=0x100000,--build-id=none,--section-start=.note.Xen=0x100100,--no-warn-rwx-segments \
    -o "$SHARE/sleeper" -x assembler - <<'KERNEL'
.globl _start
_start: sti; hlt; jmp _start
.section .note.Xen, "a", @note
.long 4, 4, 18; .asciz "Xen"; .long _start # XEN_ELFNOTE_PHYS32_ENTRY
KERNEL
  printf 'multipaths {\n multipath {\n  wwid %s\n  no_path_retry queue\n }\n}\n' $spare >"$SHARE/spare.conf"
  for name in "${!devices[@]}"; do
    cat >"$work/$name.cfg" <<CONFIGURATION
name = "$name"
type = "pvh"
kernel = "/host/sleeper"
memory = 64
disk = ["vdev=xvda,script=block,target=${devices[$name]}"]
CONFIGURATION
  done
  needs "two guests have another script" '
    in_dom0 -$victim "cp /host/spare.conf /etc/multipath/conf.d/; multipath -a $spare; multipathd reconfigure"
    until_true $PATIENCE "in_dom0 -$victim \"[ -b /dev/mapper/$spare ]; dmsetup table $spare\" | grep queue_if_no_path"
    in_dom0 -$victim "[ -b /dev/mapper/linear ] || dmsetup create linear --table \"0 524288 linear /dev/mapper/$spare 0\""
    for name in ${!devices[@]}; do
      pool vm create -f "$work/$name.cfg" --protect off --preferred xen$victim
      pool vm start $name
    done'
  needs "  a queued write prevents a detachment" '
    nft "add rule ip lab input ip saddr 10.77.0.$victim ip daddr { $filer, $second_portal } drop"
    for name in ${!devices[@]}; do
      in_dom0 -$victim "setsid -f dd of=${devices[$name]} bs=4k seek=${blocks[$name]} oflag=direct conv=sync,nocreat <<<$name &>/dev/null"
      pool vm disk detach $name xvda --force --no-wait
    done
    for name in ${!devices[@]}; do
      rests $name
      pool task ls | grep "$name .*failed.*ovm storage ls"
      [ "$(path_of $name)" = ${devices[$name]} ]
    done'
  needs "  and a stop" '
    for name in ${!devices[@]}; do pool vm stop $name --force --no-wait; done
    for name in ${!devices[@]}; do until_true $PATIENCE "in_dom0 -$victim gone $name"; done
    fails until_true 60 "is direct$round PoweredOff || is linear$round PoweredOff"
    for name in ${!devices[@]}; do fails has_landed $name; done'
  needs "  the storage is back" '
    unblock
    for name in ${!devices[@]}; do
      becomes $name PoweredOff
      has_landed $name
      pool vm delete $name
    done
    in_dom0 -$victim "dmsetup remove --retry linear; rm /etc/multipath/conf.d/spare.conf; multipath -w $spare"
    until_true $PATIENCE "in_dom0 -$victim \"! dmsetup info $spare || multipath -f $spare\""
    until_true $PATIENCE "is_seen vms"
    settles'
}

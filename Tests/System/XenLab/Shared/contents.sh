# The part `contents`: Domain-0 leaves alone what a guest has on its disks. The server and the guest both have a volume group `vg0`.

contents="lvm raid btrfs"

# fills NAME REPOSITORY CONTENT: makes a disk with this content. udev sees the end of the write, as it does after an import.
fills() {
  pool disk create "$1" --size 16M --repository "$2" >&2
  in_dom0 -1 "dd if=/host/guest/$3.img of=$(path "$1") bs=1M conv=sparse,notrunc,fsync,nocreat" >&2
  path "$1"
}
make_inner() {
  local repository content disks letters=({a..f}) number=0
  disks="\"$(fills "drive${round:?}" vms lvm),raw,xvdg,r,devtype=cdrom\""
  for repository in vms thin; do
    for content in $contents; do
      disks+=", \"$(fills "$repository-$content$round" $repository "$content"),raw,xvd${letters[number]},w\""
      number=$((number + 1))
    done
  done
  machine inner pvh "cryptomgr.notests xen_timer_slop=40000000" "disk = [$disks]"
}
# shows_nothing: the only signature that udev knows, beside ext4, is that of the server's own physical volume.
shows_nothing() {
  in_dom0 -1 'udevadm settle --timeout=600
    grep -E "^E:ID_(FS|PART_TABLE)_TYPE=." /run/udev/data/b* | grep -v =ext4 | tee /tmp/seen
    [ "$(cat /tmp/seen)" = "/run/udev/data/b7:$(losetup -nO NAME -j /srv/own.img | tr -dc 0-9):E:ID_FS_TYPE=LVM2_member" ]
    if ls /sys/block/*/holders /dev/mapper /dev/disk/* /dev/loop* | grep -E "^md[0-9]|inner|loop[0-9]+p"; then exit 1; fi
    lvm vgs --noheadings --options vg_name | xargs | tee /tmp/seen
    [ "$(cat /tmp/seen)" = vg0 ]'
}

part_contents() {
  needs "the server's own loop device works" '
    for owner in guest server; do mkdir -p "$SHARE/$owner"; python3 -B ../Server/guest_contents.py "$SHARE/$owner" vg0; done
    in_dom0 -1 "/usr/lib/ovm/hide-guest-disks
      cp /host/server/lvm.img /srv/own.img; truncate -s 300M /srv/own.img
      own=\$(losetup --find --show /srv/own.img)
      until_true $PATIENCE \"[ -b /dev/vg0/inner ]\"
      udevadm settle --timeout=600
      lvm lvremove --yes vg0/inner; lvm pvresize \$own; lvm lvcreate --yes --type thin-pool -L 200M -n thin vg0"
    pool storage add vg0/thin --name thin --server xen1
    until_true $PATIENCE "is_seen thin 1"'
  needs "disks with LVM, RAID, btrfs and a table" 'make_inner; shows_nothing'
  needs "the guest runs, and Domain-0 shows none" '
    pool vm start inner
    in_dom0 -1 "udevadm trigger --action=add --subsystem-match=block --sysname-match=loop\* --sysname-match=dm-\*"
    shows_nothing
    in_dom0 -1 "blkid --probe /dev/mapper/ovm.disk.\$(domid inner).*" >"$work/signatures"
    for signature in LVM2_member linux_raid_member btrfs dos; do [ $(grep -c "TYPE=.$signature" "$work/signatures") = 2 ]; done'
  needs "the thin repository and the doctor work" '
    pool disk clone thin-btrfs$round twin$round
    shows_nothing
    in_dom0 -1 "ovm doctor --no-headers || true" | tee "$work/doctor"
    [ $(grep -cE "^(guest-disks|boot-options|firmware) +passed" "$work/doctor") = 3 ]'
  needs "an upgrade ends a guest's active group" '
    in_dom0 -1 "lvm vgchange -ay --devices \$(losetup -nO NAME -j $(path vms-lvm$round)) vg0
      udevadm settle --timeout=600
      [ -b /dev/mapper/vg0-inner ]
      /usr/lib/ovm/hide-guest-disks"
    shows_nothing'
  needs "  and its array; the guest starts again" '
    pool vm stop inner --force
    in_dom0 -1 "until_true $PATIENCE \"mdadm --assemble --readonly --run /dev/md9 $(path thin-raid$round)\"
      udevadm settle --timeout=600
      /usr/lib/ovm/hide-guest-disks"
    shows_nothing
    pool vm start inner
    shows_nothing'
  needs "the thin pool is removed" '
    pool vm stop inner --force
    pool vm delete inner
    pool disk delete {drive,twin}$round {vms,thin}-{lvm,raid,btrfs}$round
    until_true $PATIENCE "pool storage empty-bin thin && pool storage delete thin"
    in_dom0 -1 "until_true $PATIENCE \"lvm vgremove --force vg0\"
      losetup --detach \$(losetup -nO NAME -j /srv/own.img); rm -f /srv/own.img /run/lvm/*_online/*"'
}

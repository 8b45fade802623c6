#!/usr/bin/env bash
# The pool's storage on a real thin pool of LVM and on real NFS 4.2, in one emulated server. A guest uses the disks.
#
#   storage.sh PROGRAM     exit status 0: success; 1: a step failed; 77: this machine cannot run the test, and the output says why
#
# Each step is printed with its own time and the total time.
#
# Three repositories go through the same steps: `thin` is the thin pool. `fast` is a folder on NFS whose file server can clone files,
# because it has XFS. `slow` is a folder on NFS whose file server has ext4 and can only copy. The server mounts both from itself.
program=$(realpath "${1:?PROGRAM}")
servers=1
export SPARE=2048
. "$(dirname "$0")/agent-steps.sh"
roots+=(--storage-root /nfs)

path() { pool disk show "$1" -o json | python3 -c 'import json, sys; print(json.load(sys.stdin)["path"])'; }
# begins DISK TEXT: whether the disk begins with this text.
begins() { in_dom0 "[ \"\$(head -c ${#2} $(path "$1"))\" = '$2' ]"; }
# seen SIZE: whether the guest's disk has so many MiB. A guest learns of a new size when it next uses the disk.
seen() { in_dom0 "[ \$(xenstore-read /local/domain/0/backend/vbd/\$(xl domid guest)/51712/sectors) = $(($1 * 2048)) ]"; }
# writes TEXT: the guest first waits for its kernel to see a new disk. Otherwise `dd` would create a plain file in its place.
writes() {
  in_dom0 "types guest 'run sees-$1 until [ -b /dev/xvda ]; do sleep 0.1; done' 'ran sees-$1 0'"
  in_dom0 "types guest 'keep $1' 'has kept $1'"
}
# number DISK: prints the number at the beginning of the disk.
number() { in_dom0 "dd if=$(path "$1") bs=512 count=1 iflag=direct 2>/dev/null | head -1"; }
# place_of REPOSITORY NAME: prints the path that a new disk gets.
place_of() { [ "$1" = thin ] && echo "/dev/vg0/$2" || echo "/nfs/$1/disks/$2.img"; }
plant() { in_dom0 "[ $1 != thin ] || lvm lvcreate -V 4M -T vg0/thin -n $2; echo PRECIOUS | dd of=$(place_of "$1" "$2") conv=fsync 2>/dev/null"; }

# owns NAME: the pool deletes only what it made, and brings it back.
owns() {
  plant "$1" "$1-ledger"
  for _ in 1 2; do refuses "already exists" disk create "$1-ledger" --size 8M --repository "$1"; done
  pool disk delete "$1-ledger"
  in_dom0 "grep -q PRECIOUS $(place_of "$1" "$1-ledger")"
  pool storage adopt "$1" --file "$(place_of "$1" "$1-ledger")"
  pool disk delete "$1-ledger"
  in_dom0 "[ ! -e $(place_of "$1" "$1-ledger") ]"
  pool disk restore "$1-ledger"
  begins "$1-ledger" PRECIOUS
  echo restored
}
# has_one_writer NAME: the guest has the disk NAME-b. No other machine gets it through a link.
has_one_writer() {
  in_dom0 "ln -s $(path "$1-b") /disk/$1.link"
  machine "$1-rival" pv "" "disk = [\"/disk/$1.link,raw,xvda,w\"]"
  refuses guest vm start "$1-rival"
  until_true $PATIENCE "pool disk show $1-b | grep $1-rival"
  pool vm delete "$1-rival" --disks
}
# is_uncached NAME: a write without a flush passes Domain-0 at once.
is_uncached() {
  in_dom0 "grep -qx ovm.disk.\$(xl domid guest).51712 /sys/block/dm-*/dm/name; types guest 'put $1-put' 'has put $1-put'"
  [ "$1" = thin ] || in_dom0 "grep -qx 1 /sys/block/loop*/loop/dio; head -c 99 /disk$(path "$1-b") | grep -a $1-put"
}
# clones_one_moment NAME: the guest writes each number to xvda before xvdb.
clones_one_moment() {
  local round first second
  for round in a b; do pool disk create "$1-pair-$round" --size 4M --repository "$1"; done
  machine "$1-pair" pv "" "disk = [\"$(path "$1-pair-a"),raw,xvda,w\", \"$(path "$1-pair-b"),raw,xvdb,w\"]"
  pool vm start "$1-pair"
  in_dom0 "until_true $PATIENCE counts $1-pair; types $1-pair pairs 'writes pairs'"
  for round in 1 2 3 4; do
    pool vm clone "$1-pair" moment
    first=$(number moment-disk1) second=$(number moment-disk2)
    echo -n "$first/$second "
    [ $((first - second)) = 0 ] || [ $((first - second)) = 1 ]
    pool vm delete moment --disks > /dev/null
  done > "$work/pairs"
  in_dom0 "! grep -qx 1 /sys/block/dm-*/dm/suspended"
  pool vm stop "$1-pair" --force
  cat "$work/pairs"
}

# --- The server ---

needs "the server boots" './boot.sh up 1'
needs "the program is copied to the server" './run-binary.sh --copy-only 1 "$program"; ./dom0.sh 1 "ovm --version"'
needs "a thin pool" 'in_dom0 "modprobe -a dm-thin-pool dm-snapshot; lvm vgcreate vg0 /dev/spare; lvm lvcreate --type thin-pool -L 1G -n thin vg0"'
needs "an NFS server that mounts from itself" 'in_dom0 "lvm lvcreate -L 400M -n files vg0; modprobe xfs; mkfs.xfs -q /dev/vg0/files
  mkdir -p /disk/nfs/slow /disk/nfs/fast; mount -t xfs /dev/vg0/files /disk/nfs/fast; serve_nfs
  exportfs -o rw,no_root_squash,insecure,no_subtree_check,fsid=1 10.77.0.0/24:/disk/nfs/fast
  mount_nfs 1; stat -f -c \"%T\" /nfs/slow /nfs/fast | xargs"'
needs "a pool is created" found
needs "the agent starts" 'start_agent; pool pool status | grep -q "1 of 1 reachable"'
needs "a guest without disks runs" 'machine guest pv; pool vm start guest; becomes guest Running; in_dom0 "until_true $PATIENCE counts guest"'

# --- The repositories ---

# lives NAME PATH: all that can happen to the disks of a repository.
lives() {
  local name=$1 clones=true
  [ "$name" != slow ] || clones=false
  step "$name: added" "pool storage create $2 --name $name
    until_true $PATIENCE 'pool storage show $name -o json | grep -q canClone'
    pool storage show $name -o json | python3 -c 'import json, sys; found = json.load(sys.stdin); print(found[\"freeMiB\"], \"MiB free, clones:\", found[\"canClone\"])' | grep -i 'clones: $clones'"
  step "$name: a disk is made" "pool disk create $name-a --size 40M --repository $name
    in_dom0 \"echo original | dd of=\$(path $name-a) bs=512 conv=sync,notrunc,fsync 2>/dev/null\"; begins $name-a original; path $name-a"
  step "$name: cloned, and larger" "pool disk clone $name-a $name-b --size 48M; begins $name-b original
    in_dom0 \"echo changed | dd of=\$(path $name-b) bs=512 conv=sync,notrunc,fsync 2>/dev/null\"; begins $name-b changed; begins $name-a original"
  step "$name: attached, and the guest writes" "pool vm disk attach guest $name-b; rests guest; writes $name; seen 48; pool vm show guest | grep -i disk"
  step "$name: Domain-0 caches no write" "is_uncached $name"
  step "$name: no second writer through a link" "has_one_writer $name"
  step "$name: cloned while the guest runs" "pool disk clone $name-b $name-c; begins $name-c $name"
  step "$name: larger while the guest runs" "pool disk resize $name-b --size 64M; until_true $PATIENCE 'writes $name-again; seen 64'"
  step "$name: detached, with the guest's data" "pool vm disk detach guest xvda; rests guest; begins $name-b $name-again; begins $name-a original"
  step "$name: deleted" "pool disk delete \$(pool disk ls --repository $name -o name); [ -z \"\$(pool disk ls --repository $name -o name)\" ]
    in_dom0 'ls -A $3'"
  step "$name: a foreign file stays" "owns $name"
  ! $clones || step "$name: a clone shows one moment" "clones_one_moment $name"
}
lives thin vg0/thin '/dev/vg0'
lives fast /nfs/fast '/nfs/fast/disks /nfs/fast/.bin'
lives slow /nfs/slow '/nfs/slow/disks /nfs/slow/.bin'
step "slow: the file server has made the copies" 'in_dom0 "grep \" COPY: [1-9]\" /proc/self/mountstats"'

step "a disk is copied from NFS to the thin pool" 'pool disk create old --size 40M --repository slow
  in_dom0 "echo moved | dd of=$(path old) bs=512 conv=sync,notrunc,fsync 2>/dev/null"
  pool disk clone old new --repository thin; begins new moved; pool disk delete old; path new'
# has_sectors DISK COUNT
has_sectors() { in_dom0 "[ \$(cat $(path "$1") | wc -c) = $(($2 * 512)) ]"; }
step "a thin disk keeps its exact length" 'pool disk create odd --size 5M --repository slow; pool disk clone odd odd-a --repository thin
  has_sectors odd-a 10240; pool vm disk attach guest odd-a; rests guest; writes odd; seen 5
  pool disk clone odd-a odd-b; has_sectors odd-b 10240; begins odd-b odd
  pool disk resize odd-a --size 10M; until_true $PATIENCE "writes odd-again; seen 10"; pool vm disk detach guest xvda; rests guest
  pool disk delete odd-b; pool disk restore odd-b; has_sectors odd-b 10240; pool disk delete odd odd-a odd-b
  in_dom0 "until_true 60 \"! grep -q ovm_thin /sys/block/dm-*/dm/name\"; [ ! -L /dev/vg0/odd-a ]"'
step "the check finds nothing" 'pool storage check; pool storage check -o json | python3 -c "
import json, sys
found = json.load(sys.stdin)[\"repositories\"]
assert len(found) == 3 and not any(one[\"files\"] or one[\"missing\"] for one in found), found"
  pool storage ls'
step "a killed agent leaves no disk suspended" 'pool vm disk attach guest new; rests guest; kill_agent
  in_dom0 "dmsetup suspend --nolockfs ovm.disk.\$(xl domid guest).51712"; start_agent; writes resumed; pool vm stop guest --force
  in_dom0 "until_true 60 \"! grep -q ovm.disk /sys/block/dm-*/dm/name\"; [ -z \"\$(losetup -a)\" ]"'
step "a guest outside the pool keeps its disk" 'for name in fast thin; do
    in_dom0 "xl create -q -p \$(guest outside pv \"\" \"disk = [\\\"$(path $name-pair-a),raw,xvda,w\\\"]\")"
    refuses "in use outside" vm start $name-pair; in_dom0 "xl destroy outside"; pool vm reset-status $name-pair || true
  done'
step "a boot loader reads the disk" 'in_dom0 "modprobe xen-blkfront"
  printf "%s\n" "#!/bin/bash" "for word; do case \$word in --output=*) out=\${word#*=} ;; esac; done" "head -c 7 \$word > /disk/loader-saw" \
    "printf \"kernel /img/vmlinux\\0ramdisk /img/guest.cpio.gz\\0args console=hvc0 quiet\\0\" > \$out" > "$work/loader"
  chmod 755 "$work/loader"; ./copy-in.sh 1 "$work/loader" /disk
  printf "%s\n" "name = \"loaded\"" "memory = 112" "bootloader = \"/disk/loader\"" "disk = [\"$(path new),raw,xvda,w\"]" > "$work/loaded.cfg"
  pool vm create -f "$work/loaded.cfg"; pool vm start loaded; pool vm stop loaded --force; pool vm delete loaded
  in_dom0 "grep resumed /disk/loader-saw"'

# --- The loss of the pool ---

inventory() { pool vm ls -o name; pool disk ls --all -o name; pool template ls -o name; pool vm show thin-pair --config | grep -o "/dev/vg0/[a-z-]*"; }
step "the storage alone is enough" 'for name in thin fast; do pool template create $name-pair --name $name-base; done
  pool vm create slow-own --memory 112M --disk 8M --repository slow; pool vm rename slow-own slow-last; inventory > "$work/before"
  until_true $PATIENCE "in_dom0 \"grep -q slow-last /nfs/slow/.ovm/machine-* && grep -q fast-base /nfs/fast/.ovm/template-*\""
  lose_pool
  for pair in thin=vg0/thin fast=/nfs/fast slow=/nfs/slow; do
    refuses "another pool" storage create ${pair#*=} --name ${pair%=*}; pool storage create ${pair#*=} --name ${pair%=*} --take-over
    until_true $PATIENCE "pool storage show ${pair%=*} -o json | grep -q canClone"; adopts ${pair%=*}
  done
  inventory | diff "$work/before" -; pool storage check; pool vm start thin-pair; pool vm stop thin-pair --force; wc -l < "$work/before"'
step "the check finds a foreign and a missing file" 'in_dom0 "touch /nfs/fast/disks/foreign; lvm lvrename vg0 new renamed"
  if pool storage check > "$work/check"; then exit 1; fi; grep foreign "$work/check"; grep renamed "$work/check"; grep "new" "$work/check"'

echo "$failures failures, $SECONDS s"
[ $failures = 0 ]

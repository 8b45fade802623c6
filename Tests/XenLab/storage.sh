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
writes() { in_dom0 "types guest 'keep $1' 'has kept $1'"; }

# --- The server ---

needs "the server boots" './boot.sh up 1'
needs "the program is copied to the server" './run-binary.sh --copy-only 1 "$program"; ./dom0.sh 1 "ovm --version"'
needs "a thin pool" 'in_dom0 "modprobe dm-thin-pool; lvm vgcreate vg0 /dev/spare; lvm lvcreate --type thin-pool -L 1G -n thin vg0"'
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
  step "$name: added" "pool storage add $2 --name $name
    until_true $PATIENCE 'pool storage show $name -o json | grep -q canClone'
    pool storage show $name -o json | python3 -c 'import json, sys; found = json.load(sys.stdin); print(found[\"freeMiB\"], \"MiB free, clones:\", found[\"canClone\"])' | grep -i 'clones: $clones'"
  step "$name: a disk is made" "pool disk create $name-a --size 40M --repository $name
    in_dom0 \"echo original | dd of=\$(path $name-a) bs=512 conv=sync,notrunc,fsync 2>/dev/null\"; begins $name-a original; path $name-a"
  step "$name: cloned, and larger" "pool disk clone $name-a $name-b --size 48M; begins $name-b original
    in_dom0 \"echo changed | dd of=\$(path $name-b) bs=512 conv=sync,notrunc,fsync 2>/dev/null\"; begins $name-b changed; begins $name-a original"
  step "$name: attached, and the guest writes" "pool vm disk attach guest $name-b; rests guest; writes $name; seen 48; pool vm show guest | grep -i disk"
  step "$name: cloned while the guest runs" "
    if $clones; then pool disk clone $name-b $name-c; begins $name-c $name
    elif pool disk clone $name-b $name-c; then exit 1
    else cat \"\$work/words\"; fi"
  step "$name: larger while the guest runs" "pool disk resize $name-b --size 64M; until_true $PATIENCE 'writes $name-again; seen 64'"
  step "$name: detached, with the guest's data" "pool vm disk detach guest xvda; rests guest; begins $name-b $name-again; begins $name-a original"
  step "$name: deleted" "pool disk rm \$(pool disk ls --repository $name -o name); [ -z \"\$(pool disk ls --repository $name -o name)\" ]
    in_dom0 'ls -A $3'"
}
lives thin vg0/thin '/dev/vg0'
lives fast /nfs/fast '/nfs/fast/disks /nfs/fast/.bin'
lives slow /nfs/slow '/nfs/slow/disks /nfs/slow/.bin'

step "a disk is copied from NFS to the thin pool" 'pool disk create old --size 40M --repository slow
  in_dom0 "echo moved | dd of=$(path old) bs=512 conv=sync,notrunc,fsync 2>/dev/null"
  pool disk clone old new --repository thin; begins new moved; pool disk rm old; path new'
step "the check finds nothing" 'pool storage check; pool storage check -o json | python3 -c "
import json, sys
found = json.load(sys.stdin)[\"repositories\"]
assert len(found) == 3 and not any(one[\"files\"] or one[\"missing\"] for one in found), found"
  pool storage ls'
step "the check finds a foreign and a missing file" 'in_dom0 "touch /nfs/fast/disks/foreign; lvm lvrename vg0 new renamed"
  if pool storage check > "$work/check"; then exit 1; fi; grep foreign "$work/check"; grep renamed "$work/check"; grep "new" "$work/check"'

echo "$failures failures, $SECONDS s"
[ $failures = 0 ]

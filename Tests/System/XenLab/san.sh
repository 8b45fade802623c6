#!/usr/bin/env bash
# Machines on a SAN: two emulated servers share four SCSI disks. The agents read the identities of the disks from the real kernel.
#
#   san.sh PROGRAM     exit status 0: success; 1: a step failed; 77: this machine cannot run the test, and the output says why
#
# Server 2 finds two of the disks in another order, as real servers do. So /dev/sda is the same disk on both servers, and /dev/sdc is not.
program=$(realpath "${1:?PROGRAM}")
servers="1 2"
export SAN=4
export SLOWDOWN=${SLOWDOWN:-3}
. "$(dirname "$0")/agent-steps.sh"

# on_disk NAME DEVICE: creates a machine with this disk.
on_disk() { machine "$1" pvh "" "disk = [\"phy:$2,xvda,w\"]"; }
starts() { pool vm start "$1"; becomes "$1" Running; }
# keeps NAME WORD UNIT: the guest writes the word, which must arrive on this disk of the SAN.
keeps() { in_dom0 "-$(place "$1")" "types $1 'keep $2' 'has kept $2'"; grep -aq "$2" "$RUN/san$3.disk"; }

needs "two servers boot" './boot.sh up 2; free_clocks'
needs "the program is copied to the servers" 'for id in $servers; do ./run-binary.sh --copy-only $id "$program"; done'
needs "a disk gets two partitions" 'python3 -c "import struct, sys
table = b\"\".join(struct.pack(\"<4xB3xII\", 0x83, start, 8192) for start in (2048, 10240))
open(sys.argv[1], \"r+b\").write(bytes(446) + table + bytes(32) + b\"\x55\xaa\")" "$RUN/san4.disk"'
needs "both servers find the SAN" 'in_dom0 -1 "find_san 1 2 3 4"; in_dom0 -2 "find_san 1 3 2 4; cat /sys/block/sd?/device/wwid | xargs"'
needs "a logical volume on the SAN" 'in_dom0 -1 "modprobe dm-mod; lvm vgcreate san /dev/sdb; lvm lvcreate -L 8M -n web-data san"
  in_dom0 -2 "modprobe dm-mod; lvm vgchange -ay san"'
needs "a pool is created" 'found; start_agent 1; joins 2'
pool_file
step "both servers report the identities" 'for id in $servers; do pool server show xen$id | grep "/dev/sda.*naa.5000000000007701"; done'

step "a machine on a whole disk starts" 'on_disk whole /dev/sda; starts whole; server=$(place whole); counts_on whole; keeps whole before-1 1'
step "the other server refuses a second writer" 'on_disk rival /dev/sda; pool vm set rival --preferred xen$(other $(place whole))
  refuses "virtual machine whole uses" vm start rival'
step "the machine migrates and writes" 'moves whole; keeps whole after-1 1; pool vm stop whole --force'
step "a machine on a logical volume migrates" 'on_disk logical /dev/san/web-data; starts logical; moves logical; keeps logical after-2 2
  pool vm stop logical --force'

step "one path, two disks: the pool asks" 'on_disk swapped /dev/sdc; refuses /dev/sdc vm start swapped'
step "this machine does not migrate" 'pool vm set swapped --preferred xen1; starts swapped; pool vm set swapped --preferred xen1,xen2
  refuses /dev/sdc vm migrate swapped --to xen2'
step "one disk, two paths: no second writer" 'on_disk alias /dev/sdb; pool vm set alias --preferred xen2
  refuses "virtual machine swapped uses" vm start alias'

# on_server NAME DEVICE SERVER
on_server() { on_disk "$1" "$2"; pool vm set "$1" --preferred "xen$3"; }
part=/dev/disk/by-id/wwn-0x5000000000007704-part1
step "one partition, two servers: no second writer" 'pool vm stop swapped --force
  for id in $servers; do in_dom0 -$id "mkdir -p ${part%/*}; ln -s ../../sdd1 $part"; done
  on_server first $part 1; starts first; on_server second $part 2; refuses "first uses" vm start second'
step "no writer to the disk around a partition" 'on_server around /dev/sdd 2; refuses "first uses" vm start around'
step "the other partition is free" 'on_server beside /dev/sdd2 2; starts beside; server=2; counts_on beside; keeps beside beside-4 4'
step "no writer to the disk below a volume" 'pool vm set logical --preferred xen2; starts logical; on_server below /dev/sdb 1
  refuses "logical uses" vm start below; pool vm stop logical --force'
step "a write passes Domain-0 at once" 'server=1; counts_on first
  in_dom0 -1 "grep -qx ovm.disk.\$(xl domid first).51712 /sys/block/dm-*/dm/name; types first \"put unflushed\" \"has put unflushed\""
  grep -aq unflushed "$RUN/san4.disk"'
step "the pool deletes no disk of the SAN" 'pool vm stop first beside --force --yes; pool vm delete beside --disks; grep -aq beside-4 "$RUN/san4.disk"'
step "a new pool brings the machines back" 'pool vm ls -o name > "$work/before"
  in_dom0 -1 "mkdir /disk/main"; pool storage create /disk/main --server xen1
  until_true $PATIENCE "in_dom0 -1 \"[ \\\$(ls /disk/main/.ovm | wc -l) = $(wc -l < "$work/before") ]\""
  lose_pool; pool storage create /disk/main --take-over; until_true $PATIENCE "pool storage show main -o json | grep -q canClone"
  adopts main; pool vm ls -o name | diff "$work/before" -; starts first'

echo "$failures failures, $SECONDS s"
[ $failures = 0 ]

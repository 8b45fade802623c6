#!/usr/bin/env bash
# Machines on a SAN: two emulated servers share three SCSI disks. The agents read the identities of the disks from the real kernel.
#
#   san.sh PROGRAM     exit status 0: success; 1: a step failed; 77: this machine cannot run the test, and the output says why
#
# Server 2 finds two of the disks in another order, as real servers do. So /dev/sda is the same disk on both servers, and /dev/sdc is not.
program=$(realpath "${1:?PROGRAM}")
servers="1 2"
export SAN=3
. "$(dirname "$0")/agent-steps.sh"

# on_disk NAME DEVICE: creates a machine with this disk.
on_disk() { machine "$1" pvh "" "disk = [\"phy:$2,xvda,w\"]"; }
starts() { pool vm start "$1"; becomes "$1" Running; }
# keeps NAME WORD UNIT: the guest writes the word, which must arrive on this disk of the SAN.
keeps() { in_dom0 "-$(place "$1")" "types $1 'keep $2' 'has kept $2'"; grep -aq "$2" "$RUN/san$3.disk"; }
# refuses TEXT ARGUMENTS: the pool must refuse the command, with this text.
refuses() {
  local status=0
  pool "${@:2}" > "$work/refusal" || status=$?
  cat "$work/refusal"
  [ $status = 1 ] && grep -m1 "$1" "$work/refusal"
}

needs "two servers boot" './boot.sh up 2'
needs "the program is copied to the servers" 'for id in $servers; do ./run-binary.sh --copy-only $id "$program"; done'
needs "both servers find the SAN" 'in_dom0 -1 "find_san 1 2 3"; in_dom0 -2 "find_san 1 3 2; cat /sys/block/sd?/device/wwid | xargs"'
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

echo "$failures failures, $SECONDS s"
[ $failures = 0 ]

#!/usr/bin/env bash
# A Linux guest in a machine with `--os windows` reads the CPUID leaves of Hyper-V and its VM generation ID. No Windows runs here.
#
#   windows.sh PROGRAM     exit status 0: success; 1: a step failed; 77: this machine cannot run the test, and the output says why
#
# PARTS selects the parts. `restart` and `clone` each boot one more guest, and `migration` needs a second server.
program=$(realpath "${1:?PROGRAM}")
all_parts="rollback restart migration clone"
parts=${PARTS:-$all_parts}
servers=1
[[ $parts != *migration* ]] || servers="1 2"
export HVM=1 MEMORY=${MEMORY:-1024} DOM0_MEMORY=${DOM0_MEMORY:-512} SLOWDOWN=${SLOWDOWN:-4}
. "$(dirname "$0")/agent-steps.sh"
KERNEL=/img/vmlinuz RAMDISK=/nfs/probe.cpio.gz CONSOLE=ttyS0 GUEST_MEMORY=144
roots+=(--storage-root /nfs)

# sees NAME new|same: the guest must read the ID that the pool shows. That ID must be a new one, or the last one.
# a7e has the bits for the reference counter (1), synic (2), stimer (3), the reference TSC (9) and the frequencies (11), and Xen's base.
sees() {
  local id question=at-$SECONDS end=$((SECONDS + PATIENCE))
  id=$(of "$1" generationID | tr -d -)
  [ ${#id} = 32 ]
  if [ "$2" = new ]; then fails grep -s "$id" "$work/ids"; else tail -1 "$work/ids" | grep "$id"; fi
  echo "$id" >> "$work/ids"
  # Each connection is short, because the client takes the slow clock of a silent server for a lost connection.
  until PATIENCE=40 TYPING_PAUSE=8 hears "$1" "$question"; do [ $SECONDS -lt $end ]; done
  grep -a -o -m1 "Hv#1 a7e $id GUEST heard $question" "$work/console" || { echo "expected $id"; tail -3 "$work/console"; return 1; }
}

needs "the guest is built" 'mkdir -p "$work"/guest/{dev,sys}; gcc -O2 -static -s -o "$work/guest/init" windows-probe.c
  (cd "$work/guest"; find . | cpio --quiet -o -H newc -R 0:0) | gzip > "$work/probe.cpio.gz"'
needs "the servers boot" './boot.sh up ${servers##* }; free_clocks'
needs "they get the program and NFS" 'for id in $servers; do
    ./run-binary.sh --copy-only $id "$program"; in_dom0 -$id "[ $id = 2 ] || serve_nfs; mount_nfs 1"
  done
  ./copy-in.sh 1 "$work/probe.cpio.gz" /disk/nfs'
needs "a pool is created" found
needs "the agent starts" 'start_agent; pool pool set --voter-limit 1; in_dom0 "mkdir /nfs/vms"; pool storage create /nfs/vms
  until_true $PATIENCE "pool storage ls | grep -w ready"'
needs "a machine for Windows starts" 'machine dc hvm "iomem=relaxed cryptomgr.notests" "serial = \"pty\""
  pool vm set dc --os windows --protect off
  pool disk create system --size 2M; pool vm disk attach dc system; pool vm start dc'
needs "the guest has the leaves and the ID" 'sees dc new'
if wants rollback; then
  step "a snapshot with memory keeps the ID" 'pool snapshot create dc warm --memory; becomes dc Running; sees dc same'
  step "the resumed guest has a new ID" 'pool vm stop dc --force --yes; pool snapshot rollback dc warm; pool vm resume dc; sees dc new'
fi
if wants restart; then
  step "a stop and a start keep the ID" 'pool vm stop dc --force --yes; pool vm start dc; sees dc same'
fi
if wants migration; then
  step "the second server joins" 'joins 2; pool_file'
  # Status 4 means that the client could not learn the result. The pool has it.
  step "a migration keeps the ID" 'until_true $PATIENCE "pool vm migrate dc --to xen2 --dry-run"
    pool vm migrate dc --to xen2 || [ $? = 4 ]; rests dc; [ "$(place dc)" = 2 ]; sees dc same'
fi
if wants clone; then
  step "a clone has a new ID" 'pool vm stop dc --force --yes; pool vm clone dc twin; pool vm start twin; sees twin new'
fi

echo "$failures failures, $SECONDS s"
[ $failures = 0 ]

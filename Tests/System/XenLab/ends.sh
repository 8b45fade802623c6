#!/usr/bin/env bash
# Guests that end in a special way: by a kexec, by a panic with kdump, and by the power button. Also the memory and the time zone of a new
# domain.
#
#   ends.sh PROGRAM     exit status 0: success; 1: a step failed; 77: this machine cannot run the test, and the output says why
#
# PARTS selects the parts. Only `button` boots an HVM guest.
program=$(realpath "${1:?PROGRAM}")
all_parts="memory kexec zone button"
parts=${PARTS:-$all_parts}
servers=1
export HVM=1 MEMORY=${MEMORY:-1024} DOM0_MEMORY=${DOM0_MEMORY:-512} SLOWDOWN=${SLOWDOWN:-4}
. "$(dirname "$0")/agent-steps.sh"
RAMDISK=/disk/probe.cpio.gz GUEST_MEMORY=144

# answers NAME: each connection is short, because the client takes the slow clock of a silent server for a lost connection.
answers() {
  local end=$((SECONDS + PATIENCE))
  until PATIENCE=40 TYPING_PAUSE=8 hears "$1" hello; do [ $SECONDS -lt $end ]; done
}
# resets NAME [KERNEL ARGUMENTS]: starts a guest that asks for a soft reset.
resets() {
  machine "$1" pvh "ends=$1 cryptomgr.notests ${2:-}" 'vif = ["bridge=xenbr0"]'
  pool vm set "$1" --protect off
  pool vm start "$1"
}
# has_ended NAME: waits for the pool's reaction to the end of the first guest. The console has the reason if the guest has given up.
has_ended() {
  until_true "$PATIENCE" "is $1 Error || is $1 PoweredOff || [ \$(of $1 epoch) -ge 2 ]"
  pool vm console "$1" --log | tail -5
  of "$1" cause
}
# of_server KEY KEY: prints a value from the document of the server.
of_server() { pool server show xen1 -o json | python3 -c 'import json, sys; print(json.load(sys.stdin)[sys.argv[1]][sys.argv[2]])' "$@"; }
# wide NAME MEBIBYTES: creates a machine whose page tables take more than two steps of the server's reserve.
wide() { GUEST_MEMORY=$2 machine "$1" pvh cryptomgr.notests "maxvcpus = 128"; }
# A TZif file of version 1 with one fixed offset, nine hours east of UTC.
eastern_zone() {
  python3 -c 'import struct, sys; sys.stdout.buffer.write(b"TZif" + bytes(16) + struct.pack(">7lBB", 0, 0, 0, 0, 1, 4, 32400, 0, 0) + b"JST\0")'
}

needs "the guest is built" 'mkdir -p "$work"/guest/{dev,proc,sys}; gcc -O2 -static -s -o "$work/guest/init" ends-probe.c
  zcat "$IMAGE/guest.cpio.gz" | cpio --quiet -i --to-stdout "*/xen-netfront.ko" > "$work/guest/xen-netfront.ko"
  [ -s "$work/guest/xen-netfront.ko" ]
  (cd "$work/guest"; find . | cpio --quiet -o -H newc -R 0:0) | gzip > "$work/probe.cpio.gz"'
needs "the server boots" './boot.sh up 1; free_clocks'
needs "it gets the program and the guest" './run-binary.sh --copy-only 1 "$program"; ./copy-in.sh 1 "$work/probe.cpio.gz" /disk'
needs "a pool is created" found
needs "the agent starts" 'start_agent; until_true $PATIENCE "pool server ls | grep -w active"'
if wants memory; then
  step "the free memory is too little for Xen" 'wide exact "$(of_server free memoryMiB)"; refuses "Xen needs" vm start exact'
  # A new session has new facts. Xen's other data for the domain can pass one step of 64 MiB.
  step "the largest machine starts" 'before=$(of_server facts reservedMemoryMiB) session=$(of_server session number)
    room=$(($(of_server free memoryMiB) - 128 - 3)); wide full $((room - (room + 255) / 256))
    pool vm start full; pool vm pause full; [ "$(of_server free memoryMiB)" -le 1 ]
    kill_agent; start_agent; until_true $PATIENCE "[ \$(of_server session number) -gt $session ]"
    after=$(of_server facts reservedMemoryMiB)
    echo "the reserve was $before MiB, and is $after MiB"; [ "$after" -ge "$before" ]; [ "$after" -le $((before + 64)) ]'
  step "it gives its memory back" 'pool vm stop full --force --yes; until_true $PATIENCE "[ \$(of_server free memoryMiB) -ge 300 ]"'
fi
if wants kexec; then
  step "two guests start" 'resets kexec; resets panic crashkernel=4M'
  step "a kexec is a reboot" 'has_ended kexec; pool vm stop kexec --force --yes; [ "$(of kexec epoch)" -ge 2 ]'
  step "a panic with kdump is a crash" 'has_ended panic; is panic Error; [ "$(of panic epoch)" = 1 ]; of panic cause | grep "guest crashed"'
  step "the crash has an alert" 'is panic Error; until_true $PATIENCE "pool alert ls | grep -w panic"'
fi
if wants zone; then
  # The first domain lets the agent read the former zone.
  step "a new time zone reaches the next domain" 'machine clock pvh cryptomgr.notests "localtime = 1"
    pool vm start clock; pool vm stop clock --force --yes
    eastern_zone > "$work/localtime"; ./copy-in.sh 1 "$work/localtime" /etc
    pool vm start clock; answers clock
    ahead=$(($(grep -a -o -m1 "time=[0-9]*" "$work/console" | cut -d= -f2) - $(in_dom0 "date +%s")))
    pool vm stop clock --force --yes; in_dom0 "rm /etc/localtime"
    echo "$ahead s ahead"; [ "$ahead" -gt 31800 ]; [ "$ahead" -lt 33000 ]'
fi
if wants button; then
  # Without Xen's clock, Linux would test its timer with a limit that the emulation can miss.
  step "an HVM guest without PV drivers boots" 'KERNEL=/img/vmlinuz CONSOLE=ttyS0 machine plain hvm \
      "ends=button nopv no_timer_check cryptomgr.notests" "serial = \"pty\""
    pool vm start plain; answers plain'
  # Status 4 means that the client could not learn the result. The pool has it.
  step "it powers off for its reboot, and starts" 'former=$(domain plain)
    pool vm reboot plain || [ $? = 4 ]
    rests plain; is plain Running; [ "$(domain plain)" != "$former" ]; [ "$(of plain epoch)" = 2 ]; of plain cause'
fi

echo "$failures failures, $SECONDS s"
[ $failures = 0 ]

#!/usr/bin/env bash
# Migrates a guest that keeps rewriting its memory, with `xl` and with `ovm`, and compares their pauses. Then it checks that a migration
# which gives up, is cancelled or loses its agent leaves the guest running with its own cap.
#
#   pause.sh PROGRAM     exit status 0: success; 1: a step failed; 77: this machine cannot run it, and the output says why
#
# The pause is the longest time without an answer to pings from Domain-0 of server 1. The guest rewrites REWRITTEN (48) MiB.
# MEASURE=1 leaves out the checks. With JSON=/FILE, the script also writes the pauses there.
program=$(realpath "${1:?PROGRAM}")
servers="1 2"
# With one CPU, a slowed guest would also make Domain-0 faster.
export CPUS=2 MEMORY=${MEMORY:-1280} DOM0_MEMORY=${DOM0_MEMORY:-512}
. "$(dirname "$0")/agent-steps.sh"
. ./beside-xl.sh

address=10.77.0.90
own_cap=90

# Linux unpacks several archives one over the other.
build_guest() {
  mkdir "$work/more"
  cat > "$work/more/rewrite" <<SCRIPT
#!/bin/sh
PATH=/usr/sbin:/usr/bin; export PATH
mount -t devtmpfs dev /dev
while :; do dd if=/dev/zero of=/rewritten bs=1M count=${REWRITTEN:-48} conv=notrunc 2>/dev/null; done &
exec /init
SCRIPT
  chmod +x "$work/more/rewrite"
  { cat "$IMAGE/guest.cpio.gz"; (cd "$work/more" && echo rewrite | cpio --quiet -o -H newc -R 0:0) | gzip; } > "$work/busy.cpio.gz"
  for id in $servers; do ./copy-in.sh "$id" "$work/busy.cpio.gz" /disk; done
}
define() {
  RAMDISK=/disk/busy.cpio.gz GUEST_MEMORY=192 machine guest pvh "rdinit=/rewrite ip=$address/24" "vif = [\"bridge=xenbr0\"]
cap = $own_cap"
  pool vm set guest --autostart off --preferred xen1
  sed 's/^name = .*/name = "own"/' "$work/guest.cfg" > "$work/own.cfg"
  ./copy-in.sh 1 "$work/own.cfg" /disk
}
answers() { in_dom0 -1 "until_true $PATIENCE 'ping -c1 -w5 $address'"; }
# paused TOOL COMMANDS: runs the commands, and stores the guest's pause.
paused() {
  local pinger
  answers
  pinger=$(in_dom0 -1 "(ping -i 0.1 $address & echo \$! > /tmp/pinger; wait) 2>/dev/null </dev/null \
    | while read -r _; do echo \$EPOCHREALTIME; done > /tmp/answers 2>/dev/null & sleep 3; cat /tmp/pinger")
  eval "$2"
  answers
  in_dom0 -1 "sleep 3; kill $pinger; cat /tmp/answers" \
    | awk -v tool="$1" 'NR > 2 && $1 - last > most { most = $1 - last } { last = $1 } END { print tool, most }' | tee -a "$work/pauses"
}
cap_on() { in_dom0 "-$1" "xl sched-credit2 -d guest | awk '\$1 == \"guest\" { print \$NF }'"; }
# slowed: begins a migration to server 2, and waits until the guest is slowed down.
slowed() {
  pool vm migrate guest --to xen2 --bandwidth 2 --no-wait
  until_true "$PATIENCE" "[ \$(cap_on 1) -lt $own_cap ]"
}
# runs_on SERVER: the guest runs there with its own cap, and has no other domain.
runs_on() {
  rests guest
  becomes guest Running
  until_true "$PATIENCE" "[ \$(domains guest $servers) = 1 ] && [ -z \"\$(of guest leftoversOn)\" ]"
  runs "$1" guest
  [ "$(cap_on "$1")" = $own_cap ]
  answers
}

needs "two servers boot" './boot.sh up 2; for id in $servers; do in_dom0 -$id "kill \$(pidof lab-clock) || true"; done'
needs "they get the program and the guest" 'for id in $servers; do ./run-binary.sh --copy-only $id "$program"; done; build_guest'
needs "a pool is created" 'found; start_agent 1; joins 2'
pool_file
needs "the machine is defined" 'define; receive_with_xl'
needs "xl migrates" 'agents STOP; in_dom0 -1 "xl create -q /disk/own.cfg"; paused xl "in_dom0 -1 \"\$(send 2)\""
  in_dom0 -2 "xl destroy own"; thaw; tail -1 "$work/pauses"'
needs "the machine starts" 'pool vm start guest; pool vm set guest --preferred xen1,xen2; runs_on 1'

if [ -z "${MEASURE:-}" ]; then
  step "a limit makes the migration give up" 'refuses "the limit is 100 ms" vm migrate guest --to xen2 --bandwidth 2 --max-pause 100ms
    runs_on 1'
  step "a slowed migration is cancelled" 'slowed; pool task cancel "$(of guest task)"; runs_on 1'
  step "its agent is killed" 'slowed; kill_agent 1; start_agent 1; runs_on 1'
fi
needs "ovm migrates" 'paused ovm "pool vm migrate guest --to xen2"; runs_on 2; of guest cause | tee "$work/cause"'

cat "$work/cause"
PYTHONPATH=../Benchmarks python3 - "$work/pauses" "${JSON:-}" <<'PYTHON'
import ratios, sys
pauses = dict(line.split() for line in open(sys.argv[1]))
rows = [ratios.bounded("pause of a busy guest", "s", float(pauses["ovm"]), "xl migrate", float(pauses["xl"]), most=0.5)]
ratios.show(rows)
ratios.save(sys.argv[2], rows)
PYTHON
echo "$failures failures, $SECONDS s"
[ $failures = 0 ]

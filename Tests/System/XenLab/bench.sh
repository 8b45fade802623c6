#!/usr/bin/env bash
# Measures what ovm adds to Xen's own time: `make bench-xen`. `xl` and `ovm` take turns on the same two emulated servers, with the same PVH
# guest. The script prints each time, and then the medians with their ratio. With JSON=/FILE, it also writes them there.
#
#   bench.sh PROGRAM     exit status 0: measured; 1: a step failed; 77: this machine cannot run it, and the output says why
#
#   start     until the domain runs unpaused
#   migrate   until the domain runs on the other server, and is gone from the first one; to the other server and back
#   stop      until the guest has shut down, and its domain is gone
#   ten       until ten domains run unpaused that were started at once
#
# - `xl` is timed inside Domain-0. `ovm` is timed from the start of its client on this machine, as an operator would use it.
# - The agents are frozen during the turns of `xl`, so that its times have nothing of ovm.
# - `xl migrate` encrypts with ssh. Domain-0 has none, so socat encrypts with TLS, as ovm does.
# - Each operation is listed with the programs that server 1 has started. ovm also has its commits, requests and listings of domains.
# - The idle Domain-0 of server 1 is measured for IDLE (60) seconds: without ovm, with the agent, and with the lease holder too. The pool
#   has no shared storage, so the holder writes no beats.
#
# Each tool has ROUNDS (3) turns, and migrates in MIGRATIONS (1) of them. Then it has CROWDS (1) turns with ten guests. Run nothing else on
# this machine meanwhile: a change of its load changes the ratios.
program=$(realpath "${1:?PROGRAM}")
servers="1 2"
export MEMORY=${MEMORY:-1920} DOM0_MEMORY=${DOM0_MEMORY:-512}
. "$(dirname "$0")/agent-steps.sh"
. ./costs.sh
. ./beside-xl.sh

# The guests have the least weight. Otherwise the boot of a guest would count for the tool that still works beside it.
settings='cpu_weight = 1
vif = ["bridge=xenbr0"]'
crowd=$(echo crowd{0..9})

# note WHAT TOOL FROM TO: stores a time. FROM and TO are values of EPOCHREALTIME.
note() {
  local milliseconds=$(((${4/[.,]/} - ${3/[.,]/}) / 1000))
  echo "$1 $2 $milliseconds" >> "$work/times"
  printf '%s %d ms  ' "$1" $milliseconds
}
# with_xl WHAT SERVER COMMANDS, with_ovm WHAT ARGUMENT...: run and time one operation.
with_xl() {
  local times
  forget_programs
  times=$(in_dom0 "-$2" "from=\$EPOCHREALTIME; { $3; } >&2; echo; echo \$from \$EPOCHREALTIME") || { echo "$times"; return 1; }
  # shellcheck disable=SC2046
  note "$1" xl $(tail -1 <<<"$times")
  echo "$1, xl: $(programs)" >> "$work/costs"
}
with_ovm() {
  local from before
  before=$(counters)
  forget_programs
  from=$EPOCHREALTIME
  pool vm "${@:2}" > "$work/output" || { cat "$work/output"; return 1; }
  note "$1" ovm "$from" "$EPOCHREALTIME"
  echo "$1, ovm: $(counted "$before"), $(programs)" >> "$work/costs"
}
# boots NAME: waits until a new guest counts on server 1.
boots() { in_dom0 -1 "until_true $PATIENCE counts $1"; }
forget_console() { in_dom0 -1 "rm -f /var/log/xen/console/guest-$1*.log"; }
migrates() { [ "$round" -le "${MIGRATIONS:-1}" ]; }

turn_of_xl() {
  agents STOP
  forget_console own
  with_xl start 1 "xl create -q /disk/own.cfg"
  boots own
  if migrates; then
    with_xl migrate 1 "$(send 2)"
    runs 2 own
    with_xl migrate 2 "$(send 1)"
    runs 1 own
  fi
  # The second -w also waits until the domain is destroyed.
  with_xl stop 1 "xl shutdown -w -w own"
  [ "$(domains own $servers)" = 0 ]
  thaw
}
turn_of_ovm() {
  forget_console guest
  with_ovm start start guest
  pool vm set guest --preferred xen1,xen2 > /dev/null
  boots guest
  if migrates; then
    with_ovm migrate migrate guest --to xen2
    runs 2 guest
    with_ovm migrate migrate guest --to xen1
    runs 1 guest
  fi
  with_ovm stop stop guest
  [ "$(domains guest $servers)" = 0 ]
  pool vm set guest --preferred xen1 > /dev/null
}
ten_run() { [ "$(in_dom0 -1 "xl list | awk 'NR > 2 && \$5 !~ /[pscd]/' | wc -l")" = 10 ]; }
crowd_of_xl() {
  agents STOP
  with_xl ten 1 "for name in $crowd; do xl create -q /disk/own-\$name.cfg & done; wait"
  ten_run
  in_dom0 -1 "for name in $crowd; do xl destroy own-\$name & done; wait"
  thaw
}
crowd_of_ovm() {
  # shellcheck disable=SC2086
  with_ovm ten start $crowd
  ten_run
  pool vm stop 'crowd*' --force --yes > /dev/null
}

# define NAME OWN: creates the machine NAME for server 1, and the same file for xl with the name OWN.
define() {
  machine "$1" pvh "" "$settings"
  pool vm set "$1" --autostart off --preferred xen1
  sed "s/^name = .*/name = \"$2\"/" "$work/$1.cfg" > "$work/$2.cfg"
}

needs "two servers boot" './boot.sh up 2'
needs "the program is copied to the servers" 'for id in $servers; do ./run-binary.sh --copy-only $id "$program"; done'
# libxl takes a jump of the wall clock for a timeout, and `xl` is timed by that clock.
needs "programs are counted" 'for id in $servers; do in_dom0 -$id "kill \$(pidof lab-clock) || true"; done; trace_programs'
needs "idle without ovm" 'idles "without ovm"'
needs "a pool is created" 'found; start_agent 1; joins 2'
pool_file
needs "the machines are defined" 'define guest own; for name in $crowd; do define $name own-$name; done
  ./copy-in.sh 1 "$work"/own*.cfg /disk; pool pool set --cpu-overcommit 16'
needs "xl can migrate over TLS" receive_with_xl
# The emulator translates each piece of code at its first use, and Domain-0 reads the kernel once.
needs "both tools warm up" 'with_xl warm 1 "xl create -q /disk/own.cfg; xl destroy own"
  with_ovm warm start guest; pool vm stop guest --force'

for round in $(seq "${ROUNDS:-3}"); do
  needs "round $round: xl" turn_of_xl
  needs "round $round: ovm" turn_of_ovm
done
for round in $(seq "${CROWDS:-1}"); do
  needs "ten at once, round $round: xl" crowd_of_xl
  needs "ten at once, round $round: ovm" crowd_of_ovm
done
needs "idle with the agent" 'idles agent'
needs "idle with the lease holder" './run-binary.sh --background 1 "$program" lease-holder
  in_dom0 -1 "until_true $PATIENCE grep -q lease.holder.has.started /var/log/ovm/ovm.log"
  idles "agent and holder"'

echo
cat "$work/costs"
PYTHONPATH=../Benchmarks python3 - "$work/times" "$work/costs" "${JSON:-}" <<'PYTHON'
import ratios, re, statistics, sys
times, rows = [line.split() for line in open(sys.argv[1])], []
for kind, what, goal in (("start", "start", 1), ("stop", "stop", 1.1), ("migrate", "migration", 1.1), ("ten", "ten starts at once", 1)):
    xl, ovm = ([int(time) / 1000 for *case, time in times if case == [kind, tool]] for tool in ("xl", "ovm"))
    if xl and ovm:
        rows.append(ratios.bounded(what, "s", statistics.median(ovm), "xl", statistics.median(xl), most=goal))
idle = {what: float(share) for what, share in re.findall(r"(?m)^idle, (.*): ([\d.]+) %", open(sys.argv[2]).read())}
own = idle["agent and holder"]
rows.append(ratios.row("CPU of an idle Domain-0", "%", own, "without ovm", idle["without ovm"], "at most 2 %", own <= 2))
ratios.show(rows)
ratios.save(sys.argv[3], rows)
PYTHON

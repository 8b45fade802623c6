#!/usr/bin/env bash
# High availability on real Xen: three emulated servers with systemd and the units of the package. A fourth one is their NFS server.
#
#   fencing.sh PROGRAM [PART...]     exit status 0: success; 1: a step failed; 77: this machine cannot run the test
#
# The parts, by default all: guest rolling holder network storage alone everybody both stall power orderly all-off.
# LEASE is normal, patient or 20s.
# The guests write numbered blocks all the while. After each part, the blocks of each disk must form one chain (Guest/init).
program=$(realpath "${1:?PROGRAM}")
parts=${*:2} all_parts="guest rolling holder network storage alone everybody both stall power orderly all-off"
servers="1 2 3 4" members="1 2 3" nas=4 machines="one two"
# At full speed, the beats and heartbeats of four emulated servers alone need more than two cores.
export SYSTEMD=1 DOM0_MEMORY=512 SLOWDOWN=${SLOWDOWN:-3}
LEASE=${LEASE:-normal} ELECTION=${ELECTION:-2000}
# The lease in seconds, and a time after which the pool would have fenced a server.
case $LEASE in patient) lease=45 ;; normal) lease=10 ;; *) lease=${LEASE%s} ;; esac
long=$((lease + 15))
. "$(dirname "$0")/agent-steps.sh"
roots=(--storage-root /nfs)

# idle SECONDS: lets this many seconds of the emulated servers pass. since START: prints how many have passed since $SECONDS was START.
idle() { sleep $(($1 * SLOWDOWN)); }
since() { echo $(((SECONDS - $1) / SLOWDOWN)); }
others() { for id in $members; do [ "$id" = "$1" ] || echo "$id"; done; }
holder() { in_dom0 "-$1" "systemctl show --value -p MainPID ovm-lease-holder"; }
# logged SERVER TEXT: prints how often the holder has logged this text.
logged() { in_dom0 "-$1" "grep -c '$2' /var/log/ovm/holder.log || true"; }
# fixed NAME: prints the server, the boot and the domain of a machine. They change if the machine is started again.
fixed() { echo "xen$(place "$1") $(in_dom0 "-$(place "$1")" "echo \$(cat /proc/sys/kernel/random/boot_id) \$(xl domid $1)")"; }
remember() { for name in $machines; do fixed $name; done > "$work/before"; }
unharmed() { for name in $machines; do fixed $name; done | diff "$work/before" -; }
writes() { server=$(place "$1"); counts_on "$1" >/dev/null; }
# links cut|heal SERVER OTHER...
links() { for id in "${@:3}"; do ./boot.sh "$1" "$2" "$id"; done; }

# install_units SERVER: the units of the package, with their logs in files. There is no journal.
install_units() {
  ./run-binary.sh --copy-only "$1" "$program"
  cat > "$SHARE/at-boot.$1" <<BOOT
. /host/guests.sh
cp /host/units/*.service /etc/systemd/system/
ln -sf /disk/bin/ovm /usr/bin/ovm
for pair in agent:ovm lease-holder:holder guests:guests; do
  mkdir -p /etc/systemd/system/ovm-\${pair%:*}.service.d
  printf '[Service]\nStandardOutput=append:/var/log/ovm/%s.log\n' \${pair#*:} > /etc/systemd/system/ovm-\${pair%:*}.service.d/log.conf
done
# Without logind, systemctl starts this target for a reboot. An emulated server that reboots powers off in any case.
printf '[Unit]\nDefaultDependencies=no\nRequires=power-off.service\n' > /etc/systemd/system/reboot.target
mount_nfs $nas
# This kernel loads no module by itself.
modprobe nf_tables
mkdir -p /etc/systemd/system/multi-user.target.wants
[ ! -e /var/lib/ovm/agent.json ] || ln -sf ../ovm-agent.service /etc/systemd/system/multi-user.target.wants/
BOOT
  in_dom0 "-$1" "cp /host/at-boot.$1 /disk/at-boot; bash /disk/at-boot; until_true $PATIENCE systemctl daemon-reload"
}
start_agent() {
  in_dom0 "-$1" "sync; systemctl start ovm-agent"
  until_true $PATIENCE 'pool pool master'
}
# is_whole: whether each server has both ways to renew its lease, and each machine runs with protection.
is_whole() {
  pool server ls -o json | python3 -c 'import json, sys
sys.exit([(server["isReachable"], server["lease"].get("renewal")) for server in json.load(sys.stdin)["servers"]] != [(True, "both")] * 3)' || return 1
  for name in $machines; do is $name Running && of $name protection | grep -q "'status': 'protected'" || return 1; done
}
# chains: checks the blocks of all disks, on the NFS server.
chains() {
  for name in $machines; do
    in_dom0 -$nas "tr -d '\0' < /disk/nfs/disks/$name.img" | awk -v name=$name '
      $1 != NR - 1 || $3 != (NR == 1 ? "none" : run) || ($2 != run && seen[$2]++) { print name ": wrong block " $0; wrong = 1 }
      $2 != run { runs++ } { run = $2 }
      END { printf "%s: %d blocks of %d runs; ", name, NR, runs; exit wrong || NR == 0 }'
  done
}
runs() { chains | grep -o "[0-9]* runs"; }
settles() {
  until_true $PATIENCE is_whole
  for name in $machines; do writes $name; done
  chains
}
# goes_off SERVER: waits until the watchdog or the holder has reset the server.
goes_off() { until_true $PATIENCE "! ./boot.sh alive $1"; }
# leaves NAME SERVER: waits until the machine runs and writes on another server.
leaves() {
  local from=$SECONDS
  until_true $PATIENCE "is $1 Running && [ \$(place $1) != $2 ]"
  echo "on xen$(place "$1") after $(since $from) s more" > "$work/left"
  writes "$1"
  cat "$work/left"
}
returns() { ./boot.sh start "$1"; ./boot.sh wait "$1"; settles; }
# is_reset SERVER: the watchdog must reset the server, and only then may the machine start elsewhere.
is_reset() {
  local from=$SECONDS
  while ./boot.sh alive "$1"; do
    [ $(since $from) -le $((lease + 10)) ] || { echo "xen$1 is still on"; return 1; }
    sleep 0.5
  done
  grep -aq "Watchdog timer fired" "$RUN/$1.log"
  echo "reset after $(since $from) s"
}

rm -rf "$SHARE/units"
mkdir "$SHARE/units"
cp ../../../Deploy/ovm-{agent,guests,lease-holder}.service "$SHARE/units/"
needs "four servers boot" './boot.sh up 4; in_dom0 -$nas serve_nfs'
needs "the units are installed" 'install_units 1; install_units 2 & second=$!; install_units 3; wait $second'
needs "a pool is created" 'found; start_agent 1'
needs "two servers join" 'joins 2; joins 3; pool_file'
needs "the pool gets NFS and leases" 'pool storage create /nfs --name nas
  until_true $PATIENCE "pool pool set --ha-lease $LEASE --ha-slots nas"'
needs "protected machines write" '
  for name in $machines; do
    pool disk create $name --size 4M --repository nas
    machine $name pv blocks=xvda "disk = [\"/nfs/disks/$name.img,raw,xvda,w\"]"
    pool vm start $name
  done
  settles'
needs "the storage has no foreign file" 'pool storage check nas'

if wants guest; then
  # boots_again COMMAND: runs a command of xl on the server $victim. The machine must then write in a new domain there.
  boots_again() {
    in_dom0 -$victim "former=\$(xl domid one); xl $1; until_true $PATIENCE \"[ \\\$(xl domid one) -gt \$former ]\""
    server=$victim
    counts_on one
  }
  victim=$(place one)
  needs "no master: a guest reboots" '
    for id in $(others $victim); do in_dom0 -$id "systemctl stop ovm-agent"; done
    idle $lease; boots_again "reboot one"; before=$(in_dom0 -$victim "xl domid one")
    for id in $(others $victim); do start_agent $id; done
    settles; [ "$(in_dom0 -$victim "xl domid one")" = "$before" ]'
  needs "a guest crashes: started again" 'boots_again "sysrq one c"; settles'
fi

# reboot_state: prints the state of the rolling reboot. next_off: prints a server that is off.
reboot_state() { pool task show "$(cat "$work/task")" -o json | python3 -c 'import json, sys; print(json.load(sys.stdin)["status"])'; }
next_off() { for id in $members; do ./boot.sh alive "$id" || { echo "$id"; return 0; }; done; return 1; }
if wants rolling; then
  needs "rolling reboot: begins" '
    runs > "$work/runs"
    until_true $PATIENCE "pool pool reboot --dry-run"
    pool pool reboot --yes --no-wait -o json | python3 -c "import json, sys; print(json.load(sys.stdin)[\"tasks\"][0][\"id\"])" > "$work/task"'
  for turn in first second third; do
    needs "  the $turn server reboots" '
      until_true $((2 * PATIENCE)) "next_off || [ \"\$(reboot_state)\" = failed ]"
      victim=$(next_off) || { pool task show "$(cat "$work/task")"; false; }
      [ "$(grep -ac "Watchdog timer fired" "$RUN/$victim.log")" = 0 ]
      for name in $machines; do [ "$(domains $name $(others $victim))" = 1 ]; done
      ./boot.sh start $victim; ./boot.sh wait $victim
      echo $victim >> "$work/rebooted"'
  done
  needs "  no guest has booted again" '
    until_true $PATIENCE "reboot_state | grep -xE \"done|failed\""
    pool task show "$(cat "$work/task")"
    [ "$(reboot_state)" = done ]
    [ "$(sort "$work/rebooted" | xargs)" = "$members" ]
    settles; runs | diff "$work/runs" -'
fi

if wants holder; then
  victim=$(place one)
  needs "holder killed: a new one takes over" '
    remember
    for signal in KILL TERM; do
      former=$(holder $victim)
      in_dom0 -$victim "systemctl kill --signal=$signal ovm-lease-holder"
      until_true $PATIENCE "[ \$(holder $victim) -gt $former ] && in_dom0 -$victim systemctl is-active ovm-lease-holder"
    done
    [ "$(logged $victim "taken over")" -ge 2 ]'
  needs "agent stopped: nothing happens" '
    in_dom0 -$victim "systemctl stop ovm-agent"; idle $long; start_agent $victim; settles; unharmed'
  needs "holder stopped: reset" 'in_dom0 -$victim "kill -STOP $(holder $victim)"; is_reset $victim'
  needs "  the machine starts elsewhere" 'leaves one $victim'
  needs "  the server returns" 'returns $victim'
fi

if wants network; then
  victim=$(place one)
  needs "one without network: nothing happens" '
    remember; before=$(logged $victim "lease has ended")
    links cut $victim $(others $victim); idle $long; links heal $victim $(others $victim)
    [ "$(logged $victim "lease has ended")" = "$before" ]; settles; unharmed'
fi

if wants storage; then
  victim=$(place one)
  # After a minute the server gives its machines up, and TCP adds its backoff to the cut.
  needs "one without storage: the disks wait" '
    remember; before=$(logged $victim "lease has ended")
    links cut $victim $nas; idle 25; links heal $victim $nas
    [ "$(logged $victim "lease has ended")" = "$before" ]; settles; unharmed'
fi

if wants alone; then
  victim=$(place one)
  # is_held: the machine is frozen, and the bar holds its last write.
  is_held() { in_dom0 -$victim "[[ \$(state one) == *p* ]] && grep -qv ' 0$' /sys/block/loop*/inflight"; }
  needs "no master, no storage: frozen" '
    remember
    for id in $(others $victim); do in_dom0 -$id "systemctl stop ovm-agent"; done
    links cut $nas $members; idle $long; is_held'
  needs "  the storage alone thaws" '
    before=$(logged $victim "run again"); links heal $nas $members; from=$SECONDS
    until_true 120 "[ \$(logged $victim \"run again\") -gt $before ]"; took=$(since $from)
    server=$victim; counts_on one >/dev/null; echo "after $took s"'
  needs "  root thaws by hand" '
    links cut $nas $victim; idle $long; is_held
    in_dom0 -$victim "ovm agent thaw --yes xen$victim && [[ \$(state one) != *p* ]]"
    links heal $nas $victim'
  needs "  no machine was started again" '
    for id in $(others $victim); do start_agent $id; done
    settles; unharmed'
fi

if wants everybody; then
  needs "all without network: frozen, thawed" '
    remember; victim=$(place one); before=$(logged $victim "run again")
    for id in $members; do ./boot.sh isolate $id; done
    idle 60
    in_dom0 -$victim "[[ \$(state one) == *p* ]]"
    for id in $members; do ./boot.sh join $id; done
    settles; unharmed; [ "$(logged $victim "run again")" -gt "$before" ]'
fi

if wants both; then
  victim=$(place one)
  needs "one without both: starts elsewhere" './boot.sh isolate $victim; leaves one $victim; in_dom0 -$victim "[[ \$(state one) == *p* ]]"'
  # The guest's last write waits in Domain-0. Without the bar, NFS would now send it over a block of the new run.
  needs "  the bar holds its last write" '
    in_dom0 -$victim "grep -qv \" 0$\" /sys/block/loop*/inflight"
    links heal $victim $nas; in_dom0 -$victim "until_true $PATIENCE ping -c 1 10.77.0.$nas"; idle 30; chains'
  needs "  no appeal and no command thaws" '
    in_dom0 -$victim "! ovm agent thaw --yes xen$victim && [[ \$(state one) == *p* ]]"'
  needs "  the server reboots and returns" './boot.sh join $victim; goes_off $victim; returns $victim'
fi

if wants stall; then
  victim=$(place one)
  needs "Domain-0 stalls: reset" '
    in_dom0 -$victim "echo -1 > /proc/sys/kernel/sched_rt_runtime_us
      (sleep 1; exec chrt -f 99 bash -c \"while :; do :; done\") </dev/null >/dev/null 2>&1 &"
    is_reset $victim'
  needs "  the machine starts elsewhere" 'leaves one $victim'
  needs "  the server returns" 'returns $victim'
fi

if wants power; then
  victim=$(place one)
  needs "power cut: starts elsewhere" './boot.sh power-cut $victim; leaves one $victim'
  needs "  the server returns" 'returns $victim'
fi

if wants orderly; then
  victim=$(place one)
  # A migrated guest does not boot again, so its disk gets no new run.
  needs "orderly shutdown: evacuated" '
    before=$(runs)
    in_dom0 -$victim "systemctl start --no-block power-off"
    goes_off $victim; leaves one $victim
    [ "$(runs)" = "$before" ]
    [ "$(grep -ac "Watchdog timer fired" "$RUN/$victim.log")" = 0 ]'
  needs "  the server returns" 'returns $victim'
fi

if wants all-off; then
  needs "all off and on: all run again" '
    for id in $members; do ./boot.sh power-cut $id; done
    for id in $members; do ./boot.sh start $id; done
    for id in $members; do ./boot.sh wait $id; done
    until_true $PATIENCE "[ \$(domains one $members) = 1 ] && [ \$(domains two $members) = 1 ]"; settles'
fi

echo "$failures failures, $SECONDS s"
[ $failures = 0 ]

# The functions of shared.sh that all kinds use.

# value EXPRESSION: prints an expression of Python over the JSON document `d`.
value() { python3 -S -c "import json, sys; d = json.load(sys.stdin); print($1)"; }
# needs NAME BODY: a step whose failure ends its part. It names the command that has failed.
needs() {
  step "$1" "set -E; trap 'echo \"failed: \$BASH_COMMAND\" >&2' ERR; $2"
  [ $failures = 0 ] || exit 1
}
# A question to the witness is quick, but the emulated servers take part in it. So the pause is fixed.
give_way() { sleep "${pause:-2}"; }

# ---- this machine

# daemon NAME COMMAND...
daemon() {
  setsid "${@:2}" </dev/null >>"$RUN/$1.log" 2>&1 &
  echo $! >"$work/$1.pid"
  disown
}
is_alive() { [ -e "$work/$1.pid" ] && kill -0 "$(cat "$work/$1.pid")" 2>/dev/null; }
kill_daemon() {
  ! is_alive "$1" || kill -KILL "$(cat "$work/$1.pid")"
  pause=0.2 until_true 60 "! is_alive $1"
}
# block ADDRESSES: these addresses of this machine no longer hear the servers.
block() { nft "add rule ip lab input iif lab ip daddr { $1 } drop"; }
unblock() { nft flush chain ip lab input; }
make_network() {
  mount -t tmpfs tmpfs /run
  mkdir /run/lock
  ip link set lo up
  ip tuntap add lab mode tap
  ip link set lab mtu "$MTU" up
  for each in $witness $filer $second_portal; do ip address add "$each/24" dev lab; done
  nft 'add table ip lab; add chain ip lab input { type filter hook input priority 0; }'
  daemon cable Shared/cable.py $((BASE_PORT + 200)) $cable
}

# ---- the servers

# on_both FUNCTION: calls the function with the number of each server, at the same time.
on_both() {
  "$1" 1 &
  local first=$!
  "$1" 2
  wait $first
}
server_prepare() { :; }
prepare_parts() { make_machine; }
make_disk() {
  cp --sparse=always "$IMAGE/root.disk" "$RUN/$1.disk"
  unshare --mount sh -ec 'mount -o loop "$0" /media; cp -r "$1" /media; umount /media' "$RUN/$1.disk" "$SHARE/package/usr"
}
boots() { ./boot.sh alive "$1" || ./boot.sh start "$1"; }
all_boot() {
  for id in $servers; do boots $id; ./boot.sh join $id; done
  for id in $servers; do ./boot.sh wait $id; done
  # The switch learns of a cable from its first frame.
  echo >/dev/udp/$nobody/9
}
all_return() {
  unblock
  is_alive storage || storage_start
  all_boot
  until_true $PATIENCE "reachable 1 && reachable 2"
  on_both trace
}
# A reload of systemd takes a minute, so only changed units get one.
unpack() {
  in_dom0 "-$1" 'units() { cat /usr/lib/systemd/system/ovm-*.service; }
    former=$(units)
    cp -r --remove-destination /host/package/usr /
    sync
    [ "$(units)" = "$former" ] || systemctl daemon-reload'
}
# pack: collects the program, the units and the rules of the package.
pack() {
  local deploy=../../../Deploy into=$SHARE/package/usr
  install -D --strip "$program" "$into/bin/ovm"
  install -D -m 644 -t "$into/lib/systemd/system" $deploy/ovm-{agent,guests,lease-holder}.service
  install -D -m 644 $deploy/debian/ovm.rules "$into/lib/udev/rules.d/55-ovm.rules"
  install -D -t "$into/lib/ovm" $deploy/debian/{is-guest-disk,hide-guest-disks}
}
restart_agent() { in_dom0 "-$1" "systemctl kill ovm-lease-holder || true; systemctl restart ovm-agent"; }
restart_witness() {
  kill_daemon witness
  gcc -shared -fPIC -DSLOWDOWN="$SLOWDOWN" -o "$work/slow-clock.so" Shared/slow-clock.c
  daemon witness env "LD_PRELOAD=$work/slow-clock.so" "$SHARE/package/usr/bin/ovm" agent run --data "$work/witness"
}
token() { pool pool token create -o json | value 'd["results"][0]["token"]'; }
# The wall clock of a slow server falls behind, and a join allows 30 s. So the clock gets a lead.
set_clock() { in_dom0 "-$1" "date -s @$((EPOCHSECONDS + 15))" >/dev/null; }
# enters SERVER COMMAND: bootstraps or joins, and starts the agent.
enters() {
  on_both set_clock
  # The second server is not slow yet, so its clock gains on that of the first during the join.
  [ "$1" = 1 ] || in_dom0 "-$1" "date -s @$((EPOCHSECONDS - 8))" >/dev/null
  in_dom0 "-$1" "ovm pool $2 --address 10.77.0.$1:8899 --query 10.77.0.$1:4443 --no-start"
  set_clock "$1"
  slow_down "$1"
  in_dom0 "-$1" "systemctl enable --no-reload ovm-agent; systemctl start ovm-agent; sync"
}
found() {
  enters 1 "bootstrap --name lab"
  ./dom0.sh 1 "cat /var/lib/ovm/pool.json" | install -m 600 /dev/stdin "$work/pool.json"
  until_true $PATIENCE "pool pool master"
}
second_joins() {
  enters 2 "join $(token)"
  until_true $PATIENCE "reachable 2"
}
witness_joins() {
  set_clock 1
  token | "$program" pool join --witness --server-name witness --address $witness:8899 --query $witness:4443 --data "$work/witness" --no-start
  sed -i "1s/^{/{\"timing\": {\"heartbeatMilliseconds\": $HEARTBEAT, \"electionMilliseconds\": $ELECTION},/" "$work/witness/agent.json"
  restart_witness
  # The master's work is cheapest outside the emulation. An agent that stops passes the role on.
  until_true $PATIENCE "pool server ls -o json | value 'all(each[\"isReachable\"] for each in d[\"servers\"])' | grep True"
  until_true $PATIENCE "pool pool master | grep witness || { sleep 5; in_dom0 -1 systemctl restart ovm-agent; false; }"
}

# ---- the repository `vms` and the machine `one`

adds() { pool storage add "$address" --name vms "${options[@]}" "$@"; }
is_refused() { refuses xen1 storage add "$@" --name wrong; }
is_seen() { [ "$(pool storage show "$1" -o json | value 'len(d["servers"])')" = "${2:-2}" ]; }
alerts() { pool alert ls -o json | value '"\n".join(each["code"] for each in d["alerts"] if not each.get("endedAt"))'; }
path() { pool disk show "$1" -o json | value 'd["path"]'; }
path_of() { pool vm show "$1" --config | grep -oE '/(srv|dev)/[A-Za-z0-9/._-]+' | head -1; }
disk_of() { pool disk ls -o json | value "next(each['name'] for each in d['volumes'] if '$1' in each['machines'])"; }
# is_empty DISK MEBIBYTES
is_empty() { storage_read "$(path "$1")" | cmp - <(head -c "$2M" /dev/zero); }
# uploads NAME REPOSITORY
uploads() {
  xorriso -as mkisofs -quiet -V LAB -o "$work/cd.iso" Shared/guest
  pool iso upload "$work/cd.iso" --name "$1" --repository "$2"
}
# local_folder: prints the name of a repository on the disk of the machine's server.
local_folder() {
  local id
  id=$(place one)
  if ! pool storage show "local$id"; then
    in_dom0 "-$id" "mkdir -p /srv/local$id"
    pool storage add "/srv/local$id" --server "xen$id"
    until_true $PATIENCE "is_seen local$id 1"
  fi >&2
  echo "local$id"
}

# writes: waits for the guest's next block, and notes it as acknowledged.
writes() {
  in_dom0 "-$(place one)" 'logs=(/var/log/xen/console/guest-one{,--incoming}.log)
    if grep -aqs "GUEST has an" "${logs[@]}"; then echo "GUEST has an I/O error"; exit; fi
    grep -am1 -E "GUEST (count=.*M|has an)" <(exec tail -qF -n0 "${logs[@]}" 2>/dev/null)' | tee "$work/last"
  grep -q count= "$work/last"
  sed -E 's/.*count=([0-9]+) run=([^ ]+).*/\1 \2/' "$work/last" >>"$work/acknowledged"
}
# queues_write SERVER BLOCK: begins to erase this block of 4 KiB through the device of the guest, which would itself hang in a read first.
queues_write() {
  in_dom0 "-$1" "setsid -f dd if=/dev/zero of=/dev/mapper/ovm.disk.\$(domid one).51712 bs=4k seek=$2 count=1 oflag=direct conv=nocreat &>/dev/null"
}
boot_of_guest() { writes | grep -o 'run=[^ ]*'; }
# is_chain FILE: each block of this disk is in its place and follows the former one, and no acknowledged block is lost.
is_chain() { python3 -S Shared/chain.py "$1" "$work/acknowledged"; }
has_chain() {
  storage_read "$1" >"$work/disk"
  is_chain "$work/disk"
}
is_protected() { [ "$(pool vm show one -o json | value 'd["status"], d["protection"]["status"]')" = "Running protected" ]; }
settles() {
  until_true $PATIENCE is_protected
  writes
  has_chain "$(path_of one)"
}
# is_unharmed BOOT: the guest has neither booted again nor lost a block.
is_unharmed() {
  settles
  grep -qF "$1" "$work/last"
}
leaves() {
  pause=0.5 until_true $PATIENCE "pool vm show one -o json | value 'd[\"status\"], d[\"server\"]' | grep -x 'Running xen$(other "$1")'"
}
# is_copy MACHINE: checks the disk of a copy of `one`, and deletes the copy.
is_copy() {
  has_chain "$(path_of "$1")"
  pool vm delete "$1" --disks >/dev/null
}
backup_result() { pool backup status one -o json | grep -o "\"$1\" *: *[^,}]*" | head -1 | sed 's/.*: *//; s/"//g'; }
# backs_up TARGET: makes a backup of the writing guest, and restores it.
backs_up() {
  local restore code
  writes
  pool backup run one --to "$1"
  restore=(backup restore "$(backup_result backup)" --as "$1$round" --repository vms)
  # A slow server may answer that it has not listed the target yet.
  until_true $PATIENCE 'refuses /img/vmlinux "${restore[@]}" || ! grep "in time" "$work/refusal"'
  code=$(grep -oP -e '--confirm \K[0-9a-f]{20}' "$work/refusal" | tail -1)
  pool "${restore[@]}" --confirm "$code"
  is_copy "$1$round"
}

# trace SERVER: the kernel records the first arguments of each new program until the next boot. `ps` would miss the short ones.
trace() {
  local number fields=
  for number in $(seq 0 31); do fields+=" pointer$number=+$((8 * number))(+104(%di)):x64 +0(+$((8 * number))(+104(%di))):ustring"; done
  in_dom0 "-$1" "mountpoint -q /sys/kernel/tracing || mount -t tracefs trace /sys/kernel/tracing
    cd /sys/kernel/tracing
    [ -e events/kprobes/programs ] || echo 'p:programs __x64_sys_execve $fields' >kprobe_events
    echo 16384 >buffer_size_kb
    echo 1 >events/kprobes/programs/enable
    /bin/true canary
    grep -q 'true.*canary' trace"
}
# collect SERVER: copies its journal and the arguments of its programs to this machine.
collect() {
  in_dom0 "-$1" "journalctl --merge --all | cat >/host/journal$1; ps axww | cat - /sys/kernel/tracing/trace >/host/programs$1 || true"
  # A null pointer ends the arguments. The probe reads on in the memory of the caller, which no other process sees.
  perl -0777 -pi -e 's/ pointer\d+=0x0 .*?(?= programs: |\z)/\n/gs' "$SHARE/programs$1"
}
keeps_secrets() {
  on_both collect
  { pool event ls -o json; pool task ls -o json; pool storage ls -o json; pool backup target ls -o json; } >"$work/answers"
  fails grep -alF -f "$work/secret" -f "$work/wrong" "$SHARE"/{journal,programs}? "$RUN"/{1,2,witness}.log "$work/answers"
  local count
  # Fails for an empty record.
  count=$(cat "$SHARE"/programs? | grep -ac ' programs: ')
  echo "$count programs"
}

#!/usr/bin/env bash
# Storage that the pool connects itself, on two emulated Xen servers with Debian's systemd. The storage and a witness run on this machine.
#
#   shared.sh PROGRAM KIND [PART...]   KIND is nfs, san, ceph, folder or self-test. Exit status 1: a step failed; 77: it cannot run here
#   KEEP=1 shared.sh ...               keeps the laboratory. The next run with KEEP=1 uses it again, and replaces a changed program
#   RELEASE=13 shared.sh ...           uses Debian 13 and Xen 4.20. PROGRAM must come from the package for that release
#   shared.sh PROGRAM KIND do COMMAND  runs a command in the kept laboratory, such as 'pool vm ls' or 'in_dom0 -1 multipath -ll'
#   shared.sh PROGRAM KIND down        ends the kept laboratory
#
# README.md describes the parts.
program=$(realpath "${1:?PROGRAM}") kind=${2:?KIND}

# The laboratory has its own network, mounts and processes. All of it ends with the first process there.
if [ -z "${OVM_IN_LABORATORY:-}" ]; then
  . "$(dirname "$0")/settings.sh"
  [[ $kind =~ ^(nfs|san|ceph|folder|self-test)$ ]] || refuse "There is no kind '$kind'. Use: nfs san ceph folder self-test"
  [ $EUID = 0 ] && [ -c /dev/net/tun ] || { echo "Shared storage is not tested: it needs root and /dev/net/tun."; exit 77; }
  export RUN=$SHARED_CACHE/$kind OVM_IN_LABORATORY=1
  first() {
    local pid
    pid=$(cat "$RUN/namespace" 2>/dev/null) && grep -qszxF "$RUN" "/proc/$pid/cmdline" && pgrep --parent "$pid"
  }
  down() { while pid=$(first); do kill -KILL "$pid" 2>/dev/null; sleep 0.2; done; }
  case ${3:-} in
    down) down; exit 0 ;;
    do) first >/dev/null || refuse "No laboratory is kept. Run this script with KEEP=1 first." ;;
    *) [ -n "${KEEP:-}" ] || { down; trap down EXIT; } ;;
  esac
  if ! first >/dev/null; then
    image=$("$lab/Shared/build-image.sh") || exit 1
    rm -rf --one-file-system "$RUN"
    mkdir -p "$RUN"/{work,store}
    cp -al "$image" "$RUN/image"
    unshare --net --pid --fork --kill-child --mount-proc bash -c 'touch "$0/begun"; sleep 4h & wait' "$RUN" </dev/null >"$RUN/namespace.log" 2>&1 &
    echo $! >"$RUN/namespace"
    until [ -e "$RUN/begun" ]; do kill -0 $! || { cat "$RUN/namespace.log"; exit 77; }; sleep 0.1; done
  fi
  IMAGE=$RUN/image SHARE=$RUN/share nsenter --target "$(first)" --net --mount --pid "$lab/shared.sh" "$program" "${@:2}"
  exit
fi

export MEMORY=1280 DOM0_MEMORY=896 SLOWDOWN=${SLOWDOWN:-4} TRANSLATION_CACHE=1024
# A guest of a busy server would spend all its time on 250 timer interrupts a second. These are the least nanoseconds between two of them.
export XEN_ARGUMENTS=timer_slop=5000000 DOM0_ARGUMENTS="xen_timer_slop=12000000 net.ifnames=0 cryptomgr.notests"
LEASE=${LEASE:-20s} HEARTBEAT=${HEARTBEAT:-1000} ELECTION=${ELECTION:-5000} PATIENCE=${PATIENCE:-900} BOUND=${BOUND:-13000}
# agent-steps.sh would refuse servers that run already.
servers=
. "$(dirname "$0")/agent-steps.sh"
trap - EXIT
rmdir "$work"
unset {http,https,all}_proxy {HTTP,HTTPS,ALL}_PROXY
servers="1 2" cable=9 witness=10.77.0.3 filer=10.77.0.10 second_portal=10.77.0.11 nobody=10.77.0.99
work=$RUN/work store=$RUN/store
# Names end with this number, so that a part can run again after a failure.
round=$((EPOCHSECONDS % 100000))
checks_secrets=1
. Shared/steps.sh
. "Shared/$kind.sh"
[ "${3:-}" != do ] || { eval "${*:4}"; exit; }
all_parts=${all_parts:-add browser disks backup migration restart $own_parts power adoption} parts=${*:3}
for part in $parts; do [[ " $all_parts " = *" $part "* ]] || refuse "There is no part '$part'. Use: $all_parts"; done

cat >"$work/one.cfg" <<'CONFIGURATION'
name = "one"
type = "pvh"
kernel = "/img/vmlinux"
ramdisk = "/img/guest.cpio.gz"
extra = "console=hvc0 quiet mitigations=off norandmaps cryptomgr.notests xen_timer_slop=40000000 rdinit=/guest"
memory = 112
CONFIGURATION

# once NAME BODY: a step that a kept laboratory does not repeat.
once() {
  [ -e "$work/done $1" ] || needs "$@"
  touch "$work/done $1"
}

make_pool() {
  once "the storage runs" 'make_network; for name in secret wrong; do openssl rand -hex 8 >"$work/$name"; done; storage_create'
  once "the disks get the program" 'pack; on_both make_disk; cksum <"$program" >"$work/installed"'
  needs "two servers run" all_boot
  if ! cksum <"$program" | cmp -s - "$work/installed"; then
    needs "the program is replaced" 'pack; on_both unpack
      if [ -e "$work/witness" ]; then restart_witness; on_both restart_agent; fi
      cksum <"$program" >"$work/installed"'
  fi
  once "a pool is created" 'on_both server_prepare; on_both trace; found'
  once "a server and a witness join" 'witness_joins; second_joins; pool pool set --ha-lease $LEASE'
}

# make_machine: does what the browser has not done, and repairs what a failed part has left.
make_machine() {
  needs "both servers have the storage" 'all_return; pool storage show vms || adds; until_true $PATIENCE "is_seen vms"'
  needs "a protected machine writes" '
    pool vm show one || pool vm create -f "$work/one.cfg"
    if [ -z "$(path_of one)" ]; then
      pool disk create one$round --size 4M --repository vms
      pool vm disk attach one one$round
    fi
    is_protected || pool vm set one --protect auto
    case $(of one status) in PoweredOff | Error) pool vm start one ;; esac
    settles'
}

# connections SERVER: prints its network mounts, its iSCSI sessions and its RBD devices.
connections() {
  in_dom0 "-$1" 'grep -E " (nfs4?|cifs) " /proc/mounts || true; ls -d /sys/{class/iscsi_session,bus/rbd/devices}/* 2>/dev/null || true'
}
part_add() {
  needs "the scan finds the storage" storage_scan
  needs "wrong requests change nothing" '
    facts() { storage_digest; pool storage ls -o name; connections 1; connections 2; }
    facts >"$work/before"
    storage_refusals
    until_true 120 "facts | diff $work/before -"'
}

part_browser() {
  needs "the browser makes a protected machine" '
    openssl rand -hex 12 >"$work/password"
    pool account create anna$round --role administrator --password <"$work/password"
    "${BROWSER_PYTHON:-../../../.build/web/bin/python}" Shared/walk.py https://$witness:4443 anna$round "$work" "$address" "${options[@]}"'
}

part_disks() {
  needs "a clone of the writing guest's disk" 'writes; pool disk clone $(disk_of one) clone$round; has_chain $(path clone$round)'
  needs "the bin gives it back" 'pool disk delete clone$round; pool disk restore clone$round; has_chain $(path clone$round)'
  needs "a new disk has no old data" '
    pool disk delete clone$round
    pool storage empty-bin vms
    pool group create small$round --disk 8M
    pool disk create new$round --size 8M --repository vms --group small$round
    is_empty new$round 8'
  needs "the quota refuses one more" '
    refuses quota disk create more$round --size 4M --repository vms --group small$round
    pool disk delete new$round'
  needs "the guest's disk grows" '
    size=$(($(pool disk show $(disk_of one) -o json | value "d[\"sizeMiB\"]") + 4))M
    pool disk resize $(disk_of one) --size $size
    until_true $PATIENCE "writes | grep size=$size"
    settles'
  needs "a snapshot, and a machine from it" '
    pool snapshot create one moment$round
    pool snapshot clone one moment$round copy$round
    pool snapshot delete one moment$round
    is_copy copy$round'
  needs "a rollback drops only the later blocks" '
    pool snapshot create one back$round
    cp "$work/acknowledged" "$work/earlier"
    writes
    pool vm stop one --force
    pool snapshot rollback one back$round --keep-as undo$round
    fails has_chain $(path_of one)
    mv "$work/earlier" "$work/acknowledged"
    for name in back undo; do pool snapshot delete one $name$round; done
    pool vm start one
    settles'
  needs "an export" 'pool vm export one --format raw --repository $(local_folder) --to "$work/$round.img"; is_chain "$work/$round.img"'
  needs "an ISO file" 'uploads cd$round vms; storage_read $(path cd$round) | cmp -n $(stat -c %s "$work/cd.iso") - "$work/cd.iso"'
  needs "the disk moves away and back" '
    before=$(boot_of_guest)
    pool disk move $(disk_of one) --to $(local_folder)
    writes
    pool disk move $(disk_of one) --to vms
    is_unharmed $before'
  needs "the check finds nothing" 'pool storage check vms'
}

part_backup() {
  once "a first backup" '
    mkdir -p "$SHARE/target"
    pool backup target ls | grep safe || pool backup target add safe /host/target --compression off --sheet "$work/sheet$round"
    pool backup run one --to safe'
  needs "the next one is restored" 'backs_up safe; [ $kind != ceph ] || backup_result reading | grep changes'
}

part_migration() {
  needs "the writing guest migrates" '
    before=$(boot_of_guest) source=$(place one)
    pool vm migrate one --to xen$(other $source)
    leaves $source
    is_unharmed $before'
}

part_restart() {
  needs "the storage is away: one alert" '
    boot_of_guest >"$work/boot"
    folder=$(local_folder)
    kill_daemon storage
    until_true $PATIENCE "alerts | grep -E \"repository-(lost|unwritable)\""
    pool disk create beside$round --size 4M --repository $folder
    alerts
    [ $(alerts | grep -cE "repository|storage") = 1 ]'
  needs "  it is back: the guest has waited" '
    storage_start
    until_true $PATIENCE "is_seen vms && ! alerts | grep -E \"repository|storage\""
    is_unharmed $(cat "$work/boot")'
}

# A write that waits in Domain-0 would land on the blocks of the disk's next user. The guest rests during the migration, because
# Linux does not suspend while a process waits for a disk.
part_queued() {
  victim=$(place one)
  needs "a queued write prevents a migration" '
    pool vm set one --protect off
    writes
    in_dom0 -$victim "types one wait \"GUEST waits\""
    nft "add rule ip lab input ip saddr 10.77.0.$victim ip daddr { $filer, $second_portal } drop"
    queues_write $victim 1023
    refuses "ovm storage ls" vm migrate one --to xen$(other $victim)
    rests one
    [ $(place one) = $victim ]'
  needs "  and a forced detachment" '
    in_dom0 -$victim "types one go \"GUEST continues\""
    disk=$(disk_of one)
    refuses "ovm storage ls" vm disk detach one $disk --force
    [ $(disk_of one) = $disk ]'
  needs "  and a stop, also for a new agent" '
    pool vm stop one --force --no-wait
    until_true $PATIENCE "in_dom0 -$victim \"! xl domid one\""
    in_dom0 -$victim "systemctl restart ovm-agent"
    until_true $PATIENCE "reachable $victim"
    fails until_true 60 "is one PoweredOff"'
  needs "  the storage is back" '
    unblock
    becomes one PoweredOff
    until_true $PATIENCE "is_seen vms"
    pool vm set one --protect auto
    pool vm start one
    settles'
}

part_power() {
  needs "power cut: starts elsewhere" '
    settles
    victim=$(place one)
    ./boot.sh power-cut $victim
    began=$SECONDS
    leaves $victim
    took=$((SECONDS - began))
    settles
    [ -z "${FIGURES:-}" ] || echo $kind $took >>"$FIGURES"
    echo "after $took s"'
  [ -n "${FIGURES:-}" ] || needs "  the server returns" 'all_return; until_true $PATIENCE "is_seen vms"; settles'
}

# A boot ends the connections of the former pool, and its lease holder.
forgets() {
  in_dom0 "-$1" "systemctl disable --no-reload --now ovm-agent; rm -rf /var/lib/ovm/* /var/lib/ovm.runs /srv/local?; sync"
  ./boot.sh power-cut "$1"
}
part_adoption() {
  needs "the pool is lost" '
    pool vm stop one --force
    kill_daemon witness
    on_both forgets
    rm -rf "$work"/{witness*,"done a first backup"} "$SHARE/target"
    all_boot
    on_both trace
    found'
  needs "a new pool takes the storage over" 'fails adds; adds --take-over; until_true $PATIENCE "is_seen vms 1"'
  needs "a server that joins connects it" '
    witness_joins; second_joins
    pool pool set --ha-lease $LEASE
    until_true $PATIENCE "is_seen vms"'
  needs "the adopted machine writes on" 'adopts vms; pool vm start one; settles'
  needs "the removal deletes no data" '
    disk=$(path_of one)
    pool vm stop one --force
    pool vm delete one
    until_true $PATIENCE "pool storage delete vms"
    [ $kind = folder ] || until_true $PATIENCE "! { connections 1; connections 2; } | grep ."
    has_chain $disk
    rm "$work/acknowledged"'
}

part_secrets() { needs "no secret in a log or an argument" keeps_secrets; }

# attempt FUNCTION: sets `status`. Never call it or a step in a condition or before `||`: bash would ignore `set -e` in the whole step.
attempt() {
  ("$1")
  status=$?
  [ $status = 0 ] || failed+=" ${1#*_}"
}

failed= is_ready=
attempt make_pool
[ $status = 0 ] || exit 1
for part in $all_parts; do
  wants $part || continue
  if [ $part != add ] && [ $part != browser ] && [ -z "$is_ready" ]; then
    attempt prepare_parts
    [ $status = 0 ] || break
    is_ready=1
  fi
  # A power cut ends the record of the programs.
  case $part in lock | late | unrecorded | power | adoption) attempt part_secrets ;; esac
  attempt "part_$part"
  [ $status = 0 ] || is_ready=
done
[ -n "${FIGURES:-}" ] || [ -z "$checks_secrets" ] || attempt part_secrets
./boot.sh ps
echo "Failed parts:${failed:- none}. $SECONDS s. The logs are in $RUN, and the journals in $SHARE."
[ -z "$failed" ]

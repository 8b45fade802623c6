#!/usr/bin/env bash
# Boots, lists and stops emulated Xen servers. Each is Xen with its Domain-0, in one QEMU process.
#
#   boot.sh up N              boots servers 1 to N with empty disks at the same time, and returns when all are ready
#   boot.sh start ID          boots one server with its former disk, or with an empty one
#   boot.sh wait ID           returns when the server is ready
#   boot.sh alive ID          exit status 0 if the server is powered on; a server that reboots powers off instead
#   boot.sh power-cut ID      powers the server off immediately; its disk keeps the written data
#   boot.sh freeze|thaw ID    stops or continues the server's only CPU
#   boot.sh cut|heal A B      cuts or repairs the link between two servers, in both directions
#   boot.sh isolate|join ID   cuts or repairs all links of one server
#   boot.sh limit ID VLAN N   the server's switch port drops the frames of this VLAN that have more than N bytes
#   boot.sh down [ID...]      stops these servers or all, and the switch after the last one
#   boot.sh erase ID          deletes the disk of a server that is off
#   boot.sh clock ID          prints how many milliseconds the server's clock is ahead of this machine's
#   boot.sh ps                prints the servers with their memory and CPU time
set -euo pipefail
. "$(dirname "$0")/settings.sh"

# SMAP must be off. QEMU before version 9 treats the reads of IRET in ring 3 as reads of the kernel, and Domain-0 crashes immediately.
cpu=${CPU:-qemu64,+svm,+npt,+ssse3,+sse4.1,+sse4.2,+popcnt,-smap,+aes,+pclmulqdq}
switch_port=$((BASE_PORT + 200))

# running ID: prints the process number of a server. The check of the arguments is needed, because process numbers are used again.
running() {
  local pid
  pid=$(cat "$RUN/$1.pid" 2>/dev/null) && [ -n "$pid" ] || return 1
  tr '\0' '\n' 2>/dev/null < "/proc/$pid/cmdline" | grep -qxF "file:$RUN/$1.log" && echo "$pid"
}
switch_running() {
  local pid
  pid=$(cat "$RUN/switch.pid" 2>/dev/null) && [ -n "$pid" ] || return 1
  tr '\0' ' ' 2>/dev/null < "/proc/$pid/cmdline" | grep -qF "switch.py serve $switch_port" && echo "$pid"
}
servers() { (cd "$RUN" && compgen -G '[0-9]*.pid' | sed 's/\.pid$//' | sort -n) || true; }
switch() { python3 "$lab/switch.py" "$1" "$switch_port" "${@:2}"; }

start_switch() {
  ! switch_running >/dev/null || return 0
  timeout "$LIFE" python3 "$lab/switch.py" serve "$switch_port" "$RUN/switch.pid" </dev/null >"$RUN/switch.log" 2>&1 &
  disown
  local tries=0
  until switch_running >/dev/null && switch ping >/dev/null 2>&1; do
    tries=$((tries + 1))
    [ $tries -lt 100 ] || { cat "$RUN/switch.log" >&2; refuse "The switch does not answer on port $switch_port."; }
    sleep 0.1
  done
}

start() {
  local id=$1 own=$RUN/$1
  [[ $id =~ ^[1-9][0-9]?$ ]] || refuse "The number of a server is 1 to 99, not $id."
  [ -e "$IMAGE/complete" ] || refuse "The image is missing. Run build-image.sh first."
  ! running "$id" >/dev/null || refuse "Server $id is running already."
  start_switch
  rm -f "$own.pid" "$own.monitor"
  [ ! -e "$own.log" ] || mv "$own.log" "$own.log.before"
  if [ ! -e "$own.disk" ]; then
    truncate -s "${DISK}M" "$own.disk.new"
    mkfs.ext4 -q -E lazy_itable_init=1,lazy_journal_init=1,nodiscard -F "$own.disk.new"
    mv "$own.disk.new" "$own.disk"
  fi
  [ -e "$RUN/shared.disk" ] || truncate -s 64M "$RUN/shared.disk"
  local spare=()
  if [ "$SPARE" != 0 ]; then
    [ -e "$own.spare" ] || truncate -s "${SPARE}M" "$own.spare"
    spare=(-drive "file=$own.spare,format=raw,if=none,id=spare,cache=unsafe" -device virtio-blk-pci,drive=spare,serial=spare)
  fi
  local san=() unit
  [ "$SAN" = 0 ] || san=(-device virtio-scsi-pci)
  for unit in $(seq "$SAN"); do
    [ -e "$RUN/san$unit.disk" ] || truncate -s 64M "$RUN/san$unit.disk"
    san+=(-drive "file=$RUN/san$unit.disk,format=raw,if=none,id=san$unit,cache=writeback,file.locking=off"
      -device "scsi-hd,drive=san$unit,scsi-id=$unit,wwn=0x500000000000770$unit,share-rw=on")
  done

  local kernel=$IMAGE/vmlinux
  [ ! -e "$IMAGE/dom0.vmlinuz" ] || kernel=$IMAGE/dom0.vmlinuz
  local initrd=$IMAGE/dom0.cpio
  [ "$HVM" != 1 ] || initrd=$IMAGE/dom0-hvm.cpio
  [ "$TOOLS" != 1 ] || initrd=$IMAGE/dom0-tools.cpio
  [ "$PYGRUB" != 1 ] || initrd=$IMAGE/dom0-pygrub.cpio
  [ "$SYSTEMD" != 1 ] || initrd=$IMAGE/dom0-systemd.cpio
  local devices=()
  if [ "$PASSTHROUGH" = 1 ]; then
    initrd=$IMAGE/dom0-passthrough.cpio
    truncate -s 8M "$own.nvme" "$own.stick"
    devices=(-machine q35 -device intel-iommu,intremap=on -device pcie-root-port,id=slot1,chassis=1
      -drive "file=$own.nvme,format=raw,if=none,id=nvme" -device nvme,bus=slot1,drive=nvme,serial=nvme
      -device pcie-root-port,id=slot2,chassis=2,addr=10 -device nvme,bus=slot2,serial=empty
      -drive "file=$own.stick,format=raw,if=none,id=stick" -device qemu-xhci,p3=0 -device usb-storage,id=stick,port=2,drive=stick)
  fi
  # Disable the scrubbing of memory and the protection against speculation, because they are slow in emulation.
  local xen="console=com1 com1=115200,8n1 loglvl=warning guest_loglvl=warning bootscrub=0 spec-ctrl=no xpti=0 pv-l1tf=0"
  xen+=" ucode=no edd=off edid=no dom0_mem=${DOM0_MEMORY}M,max:${DOM0_MEMORY}M dom0_max_vcpus=$CPUS"
  # These and preempt=full are the options of the package, which the agent checks.
  xen+=" gnttab_max_frames=256 gnttab_max_maptrack_frames=8192 ${XEN_ARGUMENTS:-}"
  # QEMU translates code again for each new address. So with random addresses, each start of a program takes several times as long.
  local dom0="console=hvc0 quiet preempt=full mitigations=off norandmaps random.trust_cpu=on lab.id=$id ${DOM0_ARGUMENTS:-}"

  local ports="hostfwd=tcp:127.0.0.1:$((BASE_PORT + id))-:22,hostfwd=tcp:127.0.0.1:$((BASE_PORT + 100 + id))-10.77.0.$id:4443"

  # libfaketime slows all timers of QEMU down by the same factor.
  local clock=()
  if [ "$SLOWDOWN" != 1 ]; then
    local library=/usr/lib/x86_64-linux-gnu/faketime/libfaketime.so.1
    [ -e $library ] || refuse "SLOWDOWN needs libfaketime. Run Deploy/install-packages.sh laboratory as root."
    clock=(env "LD_PRELOAD=$library" "FAKETIME=+0 x$(LC_ALL=C awk -v factor="$SLOWDOWN" 'BEGIN { print 1 / factor }')" NO_FAKE_STAT=1)
  fi

  local qemu threads=multi counting=()
  qemu=$(python3 "$lab/fix-qemu.py" "$OVM_XEN_LAB/qemu")
  if [ -n "$ICOUNT" ]; then
    threads=single counting=(-icount "shift=$ICOUNT")
  fi

  # cache=unsafe skips flushes. Written data survives the end of QEMU, and the tests need no more.
  date +%s.%N > "$own.started"
  timeout --kill-after=10 "$LIFE" "${clock[@]}" "$qemu" -name "xen$id" -pidfile "$own.pid" \
    -accel "tcg,thread=$threads,tb-size=${TRANSLATION_CACHE:-256}" "${counting[@]}" -cpu "$cpu" -smp "$CPUS" -m "$MEMORY" -rtc base=utc \
    -nodefaults -no-user-config -display none -vga none -no-reboot "${devices[@]}" \
    -kernel "$IMAGE/xen" -append "$xen" -initrd "$kernel $dom0,$initrd" \
    -serial "file:$own.log" -monitor "unix:$own.monitor,server=on,wait=off" \
    -netdev "user,id=control,restrict=on,$ports" \
    -device "virtio-net-pci,netdev=control,mac=52:54:00:77:00:$(printf %02x "$id"),romfile=" \
    -netdev "socket,id=lab,udp=127.0.0.1:$switch_port,localaddr=127.0.0.1:$((switch_port + id))" \
    -device "virtio-net-pci,netdev=lab,mac=52:54:00:77:01:$(printf %02x "$id"),romfile=,host_mtu=$MTU" \
    -drive "file=$own.disk,format=raw,if=none,id=own,cache=unsafe" -device virtio-blk-pci,drive=own,serial=own \
    -drive "file=$RUN/shared.disk,format=raw,if=none,id=shared,cache=writeback,file.locking=off" \
    -device virtio-blk-pci,drive=shared,serial=shared,share-rw=on "${spare[@]}" "${san[@]}" \
    -virtfs "local,path=$SHARE,mount_tag=host,security_model=none,multidevs=remap" \
    -virtfs "local,path=$IMAGE/,mount_tag=img,security_model=none,multidevs=remap,readonly=on" \
    </dev/null >"$own.qemu" 2>&1 &
  local wrapper=$!
  disown
  until running "$id" >/dev/null; do
    kill -0 "$wrapper" 2>/dev/null || { cat "$own.qemu" >&2; refuse "Server $id: QEMU ended immediately."; }
    sleep 0.05
  done
}

await() {
  local id=$1 own=$RUN/$1 end=$((SECONDS + TIMEOUT))
  until grep -aq 'LAB .* READY' "$own.log" 2>/dev/null; do
    running "$id" >/dev/null || { cat "$own.qemu" >&2; tail -5 "$own.log" >&2; refuse "Server $id powered off during the boot."; }
    [ $SECONDS -lt $end ] || { tail -5 "$own.log" >&2; refuse "Server $id was not ready in $TIMEOUT s."; }
    sleep 0.5
  done
  until TIMEOUT=20 "$lab/dom0.sh" "$id" true 2>/dev/null; do
    [ $SECONDS -lt $end ] || refuse "Server $id does not answer on its control port."
    sleep 0.2
  done
  awk -v from="$(cat "$own.started")" -v to="$(date +%s.%N)" -v id="$id" \
    'BEGIN { printf "server %s ready after %.1f s\n", id, to - from }'
}

# finish SIGNAL PID: sends a signal to one of our processes and waits for its end.
finish() {
  local signal=$1 pid=$2 tries
  kill "-$signal" "$pid" 2>/dev/null || return 0
  for tries in $(seq 50); do
    kill -0 "$pid" 2>/dev/null || return 0
    sleep 0.1
  done
  kill -KILL "$pid" 2>/dev/null || true
}

off() {
  local pid
  if pid=$(running "$2"); then
    kill -CONT "$pid" 2>/dev/null || true
    finish "$1" "$pid"
  fi
  rm -f "$RUN/$2.pid" "$RUN/$2.monitor"
}

down() {
  local id pid
  for id in "$@"; do off TERM "$id"; done
  if [ -z "$(servers)" ] && pid=$(switch_running); then
    finish TERM "$pid"
    rm -f "$RUN/switch.pid"
  fi
}

show() {
  local id pid
  for id in $(servers); do
    if pid=$(running "$id"); then
      ps -o pid=,rss=,time=,etime= -p "$pid" \
        | awk -v id="$id" '{ printf "server %s: process %s, %d MiB, CPU time %s, up %s\n", id, $1, $2 / 1024, $3, $4 }'
    else
      echo "server $id: off"
    fi
  done
}

case ${1:-} in
  up)
    [[ ${2:-} =~ ^[1-9]$ ]] || refuse "up needs the number of servers."
    for id in $(seq "$2"); do off KILL "$id"; rm -f "$RUN/$id.disk" "$RUN/$id.spare"; done
    [ -n "$(servers)" ] || rm -f "$RUN/shared.disk" "$RUN"/san?.disk
    for id in $(seq "$2"); do start "$id"; done
    for id in $(seq "$2"); do await "$id"; done
    ;;
  start) start "${2:?ID}" ;;
  wait) await "${2:?ID}" ;;
  alive) running "${2:?ID}" >/dev/null ;;
  power-cut) off KILL "${2:?ID}" ;;
  freeze) kill -STOP "$(running "${2:?ID}")" ;;
  thaw) kill -CONT "$(running "${2:?ID}")" ;;
  cut | heal) switch "$1" "${2:?ID}" "${3:?ID}" ;;
  isolate | join) switch "$1" "${2:?ID}" ;;
  limit) switch limit "${2:?ID}" "${3:?VLAN}" "${4:?BYTES}" ;;
  down)
    shift
    # shellcheck disable=SC2046 # one word for each server
    [ $# -gt 0 ] || set -- $(servers)
    down "$@"
    ;;
  erase)
    ! running "${2:?ID}" >/dev/null || refuse "Server $2 is running. Stop it first."
    rm -f "$RUN/$2.disk" "$RUN/$2.spare"
    ;;
  clock) "$lab/dom0.sh" "${2:?ID}" lab-clock offset ;;
  ps) show ;;
  *)
    sed -n '4,16s/^# //p' "$0"
    exit 2
    ;;
esac

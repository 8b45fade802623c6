#!/usr/bin/env bash
# PCI and USB passthrough on real Xen, under the units of the package. Each server has an NVMe disk behind an IOMMU, and a USB stick.
# A second NVMe controller has no disk.
#
#   passthrough.sh PROGRAM [PART...]     exit status 0: success; 1: a step failed; 77: this machine cannot run the test
#
# The parts, by default all: refusals pv hvm lease. Only `lease` needs more than one server.
# The test reads the writes of the guests from the files behind the emulated disks.
program=$(realpath "${1:?PROGRAM}")
parts=${*:2} all_parts="refusals pv hvm lease"
servers=1
[[ " ${parts:-lease} " != *" lease "* ]] || servers="1 2 3"
export PASSTHROUGH=1 MEMORY=1024 DOM0_MEMORY=640 SLOWDOWN=${SLOWDOWN:-4}
ELECTION=${ELECTION:-2000}
. "$(dirname "$0")/agent-steps.sh"
RAMDISK=/img/guest-passthrough.cpio.gz GUEST_MEMORY=160
card=0000:01:00.0 empty=0000:02:00.0

# boots SERVER: a server with empty disks, whose Domain-0 has the drivers of both devices.
boots() {
  ./boot.sh erase "$1"
  ./boot.sh start "$1"
  ./boot.sh wait "$1"
  servers=$1 free_clocks
  ./run-binary.sh --copy-only "$1" "$program"
  in_dom0 "-$1" "drivers nvme xhci-pci usb-storage sd_mod; mkdir -p /etc/udev/rules.d; ln -sf /disk/bin/ovm /usr/bin/ovm
    cp /host/passthrough/*.service /etc/systemd/system/; until_true $PATIENCE systemctl daemon-reload"
}
start_agent() {
  in_dom0 "-$1" "systemctl start ovm-agent"
  until_true $PATIENCE 'pool pool master'
}
# obstacle ADDRESS: prints why no guest can get this device of the server, or `none`.
obstacle() {
  pool server devices "xen$server" -o json | python3 -c 'import json, sys
print(*[device.get("blockedCode", "none") for device in json.load(sys.stdin)["devices"] if device["address"] == sys.argv[1]])' "$1"
}
reports() { until_true $PATIENCE "[ \"\$(obstacle $1)\" = $2 ]"; }
driver() { in_dom0 "basename \$(readlink /sys/bus/pci/devices/$card/driver)"; }
# is_masked: whether the interrupt line of the card is off. The PV guest uses that line.
is_masked() { (($(in_dom0 "od -An -tu1 -j5 -N1 /sys/bus/pci/devices/$card/config") & 4)); }
monitor() {
  python3 -c 'import socket, sys
link = socket.socket(socket.AF_UNIX)
link.connect(sys.argv[1])
link.sendall(sys.argv[2].encode() + b"\n")
answer = b""
while answer.count(b"(qemu)") < 2: answer += link.recv(4096) or sys.exit(1)' "$RUN/1.monitor" "$1"
}
# replaces_stick SERIAL: plugs a stick with this serial number into the port of the former one.
replaces_stick() {
  monitor "device_del stick"
  monitor "drive_add 0 file=$RUN/1.stick,format=raw,if=none,id=$1,file.locking=off"
  monitor "device_add usb-storage,id=stick,port=2,drive=$1,serial=$1"
  until_true $PATIENCE "pool server devices xen1 | grep /$1"
}
# copies NAME nvme|stick: the guest copies a new word from the first block of the disk to the second one.
copies() {
  local word=w$RANDOM$RANDOM file=$RUN/$server.$2
  in_dom0 "xl domid $1"
  echo "$word" | dd of="$file" conv=notrunc status=none
  until_true $PATIENCE "dd if=$file bs=4096 skip=1 count=1 status=none | grep -a $word" \
    || { in_dom0 "xl list; tail /var/log/xen/console/guest-$1.log"; return 1; }
}

mkdir -p "$SHARE/passthrough"
for unit in agent guests lease-holder; do
  sed "/^\[Service\]/a StandardOutput=append:/var/log/ovm/$unit.log" ../../../Deploy/ovm-$unit.service > "$SHARE/passthrough/ovm-$unit.service"
done
needs "a server with an IOMMU boots" './build-passthrough.sh; boots 1'
needs "a pool is created" 'found; start_agent 1'
needs "the devices get names" 'reports $card none; reports 1-2 none
  pool device add card --pci xen1:$card --allow-root
  pool device add stick --usb xen1:1-2 --allow-root'
# A PV guest needs a buffer for DMA.
needs "machines ask for them" 'machine pv pv "iommu=soft swiotlb=2048 rdinit=/copy -- xen-pcifront nvme" "pool_devices = [\"card\"]"
  KERNEL=/img/vmlinuz CONSOLE=ttyS0 machine hvm hvm "rdinit=/copy -- nvme xhci-pci usb-storage sd_mod" "
pool_devices = [\"card\", \"stick\"]; serial = \"file:/var/log/xen/console/guest-hvm.log\"; vga = \"none\"; vnc = 0"'

if wants refusals; then
  step "Domain-0 keeps its card and its disk" '
    for node in net/eth1 block/vda; do
      address=$(in_dom0 "readlink /sys/class/$node" | grep -o "0000:..:..\..")
      [ "$(obstacle $address)" = used-by-domain-0 ]
      refuses Domain-0 device add own --pci xen1:$address
    done'
  step "other obstacles are named" '[ "$(obstacle 0000:00:1f.2) $(obstacle 0000:00:02.0)" = "shared-function no-reset" ]'
  step "an idle disk of fstab is not taken" 'in_dom0 "echo /dev/nvme0n1 /mnt ext4 noauto > /etc/fstab"; reports $card has-data
    refuses "has data" vm start pv; [ "$(driver)" = nvme ]'
  step "no card without interrupt remapping" 'in_dom0 "rm /etc/fstab; xl dmesg -c >/dev/null; mv /run/xen/ovm-interrupt-remapping /tmp"
    reports $card no-interrupt-remapping; refuses remapping vm start pv'
  step "  both obstacles are gone" 'in_dom0 "mv /tmp/ovm-interrupt-remapping /run/xen"; reports $card none'
  step "an open disk is not taken" '
    in_dom0 "sleep 9999 </dev/nvme0n1 >/dev/null 2>&1 & echo \$! > /tmp/reader"
    refuses Domain-0 vm start pv
    [ "$(driver)" = nvme ]'
  step "  the disk is closed" 'in_dom0 "kill \$(cat /tmp/reader)"; rests pv; is pv PoweredOff || pool vm reset-status pv'
fi

if wants pv; then
  step "PV: reads and writes the NVMe disk" 'pool vm start pv; copies pv nvme; [ "$(driver)" = pciback ]; [ -z "$(in_dom0 device_models)" ]'
  step "  no second machine, no suspend" 'refuses card vm start hvm; refuses device vm suspend pv; [ "$(domains hvm 1)" = 0 ]'
  step "  no interrupt during a pause" 'pool vm pause pv; is_masked; pool vm unpause pv; fails is_masked; copies pv nvme'
  step "  again after a new agent and a reboot" 'in_dom0 "systemctl restart ovm-agent"; until_true $PATIENCE "reachable 1"
    former=$(domain pv); pool vm reboot pv --force; [ "$(domain pv)" -gt "$former" ]; copies pv nvme'
  step "  the serial number stays, udev has a rule" 'pool server devices xen1 | grep 1b36:0010/nvme
    in_dom0 "grep serial.==.nvme /etc/udev/rules.d/55-ovm-passthrough.rules"'
  step "  stopped" 'pool vm stop pv --force; in_dom0 "xl pci-assignable-list" | grep $card'
  step "another stick of the same model is refused" 'replaces_stick other; refuses /other vm start hvm
    pool device set stick --usb xen1:1-2'
fi

if wants hvm; then
  step "HVM: reads and writes the NVMe disk" 'pool vm start hvm; PATIENCE=$((2 * PATIENCE)) copies hvm nvme'
  step "  and the USB stick" 'copies hvm stick; reports 0000:00:02.0 used-by-domain-0; reports 1-2 none'
  # The lease holder leaves QEMU in this state.
  step "  destroyed with a stopped QEMU" 'in_dom0 "kill -STOP \$(device_models)"; pool vm stop hvm --force
    [ -z "$(in_dom0 device_models)" ]; in_dom0 "xl pci-assignable-list" | grep $card'
  step "another product in the port is refused" 'monitor "device_del stick"; monitor "device_add usb-mouse,port=2"
    until_true $PATIENCE "pool server devices xen1 | grep 0627:0001"
    refuses stick vm start hvm; [ "$(domains hvm 1)" = 0 ]'
fi

if wants lease; then
  is_protected() { of "$1" protection | grep "status.: .protected"; }
  # The HVM guest need not boot. The part `hvm` has changed the product in the USB port.
  needs "each device has a guest" 'pool device set stick --usb xen1:1-2; pool device add empty --pci xen1:$empty --allow-root
    pool vm set hvm --device stick,empty --memory 112M
    pool vm start hvm; pool vm pause hvm; pool vm start pv; copies pv nvme'
  # The slow clock of server 1 is minutes behind by now, and the pool would refuse the others.
  needs "two servers join" 'boots 2 & second=$!; boots 3; wait $second
    for id in 2 3; do in_dom0 -$id "date -s @$(in_dom0 -1 "date +%s")"; joins $id; done; pool_file'
  needs "the guests are protected" 'server=2 reports $card none; server=3 reports 1-2 none
    until_true $PATIENCE "pool pool set --ha-lease 30s --ha-slots none"
    pool device set card --pci xen2:$card --allow-different-data
    pool device set stick --usb xen3:1-2 --allow-different-data
    pool device set empty --pci xen3:$empty --allow-different-data
    until_true $PATIENCE "is_protected pv && is_protected hvm"'
  step "the end of the lease ends the guests" './boot.sh isolate 1
    in_dom0 "until_true $PATIENCE grep -q freeze.is.complete /var/log/ovm/lease-holder.log; xl list
      [[ \$(state pv) == *c* ]]; [[ \$(state hvm) == *c* ]]; grep State:.T /proc/\$(device_models)/status
      ls -l /proc/\$(device_models)/fd | grep $empty/config"; until_true $PATIENCE is_masked'
  # A paused machine stays off after a failure.
  step "  one gets the card of another server" 'until_true $PATIENCE "runs 2 pv"; ./boot.sh join 1
    is hvm PoweredOff; server=2 copies pv nvme'
  step "  the first devices are free again" 'in_dom0 "until_true $PATIENCE gone pv; until_true $PATIENCE gone hvm
    [ -z \"\$(device_models)\" ]; xl pci-assignable-list" | grep $card'
fi

[ $failures = 0 ]

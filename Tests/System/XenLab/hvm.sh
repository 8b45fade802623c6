#!/usr/bin/env bash
# Part 4 of the tests on Xen: an HVM machine with QEMU's device model, firmware and a VNC screen. Its CDs change while it boots. Then it is
# suspended, resumed and migrated to a second emulated server. Its guest must answer on the serial console before and after that.
#
#   hvm.sh PROGRAM [PICTURE]     exit status 0: success; 1: a step failed; 77: this machine cannot run the test, and the output says why
#
# RESTRICTED=0 lets the device model run as root (dm_restrict). It can then also write the guest's screen to the PNG file PICTURE.
# Each step is printed with its own time and the total time.
export HVM=1 MEMORY=${MEMORY:-1536} DOM0_MEMORY=${DOM0_MEMORY:-512}
RESTRICTED=${RESTRICTED:-1}
program=$(realpath "${1:?PROGRAM}")
picture=$(realpath -m "${2:-$PWD/hvm-screen.png}")
servers="1 2"
. "$(dirname "$0")/agent-steps.sh"
KERNEL=/img/vmlinuz CONSOLE="tty0 console=ttyS0"
# The guest needs up to 30 s for a line on its emulated serial port. Lines that wait there would delay the answer to the next text.
TYPING_PAUSE=60

needs "two servers boot" './boot.sh up 2'
needs "the program is copied to the servers" 'for id in $servers; do ./run-binary.sh --copy-only $id "$program"; done; ./dom0.sh 2 "ovm --version"'
roots+=(--storage-root /nfs)
# Domain-0 has no udev, which would load the module tun for the network card of the device model.
needs "both servers have shared files and TAP" 'for id in 2 1; do
    in_dom0 -$id "[ $id = 1 ] || serve_nfs; mount_nfs; modprobe tun; [ -e /dev/net/tun ]"
  done
  in_dom0 -2 "truncate -s 8M /nfs/pv.img; truncate -s 2M /nfs/first.iso /nfs/second.iso"'
needs "a pool is created" found
needs "the first agent starts" 'start_agent 1; pool pool status | grep -q "1 of 1 reachable"'
# The emulated servers are slow, and lose each other for some seconds while a guest boots. With one voter, the pool keeps its master.
step "only the first server votes" 'pool pool set --voter-limit 1'
# The disk is a file, so the device model is started by ovm's own program (DeviceModelLauncher). networks.sh has an emulated network
# card. There is no VNC password, because Debian's qemu-system-xen has no DES and refuses to start with one.
needs "HVM: created from a vm.cfg" 'machine hvm hvm "" "serial = \"pty\"
$([ $RESTRICTED = 1 ] || echo "dm_restrict = 0")
vnc = 1
vnclisten = \"127.0.0.1\"
usbdevice = \"tablet\"
vif = [\"bridge=xenbr0,type=vif\"]
disk = [\"file:/nfs/pv.img,hda,w\", \"file:/nfs/first.iso,hdc:cdrom,r\", \",hdd:cdrom,r\"]"; of hvm warnings'
needs "HVM: started" 'pool vm start hvm; becomes hvm Running; echo "on xen$(place hvm)"'
server=$(place hvm)
# restricted: checks the device model. Its user is 131072 plus the number of the domain. It has no capabilities, and its root folder is
# empty, so it has no path to the files of the agent.
restricted() {
  local number
  [ "$RESTRICTED" = 1 ] || { echo "as root"; return; }
  number=$(domain hvm)
  in_dom0 "p=/proc/\$(device_models); grep -q \"^Uid:.*$((131072 + number))\" \$p/status; grep -q \"^CapEff:.0*\$\" \$p/status
    [ \$(readlink \$p/root) = /run/xen/qemu-root-$number ]; [ -z \"\$(ls -A \$p/root/)\" ]"
  echo "user $((131072 + number)) on xen$server"
}
step "HVM: the device model runs restricted" restricted
# held FILE: how often the device model has a file open. Its monitor cannot tell, because it shows a later medium only as a number.
held() { in_dom0 "ls -l /proc/\$(device_models)/fd" | grep -c "$1" || true; }
says() { of hvm configuration | grep -c "$1" || true; }
step "HVM: another CD is inserted" 'pool vm cd insert hvm /nfs/second.iso --drive hdc; rests hvm; echo "in the text $(says second.iso), held $(held second.iso)"
  [ "$(says second.iso)" = 1 ]; [ "$(held second.iso)" -ge 1 ]; echo in'
step "HVM: the CD is ejected" 'pool vm cd eject hvm --drive hdc; rests hvm; [ "$(says second.iso)" = 0 ]; [ "$(held second.iso)" = 0 ]; echo out'
step "HVM: the CD is inserted again" 'pool vm cd insert hvm /nfs/second.iso --drive hdc; rests hvm; [ "$(held second.iso)" -ge 1 ]; echo in'
# The device model of Debian 12 (7.2.22) crashes if a CD is inserted into a drive that was empty at the start, unless it is restricted.
if [ "$RESTRICTED" = 0 ]; then
  step "HVM: a drive that was empty is refused" 'if pool vm cd insert hvm /nfs/second.iso --drive hdd; then exit 1; fi
  grep -o "The drive was empty[^.]*" "$work/words" | tee "$work/refusal"; rests hvm; [ -n "$(in_dom0 device_models)" ]; is hvm Running; cat "$work/refusal"'
else
  step "HVM: a drive that was empty takes a CD too" 'pool vm cd insert hvm /nfs/first.iso --drive hdd; rests hvm
  [ -n "$(in_dom0 device_models)" ]; is hvm Running; [ "$(held first.iso)" -ge 1 ]; echo in'
fi
# Until the guest's kernel is loaded, the device model copies it byte by byte. During a migration, each byte then needs a call to Xen, which
# takes milliseconds here. So the guest must have booted first.
step "HVM: the guest has booted" 'hears hvm "good morning"'
step "HVM: suspended and resumed" 'pool vm suspend hvm; becomes hvm Suspended; pool vm resume hvm; becomes hvm Running; echo "on xen$(place hvm)"'
server=$(place hvm)
step "HVM: its device model is restricted again" restricted
step "the second server joins" 'joins 2'
pool_file
# Status 4 means that the client could not learn the result. The pool has it.
step "HVM: migrates to the other server" 'pool vm migrate hvm --to xen2 || [ $? = 4 ]; rests hvm; becomes hvm Running; [ "$(place hvm)" = 2 ]; of hvm cause'
server=$(place hvm)
step "HVM: its device model is restricted there" restricted
step "HVM: the serial console through the pool" 'hears hvm "good evening"'
step "HVM: the screen through the pool" 'timeout $PATIENCE "$program" vm vnc hvm --pool "$work/pool.json" > "$work/display" 2>&1 & viewer=$!
  until_true $PATIENCE "grep -q ^127 \"$work/display\""; address=$(grep ^127 "$work/display")
  exec 3<>"/dev/tcp/${address%:*}/${address#*:}"; head -c 12 <&3 > "$work/greeting"; kill $viewer; grep "^RFB 003" "$work/greeting"'
# A restricted device model can write no picture to the disk.
[ "$RESTRICTED" = 1 ] || step "HVM: a picture of the screen" 'in_dom0 "xl qemu-monitor-command hvm \"screendump /disk/screen.ppm\"; until_true 30 \"[ -s /disk/screen.ppm ]\"; sync; cp /disk/screen.ppm /host/"
  python3 - "$SHARE/screen.ppm" "$picture" <<PYTHON
import struct, sys, zlib
data = open(sys.argv[1], "rb").read()
kind, size, _, rest = data.split(b"\n", 3)
width, height = map(int, size.split())
rows = b"".join(b"\0" + rest[row * width * 3:(row + 1) * width * 3] for row in range(height))
def chunk(name, body): return struct.pack(">I", len(body)) + name + body + struct.pack(">I", zlib.crc32(name + body))
open(sys.argv[2], "wb").write(b"\x89PNG\r\n\x1a\n" + chunk(b"IHDR", struct.pack(">IIBBBBB", width, height, 8, 2, 0, 0, 0))
    + chunk(b"IDAT", zlib.compress(rows, 9)) + chunk(b"IEND", b""))
assert len(set(rest)) > 1, "the screen is of one colour"
print(width, "x", height, "in", sys.argv[2])
PYTHON'
step "HVM: paused and unpaused" 'pool vm pause hvm; becomes hvm Paused; pool vm unpause hvm; becomes hvm Running; echo goes on'
step "agent killed and started: domain kept" 'a=$(domain hvm); kill_agent; start_agent; becomes hvm Running; [ "$(domain hvm)" = "$a" ]; echo "domain $a"'
step "HVM: stopped" 'pool vm stop hvm --force --timeout 60s; becomes hvm PoweredOff; is_true hvm'
step "the device model has ended" 'in_dom0 "until_true $PATIENCE \"[ -z \\\"\\\$(device_models)\\\" ]\"; echo none"'

echo "$failures failures, $SECONDS s"
[ $failures = 0 ]

#!/usr/bin/env bash
# Two attackers try to become root on one emulated server with NFS: an account with the role `user`, and the holder of the storage.
#
#   attacks.sh PROGRAM     exit status 0: success; 1: a step failed; 77: this machine cannot run the test, and the output says why
#
# Each step is printed with its own time and the total time.
export TOOLS=1 MEMORY=${MEMORY:-1792} DOM0_MEMORY=${DOM0_MEMORY:-896}
program=$(realpath "${1:?PROGRAM}")
servers=1
. "$(dirname "$0")/agent-steps.sh"
roots+=(--storage-root /nfs)

# as_user COMMAND...: runs `pool` and the functions that use it as the user.
as_user() {
  local work=$work/user
  "$@"
}
logs_in() {
  mkdir "$work/user"
  pool account create anna --role user --group shop -o json | python3 -c 'import json, sys
json.dump(json.load(open(sys.argv[1])) | {"token": json.load(sys.stdin)["results"][0]["token"]}, sys.stdout)' "$work/pool.json" > "$work/user/pool.json"
  chmod 600 "$work/user/pool.json"
}
path() { pool disk show "$1" -o json | python3 -c 'import json, sys; print(json.load(sys.stdin)["path"])'; }
# root_programs: prints the programs that run as root. The threads of the kernel have no program.
# The first process in the sandbox of dnsmasq does not count. It only waits for its children, and dnsmasq itself counts.
root_programs() {
  in_dom0 'for status in $(grep -l "^Uid:.0[^0-9]" /proc/[0-9]*/status 2>/dev/null); do
    process=${status%/status}
    program=$(readlink $process/exe) || continue
    if [ $program = /usr/libexec/bwrap ] && grep -qs "^NSpid:.*[^0-9]1$" $status && tr "\\0" "\\n" < $process/cmdline | grep -qx /usr/sbin/dnsmasq
    then continue; fi
    echo $program
  done' | sort -u
}
# Hotplug scripts and the agent's helpers end after some seconds.
has_no_new_root() { until_true 120 '! root_programs | grep -vxFf "$work/programs"'; }

# has_all_devices TYPE: the user starts a machine with each device that he may choose, and attaches one more of each.
has_all_devices() {
  local name=own-$1 prefix=xvd extra=
  [ "$1" != hvm ] || prefix=hd extra='vnc = 1
serial = "pty"
guest_agent = 1'
  for disk in a b; do pool disk create "$name-$disk" --size 4M; done
  cat > "$work/$name.cfg" <<CONFIGURATION
name = "$name"
type = "$1"
memory = 112
disk = ["$(path "$name-a"),raw,${prefix}a,w", "/nfs/iso/own.iso,raw,${prefix}c,r,cdrom", ",raw,${prefix}d,r,cdrom"]
vif = ["bridge=lan", "bridge=vlan,rate=10Mb/s"]
$extra
CONFIGURATION
  pool vm create -f "$work/$name.cfg" --hostname "$name" --ssh-key "$work/../key.pub"
  pool vm start "$name"
  pool vm disk attach "$name" "$name-b"
  pool vm nic attach "$name" lan
  if [ "$1" = hvm ]; then pool vm cd insert "$name" own.iso --drive hdd; else pool vm disk attach "$name" ",raw,xvdh,r,cdrom"; fi
  rests "$name"
  is "$name" Running
}
# is_refused LINE: the user cannot create a PVH machine with this line.
is_refused() {
  printf 'name = "refused"\ntype = "pvh"\nmemory = 112\n%s\n' "$1" > "$work/refused.cfg"
  refuses administrator vm create -f "$work/refused.cfg"
}

# swaps_late FILE: puts a link in the place of a file, after the agent has checked it and before Xen opens it.
swaps_late() {
  in_dom0 "until [ -n \"\$(xenstore-list /tool/ovm/building 2>/dev/null)\" ]; do :; done; mv $1 $1.kept; ln -s /disk/secret $1"
}

needs "the server boots" './boot.sh up 1'
needs "the program is copied to the server" './run-binary.sh --copy-only 1 "$program"'
needs "the server mounts NFS from itself" 'in_dom0 "serve_nfs; mount_nfs 1; modprobe tun; truncate -s 4M /disk/secret"'
needs "a pool is created" 'found; start_agent; pool storage create /nfs --name main'
needs "a user gets two networks" 'pool group create shop; logs_in; ssh-keygen -q -t ed25519 -N "" -f "$work/key"
  pool network create lan --bridge xenbr0 --everyone; pool network create vlan --vlan 20 --range 10.0.20.50-250/24 --group shop
  until_true $PATIENCE "pool storage show main -o json | grep -q canClone"'
needs "the user uploads an ISO file" 'truncate -s 2M "$work/own.iso"; as_user pool iso upload "$work/own.iso" --format raw
  root_programs > "$work/programs"; xargs < "$work/programs"'

step "a link after the check leads nowhere" 'as_user pool vm create bait --memory 112M --disk 4M --network none --no-cloud-init
  disk=$(path bait-disk1); swaps_late $disk & swapper=$!
  as_user pool vm start bait || true; wait $swapper; in_dom0 "[ -L $disk ]"
  in_dom0 "cat /sys/block/loop*/loop/backing_file /dev/null 2>/dev/null || true" | fails grep secret; fails is bait Running
  in_dom0 "grep \" /nfs \" /proc/mounts" | grep -o "nosuid,nodev.*nosymfollow"'

for type in pv pvh hvm; do
  step "$type: all devices, and no process of root" "as_user has_all_devices $type; has_no_new_root
    in_dom0 'device_models | wc -l' | grep -x $([ $type = hvm ] && echo 1 || echo 0); pool vm stop own-$type --force"
done
step "the user cannot choose a QEMU of root" 'disk=$(path own-pv-b); pool vm delete own-pv
  for line in "vfb = [\"vnc=1\"]" "guest_agent = 1" "bootloader = \"pygrub\"" "disk = [\"$disk,qcow2,xvda,w\"]" \
    "disk = [\"$disk,raw,xvda,w!\"]" "disk = [\"vdev=xvda,backendtype=qdisk,target=$disk\"]" \
    "disk = [\"vdev=xvda,devtype=cdrom,backendtype=qdisk,target=\"]"; do as_user is_refused "$line"; done'

echo "$failures failures, $SECONDS s"
[ $failures = 0 ]

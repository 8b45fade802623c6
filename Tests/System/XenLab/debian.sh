#!/usr/bin/env bash
# Debian with cloud-init boots from a template on two emulated servers. ssh logs in, also after a migration.
#
#   debian.sh PROGRAM [PART...]     the parts are pvh, hvm and pygrub; all by default. The first run needs root for build-debian.sh.
#
# Exit status 0: success; 1: a step failed; 77: this machine cannot run the test, and the output says why.
#
# The third computer is no member of the pool. It is the file server, and the operator's workstation in the VLAN `shop`.
program=$(realpath "${1:?PROGRAM}")
parts=${*:2} all_parts="pvh hvm pygrub"
servers="1 2 3"
export PYGRUB=1 MEMORY=1792 DOM0_MEMORY=1024 ICOUNT=${ICOUNT:-2}
# The clock of a busy server runs much slower than that of an idle one.
HEARTBEAT=${HEARTBEAT:-2000} ELECTION=${ELECTION:-60000}
# With a fifth of a core, the HVM machine needs 40 minutes until its login.
PATIENCE=${PATIENCE:-2400} BOUND=${BOUND:-14400}
. "$(dirname "$0")/agent-steps.sh"
roots+=(--storage-root /nfs)

# template NAME [OPTIONS]: imports the image, unless the pool has this template.
template() {
  pool template ls -o name | grep -x "$1" && return
  pool template import "$(cat "$work/image")" --name "$@"
  pool template set "$1" --memory 384M
}
# creates NAME TEMPLATE [OPTIONS]: also stores the command for the login, which ovm prints.
creates() {
  pool vm create "$1" --template "${@:2}" --network shop --ssh-key "$work/id_ed25519.pub" | tee "$work/created"
  grep -o 'ssh ovm@10\.0\.20\.[0-9]*' "$work/created" > "$work/$1.login"
  cat "$work/$1.login"
}
# inside NAME COMMANDS: runs the commands in the guest, by ssh from the workstation.
inside() { in_dom0 -3 "$(cat "$work/$1.login") $(printf %q "set -e; $2")"; }
# logs_in NAME: waits for the first login. Prints the end of the console if there is none.
logs_in() {
  local address
  address=$(cut -d@ -f2 "$work/$1.login")
  until_true $((2 * PATIENCE)) "in_dom0 -3 'ping -c1 -w5 $address' && inside $1 true" \
    || { in_dom0 "-$(place "$1")" "tail -n 15 \$(console $1)"; return 1; }
  inside "$1" 'echo "$(id -un)@$(uname -n), Debian $(cat /etc/debian_version), Linux $(uname -r)"'
}
# is_set_up NAME TYPE: the guest has booted by its own grub.cfg as this type, no unit has failed, and cloud-init has applied all settings.
is_set_up() {
  inside "$1" "systemctl is-system-running --wait || { systemctl --failed; exit 1; }
    grep -F '\"errors\": []' /run/cloud-init/result.json; grep -w origin=grub.cfg /proc/cmdline
    grep -x $2 /sys/hypervisor/guest_type; uname -n | grep -x $1; sudo -n id -un | grep -x root
    ip -4 address | grep -F ' $(cut -d@ -f2 "$work/$1.login")/24 '; ip route | grep '^default via 10.0.20.1 '
    systemd-analyze | grep ^Startup"
}
boot_id() { inside "$1" 'cat /proc/sys/kernel/random/boot_id' | grep -xE '[0-9a-f-]{36}'; }
# migrates NAME: afterwards only the other server has a domain of the machine.
migrates() {
  local from to
  from=$(place "$1")
  to=$(other "$from")
  boot_id "$1" > "$work/$1.boot"
  # Status 4 means that the client could not learn the result. The pool has it.
  pool vm migrate "$1" --to "xen$to" || [ $? = 4 ]
  rests "$1"
  [ "$(place "$1")" = "$to" ]
  until_true $PATIENCE "[ \$(domains $1 $from) = 0 ]"
  runs "$to" "$1"
  echo "from xen$from to xen$to"
}
# continues NAME: the guest has not booted again, and it can write to its disk and read the seed of cloud-init.
continues() {
  [ "$(boot_id "$1")" = "$(cat "$work/$1.boot")" ]
  inside "$1" 'dd if=/dev/zero of=written bs=4k count=1 conv=fsync
    sudo dd if=/dev/xvdz bs=2048 skip=16 count=1 iflag=direct | grep -ac cidata'
  echo "the same boot, $(cat "$work/$1.boot")"
}
removes() { pool vm stop "$1" || [ $? = 4 ]; becomes "$1" PoweredOff; rests "$1"; pool vm delete "$1" --disks; }
# lives NAME TYPE: the steps of a machine that has been started.
lives() {
  needs "$2: ssh logs in" "logs_in $1"
  step "$2: cloud-init has set it up" "is_set_up $1 $2"
  needs "$2: it migrates" "migrates $1"
  step "$2: ssh logs in again" "continues $1"
  needs "$2: it shuts down and is deleted" "removes $1"
}
# watch_loader: writes a line to /tmp/readers for each process of pygrub that has a disk open: its user, its capabilities, and the files
# in its root folder. It runs in Domain-0 until that file is deleted.
watch_loader() {
  local pid file user
  while [ -e /tmp/readers ]; do
    for pid in $(pidof pygrub); do
      for file in /proc/$pid/fd/*; do
        [ -b "$file" ] || continue
        user=$(awk '/^Uid/ { print $2, $3, $4, $5 } /^CapPrm/ { print $2 }' "/proc/$pid/status") && file=$(ls "/proc/$pid/root/") \
          && [ -n "$file" ] && echo $user $file >> /tmp/readers
      done
    done
    sleep 0.1
  done
}

needs "the image of Debian is built" './build-debian.sh > "$work/image"; du -h "$(cat "$work/image")" | cut -f1'
needs "three computers boot" 'for id in $servers; do ./boot.sh erase $id; done
  ./boot.sh start 1; ./boot.sh start 2; ICOUNT= SPARE=4096 ./boot.sh start 3
  for id in $servers; do ./boot.sh wait $id; done; servers="1 2" free_clocks'
needs "the third one serves XFS by NFS" 'in_dom0 -3 "modprobe xfs; mkfs.xfs -q /dev/spare; mkdir /disk/nfs
    mount -t xfs /dev/spare /disk/nfs; mkdir /disk/nfs/pool; serve_nfs"
  for id in 1 2; do in_dom0 -$id "mount_nfs 3; modprobe -a tun xen-blkfront"; done'
needs "it joins the VLAN, with a key" 'ssh-keygen -q -t ed25519 -N "" -f "$work/id_ed25519"; ./copy-in.sh 3 "$work/id_ed25519" /disk
  in_dom0 -3 "ip link add link xenbr0 name office up mtu 1500 type vlan id 20; ip addr add 10.0.20.1/24 dev office
    mkdir -p .ssh; mv /disk/id_ed25519 .ssh/; chown -R 0 .ssh
    printf \"%s\\n\" \"StrictHostKeyChecking accept-new\" \"BatchMode yes\" \"LogLevel ERROR\" \"ConnectTimeout 300\" > .ssh/config"'
needs "the program is copied to the servers" 'for id in 1 2; do ./run-binary.sh --copy-only $id "$program"; done'
needs "a pool is created" 'found; start_agent 1'
needs "the second server joins" 'joins 2'
pool_file
needs "a VLAN and a repository are added" 'pool network create shop --vlan 20 --range 10.0.20.50-250/24 --gateway 10.0.20.1
  pool storage create /nfs/pool; until_true $PATIENCE "pool network ls | grep \"^shop .* 2 of 2 \""
  until_true $PATIENCE "pool storage ls | grep -w ready"'

if wants pvh; then
  needs "PVH: the image becomes a template" 'template debian12-pvh --type pvh'
  needs "PVH: a machine is created and starts" 'creates web debian12-pvh --start'
  lives web PVH
fi

if wants hvm; then
  needs "HVM: the image becomes a template" 'template debian12'
  needs "HVM: a machine is created and starts" 'creates shop debian12 --memory 256M --start'
  lives shop HVM
fi

if wants pygrub; then
  needs "pygrub: a PV machine is created" 'template debian12-pvh --type pvh; creates old debian12-pvh --memory 256M --preferred xen1
    VISUAL="sed -i -e /^type/s/pvh/pv/ -e \"1i bootloader = \\\"pygrub\\\"\"" pool vm edit old
    pool vm show old --config | grep ^bootloader'
  needs "pygrub: it starts" 'in_dom0 "$(declare -f watch_loader); : > /tmp/readers; set +e; watch_loader >/dev/null 2>&1 &"
    pool vm start old || [ $? = 4 ]; becomes old Running; in_dom0 "mv /tmp/readers /tmp/seen"'
  step "pygrub: it read the disk without root" 'user=$((131072 + $(domain old))); in_dom0 "sort -u /tmp/seen" | tee "$work/readers"
    [ "$(cat "$work/readers")" = "$user $user $user $user 0000000000000000 device" ]'
  needs "pygrub: ssh logs in" 'logs_in old'
  step "pygrub: cloud-init has set it up" 'is_set_up old PV'
  step "pygrub: it shuts down and is deleted" 'removes old'
fi

echo "$failures failures, $SECONDS s"
[ $failures = 0 ]

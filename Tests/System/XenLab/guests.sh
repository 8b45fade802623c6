# Functions about guests, for scripts in Domain-0. smoke.sh and the other scripts copy this file to /host.

. /host/polling.sh

# until_true SECONDS COMMAND...: repeats the command until it succeeds.
until_true() {
  local end=$((SECONDS + $1)) asked=$EPOCHREALTIME
  shift
  until eval "$*"; do
    [ $SECONDS -lt $end ] || { echo "gave up on: $*"; xl list; return 1; }
    give_way
  done
}
# console NAME: prints the path of the console's log. After a migration the log may have a temporary name.
console() { ls -t /var/log/xen/console/guest-"$1".log /var/log/xen/console/guest-"$1"--incoming.log 2>/dev/null | head -1; }
# count NAME: prints the last number that the guest has counted. Prints nothing before the first one.
count() { local file; file=$(console "$1"); [ -z "$file" ] || sed -n 's/.*GUEST count=\([0-9]*\).*/\1/p' "$file" | tail -1; }
counts() { [ -n "$(count "$1")" ]; }
# shows NAME TEXT: whether the console has shown this text.
shows() { local file; file=$(console "$1"); [ -n "$file" ] && grep -aq "$2" "$file"; }
state() { xl list "$1" 2>/dev/null | awk 'NR == 2 { print $5 }'; }
memory() { xl list "$1" | awk 'NR == 2 { print $3 }'; }
domid() { xl domid "$1" 2>/dev/null; }
# device_models: prints the process numbers of the device models.
device_models() { grep -l '^xen-qemu-system' /proc/[0-9]*/comm 2>/dev/null | cut -d/ -f3; }
gone() { ! xl domid "$1" >/dev/null 2>&1; }
# guest NAME TYPE [KERNEL ARGUMENTS [MORE LINES]]: writes /tmp/NAME.cfg and prints its path.
guest() {
  cat > "/tmp/$1.cfg" <<CONFIGURATION
name = "$1"
type = "$2"
kernel = "/img/vmlinux"
ramdisk = "/img/guest.cpio.gz"
extra = "console=hvc0 quiet mitigations=off norandmaps $3"
memory = 128
vcpus = 1
on_poweroff = "destroy"
on_reboot = "restart"
on_crash = "destroy"
$4
CONFIGURATION
  echo "/tmp/$1.cfg"
}

# types NAME LINE ANSWER: types a line on the guest's console and waits for the answer.
types() {
  until_true 60 "[ -c \"\$(xenstore-read /local/domain/\$(domid $1)/console/tty 2>/dev/null)\" ]"
  echo "$2" > "$(xenstore-read "/local/domain/$(domid "$1")/console/tty")"
  until_true 60 "shows $1 '$3'"
}
# serve_nfs: exports the folder /disk/nfs of this server by NFS 4.2.
serve_nfs() {
  modprobe nfsd
  mount -t nfsd nfsd /proc/fs/nfsd
  mkdir -p /var/lib/nfs/v4recovery /disk/nfs
  touch /var/lib/nfs/etab /var/lib/nfs/rmtab /etc/exports
  exportfs -o rw,no_root_squash,insecure,no_subtree_check,fsid=0 10.77.0.0/24:/disk/nfs
  rpc.mountd -N 2 -N 3
  rpc.nfsd -N 3 -V 4.2 -p 2049 2
  # End the grace period, because no client can have old locks.
  echo Y > /proc/fs/nfsd/v4_end_grace
}
# mount_nfs [SERVER]: mounts the folder of a server, by default server 2, at /nfs. Also stops Domain-0 from writing its cache by itself.
# Otherwise it would do so during a migration, which takes longer here than on hardware.
mount_nfs() {
  local own
  echo 360000 | tee /proc/sys/vm/dirty_expire_centisecs > /proc/sys/vm/dirty_writeback_centisecs
  own=$(ip -4 -o addr show xenbr0 | sed 's/.*inet \([0-9.]*\).*/\1/')
  modprobe nfsv4
  mkdir -p /nfs
  mount -i -t nfs4 -o "vers=4.2,addr=10.77.0.${1:-2},clientaddr=$own" "10.77.0.${1:-2}:/" /nfs
}
# find_san UNIT...: finds the disks of the SAN in this order. The first one becomes /dev/sda.
find_san() {
  local unit
  modprobe scsi_mod scan=manual
  modprobe -a sd_mod virtio_scsi
  for unit in "$@"; do
    echo "0 $unit 0" > /sys/class/scsi_host/host0/scan
    until_true 30 "[ -d /sys/class/scsi_device/0:0:$unit:0/device/block ]"
  done
}

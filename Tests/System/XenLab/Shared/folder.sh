# A folder that the operator mounts on each server. The times of the other kinds are compared with it.
. "$lab/Shared/nfs.sh"
address=/srv/ovm/vms
all_parts="disks backup migration restart power adoption"
own_parts=

server_prepare() {
  in_dom0 "-$1" "mkdir -p $address; echo '$filer:/vms $address nfs hard 0 0' >>/etc/fstab; mount $address"
}

#!/usr/bin/env bash
# Builds a disk image of Debian 12 like Debian's cloud images, and prints the path of this qcow2 file. Needs root and a loop device.
#
# The disk has GPT, cloud-init, a kernel and a ramdisk. Debian's own grub-install and update-grub make it bootable.
set -euo pipefail
. "$(dirname "$0")/settings.sh"
folder=$OVM_XEN_LAB/debian
image=$folder/$(sha256sum <"$0" | cut -c1-12).qcow2
root=$folder/root raw=$folder/disk.raw
[ ! -e "$image" ] || { echo "$image"; exit; }
[ "$(id -u)" = 0 ] || refuse "The image of Debian needs root."
# The mounts end with the namespace, also after a failure.
[ -n "${OVM_OWN_MOUNTS:-}" ] || OVM_OWN_MOUNTS=1 exec unshare --mount "$0"
rm -rf --one-file-system "$folder"

# Each byte is slow in emulation, so the ramdisk has only the driver for Xen's disks.
"$lab/../../../Deploy/make-debian.sh" 12 "$root" --variant=minbase --dpkgopt=force-unsafe-io \
  --dpkgopt='path-exclude=/usr/share/'{doc,locale,man,info}'/*' \
  --essential-hook="mkdir -p \$1/etc/initramfs-tools/conf.d; cd \$1/etc/initramfs-tools
    printf 'MODULES=list\nCOMPRESS=gzip\nCOMPRESSLEVEL=1\n' >conf.d/small; echo xen-blkfront >modules" \
  --include=linux-image-cloud-amd64,grub-pc-bin,grub2-common,systemd-sysv,systemd-resolved,udev,dbus,cloud-init,netplan.io \
  --include=openssh-server,sudo,iproute2,e2fsprogs
rm -rf "$root"/usr/lib/modules/*/kernel/{drivers/{infiniband,net/ethernet,nvme,scsi,md,target},net/{netfilter,sched,sunrpc}} \
  "$root"/usr/lib/modules/*/kernel/fs/{btrfs,ceph,nfs,nfsd,ocfs2,smb,xfs} "$root"/usr/lib/x86_64-linux-gnu/gconv \
  "$root"/usr/share/i18n "$root"/usr/lib/python3/dist-packages/babel/locale-data "$root"/usr/lib/udev/hwdb.{bin,d} \
  "$root"/etc/ssh/ssh_host_* "$root"/etc/hostname
depmod -b "$root" "$(ls "$root/usr/lib/modules")"
systemctl --quiet --root="$root" enable systemd-networkd systemd-networkd-wait-online
: >"$root/etc/machine-id"
ln -sf ../run/systemd/resolve/resolv.conf "$root/etc/resolv.conf"
printf '127.0.0.1 localhost\n::1 localhost\n' >"$root/etc/hosts"
# Emulation is slow: no RSA key, no locale, and no daily jobs.
printf 'ssh_genkeytypes: [ed25519]\nlocale: "false"\n' >"$root/etc/cloud/cloud.cfg.d/90-emulation.cfg"
for unit in {apt-daily,apt-daily-upgrade,e2scrub_all,fstrim,dpkg-db-backup}.timer e2scrub_reap.service getty-static.service; do
  ln -sf /dev/null "$root/etc/systemd/system/$unit"
done
# The test looks for `origin` on the command line of the running kernel.
printf '%s\n' GRUB_TIMEOUT=0 GRUB_TERMINAL=console GRUB_DISABLE_OS_PROBER=true GRUB_DISABLE_RECOVERY=true \
  'GRUB_CMDLINE_LINUX="console=ttyS0 console=hvc0 loglevel=4 mitigations=off norandmaps cryptomgr.notests origin=grub.cfg"' \
  >"$root/etc/default/grub"
uuid=$(cat /proc/sys/kernel/random/uuid)
echo "UUID=$uuid / ext4 errors=remount-ro 0 0" >"$root/etc/fstab"

truncate -s 512M "$raw"
printf 'label: gpt\nstart=2MiB, type=linux\nstart=1MiB, size=1MiB, type=21686148-6449-6E6F-744E-656564454649\n' | sfdisk -q "$raw"
loop=$(losetup --find --show --partscan "$raw")
trap 'losetup --detach "$loop"' EXIT
partx --update "$loop"
mke2fs -q -t ext4 -T default -O ^metadata_csum_seed -U "$uuid" -d "$root" "${loop}p1"
mount "${loop}p1" "$root"
mount -t proc proc "$root/proc"
mount -t sysfs sys "$root/sys"
# update-grub names the root file system by its UUID only if udev has made this link.
mount -t tmpfs dev "$root/dev"
cp -a /dev/null "$loop" "$loop"p? "$root/dev/"
mkdir -p "$root/dev/disk/by-uuid"
ln -s "${loop}p1" "$root/dev/disk/by-uuid/$uuid"
chroot "$root" sh -ec "grub-install --target=i386-pc $loop; update-grub" >&2
umount --recursive "$root"
qemu-img convert -c -O qcow2 -o compression_type=zstd "$raw" "$image.new"
rm -rf --one-file-system "$root" "$raw"
mv "$image.new" "$image"
echo "$image"

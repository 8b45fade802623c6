#!/usr/bin/env bash
# build-image.sh [RELEASE]: builds a small Debian with cloud-init and netplan, like Debian's cloud images. Needs root.
#
# It prints the path of a folder with disk.raw (ext4 without partitions), vmlinuz, initrd.img, and the kernel's arguments in cmdline.
# The guest boots in QEMU and as a PVH guest of Xen. Never write to the disk: use a copy.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../XenLab/settings.sh"
release=${1:-12}
image=$OVM_XEN_LAB/cloud-init/$release-$(sha256sum <"$0" | cut -c1-12)
root=$image.root

if [ ! -e "$image" ]; then
  rm -rf --one-file-system "$OVM_XEN_LAB/cloud-init/$release-"*
  # Unpacking a large ramdisk takes minutes in emulation.
  "$here/../../../Deploy/make-debian.sh" "$release" "$root" --variant=minbase --dpkgopt=force-unsafe-io \
    --dpkgopt='path-exclude=/usr/share/'{doc,locale,man}'/*' \
    --essential-hook="mkdir -p \$1/etc/initramfs-tools/conf.d; cd \$1/etc/initramfs-tools
      printf 'MODULES=list\nCOMPRESS=gzip\nCOMPRESSLEVEL=1\n' >conf.d/small; printf '%s\n' xen-blkfront virtio_pci virtio_blk >modules" \
    --include=linux-image-cloud-amd64,systemd-sysv,systemd-resolved,udev,dbus,cloud-init,netplan.io,openssh-server,sudo,iproute2,e2fsprogs
  systemctl --quiet --root="$root" enable systemd-networkd systemd-networkd-wait-online
  rm -f "$root"/etc/ssh/ssh_host_* "$root"/etc/hostname
  : >"$root/etc/machine-id"
  ln -sf ../run/systemd/resolve/resolv.conf "$root/etc/resolv.conf"
  printf '127.0.0.1 localhost\n::1 localhost\n' >"$root/etc/hosts"
  echo 'LABEL=root / ext4 errors=remount-ro 0 0' >"$root/etc/fstab"
  # Emulation is slow: no RSA key, no locale, no daily jobs, and no time limits.
  printf 'ssh_genkeytypes: [ed25519]\nlocale: "false"\n' >"$root/etc/cloud/cloud.cfg.d/90-emulation.cfg"
  for unit in {apt-daily,apt-daily-upgrade,e2scrub_all,fstrim,dpkg-db-backup}.timer e2scrub_reap.service getty.target; do
    ln -sf /dev/null "$root/etc/systemd/system/$unit"
  done
  mkdir -p "$root/etc/systemd/system.conf.d" "$image.new"
  printf '[Manager]\nDefaultTimeoutStartSec=1h\nDefaultDeviceTimeoutSec=1h\n' >"$root/etc/systemd/system.conf.d/slow.conf"
  mv "$root"/boot/vmlinuz-* "$image.new/vmlinuz"
  mv "$root"/boot/initrd.img-* "$image.new/initrd.img"
  echo 'root=LABEL=root ro quiet mitigations=off norandmaps' >"$image.new/cmdline"
  mke2fs -q -t ext4 -L root -d "$root" "$image.new/disk.raw" 1G >/dev/null
  rm -rf --one-file-system "$root"
  mv "$image.new" "$image"
fi
echo "$image"

#!/usr/bin/env bash
# Builds the images for the tests of the package, from Debian's packages. Prints the path of the result. Needs root.
#
#   images.sh container RELEASE   a folder: Debian with systemd and the dependencies of ovm, except Xen
#   images.sh host RELEASE        a disk: Debian as its installer leaves it, without Xen and without ovm
#   images.sh loader              GRUB for QEMU's option -kernel; it reads the boot menu of such a disk
#   images.sh small               a qcow2 file: GRUB, Debian's kernel and the tiny guest of the laboratory
#   images.sh cloud               a qcow2 file like Debian's cloud images: GPT, GRUB, cloud-init, netplan and sshd
#
# An image is built again after a change of this script, and after a week.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../XenLab/settings.sh"
kind=${1:?KIND} release=${2:-12}
cache=$OVM_XEN_LAB/servers
image=$cache/$kind-$release-$({ cat "$0" "$lab"/Guest/*; date +%G%V; } | sha256sum | cut -c1-12)
root=$image.root
# make-debian.sh gets these options: the tests read no documents, and the emulated computers have no graphics card and no sound.
lean=()
for path in '/usr/share/'{locale,man}'/*' {,/usr}'/lib/modules/*/kernel/'{sound,drivers/{gpu,media,net/wireless,infiniband}}'/*'; do
  lean+=(--dpkgopt="path-exclude=$path")
done
debian() { "$here/../../../Deploy/make-debian.sh" "$release" "$root" "${lean[@]}" --dpkgopt=force-unsafe-io "$@"; }
# ramdisk MODULES: the option for a ramdisk with only these modules. Unpacking a large one takes minutes in emulation.
ramdisk() {
  echo "--essential-hook=mkdir -p \$1/etc/initramfs-tools/conf.d; cd \$1/etc/initramfs-tools
    printf 'MODULES=list\nCOMPRESS=gzip\nCOMPRESSLEVEL=1\n' >conf.d/small; printf '%s\n' $1 >modules"
}

container() {
  debian --variant=apt --include=systemd-sysv,dbus,procps,iproute2,qemu-utils,bubblewrap,zstd,xorriso,restic,openssh-client,curl,libsqlite3-0 \
    --include=exim4-daemon-light,dnsmasq-base,ethtool,busybox
  mv "$root" "$image.new"
}

host() {
  debian --variant=important "$(ramdisk 'virtio_pci virtio_blk ext4 crc32c_generic')" \
    --include=linux-image-amd64,grub2-common,dbus,openssh-server,nfs-kernel-server,e2fsprogs
  echo '/dev/vda / ext4 errors=remount-ro 0 1' >"$root/etc/fstab"
  printf 'virtio_net\nvirtio_rng\n' >"$root/etc/modules"
  # Emulation is slow. So there are no daily jobs, no logins on a console, no scan of all devices, and no protection against speculation.
  for unit in {apt-daily,apt-daily-upgrade,e2scrub_all,fstrim,dpkg-db-backup,logrotate}.timer getty.target \
    {e2scrub_reap,systemd-udev-trigger,ifupdown-pre,serial-getty@hvc0,cron}.service; do
    ln -sf /dev/null "$root/etc/systemd/system/$unit"
  done
  systemctl --quiet --root="$root" disable nfs-server.service rpcbind.service rpcbind.socket
  mkdir -p "$root/boot/grub"
  cat >"$root/etc/default/grub" <<'GRUB'
GRUB_TIMEOUT=0
GRUB_DISTRIBUTOR=Debian
GRUB_TERMINAL=console
GRUB_CMDLINE_LINUX="console=hvc0 quiet net.ifnames=0 mitigations=off norandmaps"
GRUB_CMDLINE_XEN="console=com1 com1=115200,8n1 bootscrub=0 spec-ctrl=no xpti=0 pv-l1tf=0 ucode=no edd=off"
# The menu is written while the disk is a loop device of another computer.
GRUB_DEVICE=/dev/vda
GRUB_DISABLE_LINUX_UUID=true
GRUB_DISABLE_OS_PROBER=true
GRUB
  : >"$root/boot/grub/grub.cfg"
  mke2fs -q -t ext4 -O ^metadata_csum_seed -d "$root" "$image.new" 16G >/dev/null
}

loader() {
  grub-mkimage -O i386-pc -p '(hd0)/boot/grub' -o "$image.core" biosdisk ext2 normal linux multiboot multiboot2 search test echo gzio \
    loadenv minicmd
  cat /usr/lib/grub/i386-pc/lnxboot.img "$image.core" >"$image.new"
  rm "$image.core"
}

# bootable MEBIBYTES KERNEL RAMDISK ARGUMENTS: makes a qcow2 file from the folder, with GPT and GRUB for a BIOS.
bootable() {
  local raw=$image.raw
  mkdir -p "$root/boot/grub"
  printf 'set timeout=0\nmenuentry Linux {\n  search --set=root --label root\n  linux %s %s\n  initrd %s\n}\n' \
    "$2" "$4 quiet mitigations=off norandmaps" "$3" >"$root/boot/grub/grub.cfg"
  grub-mkimage -O i386-pc -p '(hd0,gpt2)/boot/grub' -o "$root/boot/grub/core.img" biosdisk part_gpt ext2 normal linux search
  rm -f "$raw"
  truncate -s $(($1 + 3))M "$raw"
  printf 'label: gpt\nstart=1MiB, size=1MiB, type=21686148-6449-6E6F-744E-656564454649\nsize=%sMiB, type=linux\n' "$1" | sfdisk -q "$raw"
  mke2fs -q -t ext4 -O ^metadata_csum_seed -L root -d "$root" -E offset=$((2 << 20)) "$raw" "$1M"
  # This is the work of grub-install: the boot sector names sector 2048, and that sector names the rest of GRUB.
  put() { dd of="$raw" bs=64k oflag=seek_bytes seek="$1" conv=notrunc status=none; }
  head -c 440 /usr/lib/grub/i386-pc/boot.img | put 0
  put $((1 << 20)) <"$root/boot/grub/core.img"
  printf '\0\10' | put 92
  printf '\1\10' | put $(((1 << 20) + 500))
  qemu-img convert -c -O qcow2 -o compression_type=zstd "$raw" "$image.new"
  rm "$raw"
}

small() {
  "$lab/build-image.sh" >&2
  mkdir -p "$root/boot"
  cp "$IMAGE/vmlinuz" "$IMAGE/guest.cpio.gz" "$root/boot"
  bootable 24 /boot/vmlinuz /boot/guest.cpio.gz console=hvc0
}

cloud() {
  debian --variant=minbase "$(ramdisk 'xen-blkfront virtio_pci virtio_blk')" --dpkgopt='path-exclude=/usr/share/doc/*' \
    --include=linux-image-cloud-amd64,systemd-sysv,udev,dbus,cloud-init,netplan.io,openssh-server,sudo,iproute2
  systemctl --quiet --root="$root" enable systemd-networkd
  rm -f "$root"/etc/ssh/ssh_host_* "$root"/etc/{hostname,resolv.conf}
  echo 'LABEL=root / ext4 errors=remount-ro 0 0' >"$root/etc/fstab"
  # Emulation is slow: no RSA key, no locale, and no time limits.
  printf 'ssh_genkeytypes: [ed25519]\nlocale: false\nsystem_info: {network: {renderers: [netplan]}}\n' >"$root/etc/cloud/cloud.cfg.d/90.cfg"
  mkdir -p "$root/etc/systemd/system.conf.d"
  printf '[Manager]\nDefaultTimeoutStartSec=1h\nDefaultDeviceTimeoutSec=1h\n' >"$root/etc/systemd/system.conf.d/slow.conf"
  bootable 640 /vmlinuz /initrd.img 'root=LABEL=root ro console=ttyS0'
}

if [ ! -e "$image" ]; then
  mkdir -p "$cache"
  rm -rf --one-file-system "$cache/$kind-$release-"*
  "$kind"
  rm -rf --one-file-system "$root"
  mv "$image.new" "$image"
fi
echo "$image"

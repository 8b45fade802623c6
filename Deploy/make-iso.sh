#!/usr/bin/env bash
# Builds the ISO file from Debian 13's packages and ours. `make iso` runs this script. Needs root. iso/DESIGN.md explains the image.
#
#   make-iso.sh PACKAGE FILE     PACKAGE is ovm_*.deb for Debian 13
#
# With REPOSITORY=URL and KEYRING=FILE, the servers get updates of ovm from that apt repository.
# The stages stay in ~/.cache/ovm-iso. Debian is fetched again each day, so a new ISO file has its security fixes.
set -euo pipefail
[ $EUID = 0 ] || { echo "The build of the ISO file mounts file systems. Run it as root." >&2; exit 1; }
# The mounts end with this script.
[ -n "${HAS_OWN_MOUNTS:-}" ] || HAS_OWN_MOUNTS=1 exec unshare --mount "$0" "$@"
package=$(realpath "${1:?PACKAGE}") out=$(realpath -m "${2:?FILE}")
keyring=
if [ -n "${REPOSITORY:-}${KEYRING:-}" ]; then
  : "${REPOSITORY:?is missing. Set it to the URL of the apt repository.}"
  keyring=$(realpath -e "${KEYRING:?is missing. Set it to ovm-archive-keyring.gpg of the apt repository.}")
fi
here=$(cd "$(dirname "$0")" && pwd)
cache=${XDG_CACHE_HOME:-$HOME/.cache}/ovm-iso
umask 022
mkdir -p "$cache" "${out%/*}"
exec 9>"$cache/lock"
flock 9

digest() { sha256sum | cut -c1-12; }
debian=$cache/debian-$({ cat "$here/iso/packages.txt"; date -u +%F; } | digest)
work=$cache/work
root=$work/root
medium=$work/medium
# Our additions to Debian's ramdisk.
ramdisk=$work/ramdisk

fetch_debian() {
  local own needed
  own=$(grep -v '^#' "$here/iso/packages.txt" | xargs)
  # Of alternatives, the first one counts.
  needed=$(sed -nE 's/^(Depends|Recommends): //p' "$here/debian/ovm.control" | tr , '\n' | awk '!/@/ { print $1 }' | xargs)
  rm -rf --one-file-system "$cache"/debian-*
  "$here/make-debian.sh" 13 "$debian" --variant=apt --components=main,non-free-firmware --include="$own $needed" \
    --skip=cleanup/apt/lists --dpkgopt=force-unsafe-io
}

in_root() { chroot "$root" env -i PATH=/usr/sbin:/usr/bin DEBIAN_FRONTEND=noninteractive "$@"; }
squash() { mksquashfs "$@" -quiet -no-progress -noappend -comp zstd -Xcompression-level 5; }

# apt_source URI SUITES COMPONENTS KEYRING
apt_source() { printf 'Types: deb\nURIs: %s\nSuites: %s\nComponents: %s\nSigned-By: /usr/share/keyrings/%s-archive-keyring.gpg\n\n' "$@"; }

make_system() {
  rm -f "$cache"/system-*
  cp "$package" "$root/tmp/ovm.deb"
  printf '#!/bin/sh\nexit 101\n' | install /dev/stdin "$root/usr/sbin/policy-rc.d"
  install -D -m 644 "$here/iso/mdadm.conf" "$root/etc/mdadm/mdadm.conf"
  # By default, the ramdisk gets AMD's microcode only on a computer with such a CPU. Our package makes the ramdisk again.
  echo AMD64UCODE_INITRAMFS=early >>"$root/etc/default/amd64-microcode"
  in_root apt-get install -y -qq --no-install-recommends /tmp/ovm.deb >"$work/apt.log" 2>&1 || { cat "$work/apt.log" >&2; exit 1; }
  for maker in AuthenticAMD GenuineIntel; do
    grep -qaF "kernel/x86/microcode/$maker.bin" "$root"/boot/initrd.img-* || { echo "The ramdisk has no microcode for $maker." >&2; exit 1; }
  done
  cd "$root"
  # The settings of this computer, and the rest of the build.
  rm -rf tmp/* usr/sbin/policy-rc.d etc/{apt/apt.conf.d,dpkg/dpkg.cfg.d}/99mmdebstrap etc/{hostname,resolv.conf,apt/sources.list} \
    var/lib/apt/lists/*_* var/cache/apt/{*.bin,archives/*.deb}
  # Each server makes these anew.
  rm -f etc/ssh/ssh_host_* etc/iscsi/initiatorname.iscsi var/lib/dbus/machine-id var/lib/systemd/random-seed
  : >etc/machine-id
  echo LANG=C.UTF-8 >etc/locale.conf
  {
    apt_source http://deb.debian.org/debian 'trixie trixie-updates' 'main non-free-firmware' debian
    apt_source http://deb.debian.org/debian-security trixie-security 'main non-free-firmware' debian
  } >etc/apt/sources.list.d/debian.sources
  if [ -n "$keyring" ]; then
    install -m 644 "$keyring" usr/share/keyrings/ovm-archive-keyring.gpg
    apt_source "$REPOSITORY" trixie main ovm >etc/apt/sources.list.d/ovm.sources
  fi
  cd /
  # The pool would switch this service off anyway.
  ln -s /dev/null "$root/etc/systemd/system/xendomains.service"
  # smartd would ask the disks of guests too. The agent asks the server's own.
  ln -s /dev/null "$root/etc/systemd/system/smartmontools.service"
  # The pool mounts NFS 3 without locks. If an administrator's mount needs them, mount.nfs starts rpcbind.
  in_root systemctl --quiet disable rpcbind.service rpcbind.socket
  # This generator offers SSH to a hypervisor. In an emulator, it prints errors between the questions.
  mkdir -p "$root/etc/systemd/system-generators"
  ln -s /dev/null "$root/etc/systemd/system-generators/systemd-ssh-generator"
  # A plain bind mount leaves /dev and /proc out.
  mount --bind "$root" "$work/plain"
  squash "$work/plain" "$system.new"
  umount "$work/plain"
  mv "$system.new" "$system"
}

# The files that only the system of the ISO file has. live-boot lays them over the others.
make_installer() {
  local layer=$work/installer name
  mkdir -p "$layer"/{usr/lib,etc/{udev/rules.d,systemd/system}}
  # The installer must not activate the volumes or arrays of a shared LUN. An empty file switches rules off, also in the ramdisk.
  touch "$layer"/etc/udev/rules.d/{69-lvm,60-multipath,64-md-raid-assembly}.rules
  cp "$here/iso/medium.rules" "$layer/etc/udev/rules.d/70-ovm-medium.rules"
  install -D "$here/iso/find-medium.sh" "$layer/usr/lib/live/boot/9999-ovm.sh"
  cp -r "$layer" "$ramdisk"
  for name in {multipathd,lvm2-monitor,open-iscsi,iscsid,systemd-timesyncd}.service multipathd.socket; do
    ln -s /dev/null "$layer/etc/systemd/system/$name"
  done
  cp "$here/iso/ovm-installer.service" "$layer/etc/systemd/system"
  cp -r "$here/iso/installer" "$layer/usr/lib/ovm-installer"
  rm -rf "$layer/usr/lib/ovm-installer/__pycache__"
  squash "$layer" "$medium/live/installer.squashfs"
}

# The loader of grub-mkrescue looks for its menu on all disks, also on those of guests. This one stays on the medium that has started it.
make_uefi_loader() {
  mkdir -p "$medium/efi/boot"
  in_root grub-mkimage --format=x86_64-efi --prefix='()/boot/grub' -o /mnt/medium/efi/boot/bootx64.efi iso9660
  in_root mformat -C -f 2880 -i /mnt/medium/efi.img
  in_root mcopy -s -i /mnt/medium/efi.img /mnt/medium/efi ::
}

make_medium() {
  ln "$system" "$medium/live/filesystem.squashfs"
  (cd "$medium/live" && sha256sum ./*.squashfs) >"$ramdisk/etc/ovm-images.sha256"
  (cd "$ramdisk" && find etc usr | cpio --quiet -o -H newc) >"$medium/live/rules.cpio"
  cp "$root"/boot/vmlinuz-* "$medium/live/vmlinuz"
  cp "$root"/boot/initrd.img-* "$medium/live/initrd.img"
  cp "$here/iso/grub.cfg" "$medium/boot/grub"
  mount --bind "$work" "$root/mnt"
  make_uefi_loader
  in_root grub-mkrescue --locales= --themes= --fonts= -o /mnt/ovm.iso /mnt/medium -quiet -volid OVM-INSTALL
  mv "$work/ovm.iso" "$out"
}

[ -d "$debian" ] || { echo "Fetching Debian 13. That takes some minutes."; fetch_debian; }
rm -rf --one-file-system "$work"
mkdir -p "$work"/{changes,overlay,plain} "$root" "$medium"/{live,boot/grub}
mount -t overlay -o "lowerdir=$debian,upperdir=$work/changes,workdir=$work/overlay" overlay "$root"
mount --bind /dev "$root/dev"
mount -t proc proc "$root/proc"
inputs=("$package" "$here/iso/mdadm.conf" ${keyring:+"$keyring"})
system=$cache/system-$({ echo "$debian" "${REPOSITORY:-}"; declare -f make_system squash; cat "${inputs[@]}"; } | digest)
[ -e "$system" ] || make_system
make_installer
make_medium
umount --recursive "$root"
rm -rf --one-file-system "$work"
(cd "${out%/*}" && sha256sum "${out##*/}") >"$out.sha256"
echo "$out: $(du -m "$out" | cut -f1) MiB"

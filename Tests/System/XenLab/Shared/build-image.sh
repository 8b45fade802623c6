#!/usr/bin/env bash
# Builds the image for shared.sh, and prints its folder. Needs root, and the laboratory's usual image for Xen and the kernel.
#
# Domain-0 is a real Debian 12 on the server's disk (root.disk), with the units of systemd, udev, Xen and all storage clients.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../settings.sh"
packages=systemd-sysv,udev,dbus,kmod,procps,iproute2,socat,busybox-static,xen-utils-4.17,nftables,e2fsprogs,libsqlite3-0,qemu-utils
packages+=,bubblewrap,zstd,xorriso,restic,nbd-client,dnsmasq-base,ethtool
packages+=,nfs-common,cifs-utils,smbclient,open-iscsi,multipath-tools,lvm2,ceph-common
cache=$OVM_XEN_LAB/shared
digest() { cat "$@" | sha256sum | cut -c1-12; }
debian=$cache/debian-$(digest <(echo $packages) <(grep -E '^(linux-image|xen-)' "$IMAGE/packages"))
out=$cache/image-$(digest <(echo "$debian") "$here"/{build-image.sh,at-boot,guest} "$lab/Domain-0/lab-session")
mkdir -p "$cache"
exec 9>"$cache/lock"
flock 9
[ ! -e "$out/complete" ] || { echo "$out"; exit; }

IFS='=' read -r kernel version < <(grep '^linux-image-[0-9]' "$IMAGE/packages")
release=${kernel#linux-image-}
if [ ! -e "$debian" ]; then
  rm -rf --one-file-system "$cache"/debian-*
  "$lab/../../../Deploy/make-debian.sh" 12 "$debian" --variant=essential --dpkgopt=force-unsafe-io \
    --dpkgopt='path-exclude=/usr/share/'{doc,locale,man,info}'/*' --include=$packages
fi
if [ ! -e "$debian/lib/modules/$release/modules.dep" ]; then
  dpkg-deb --fsys-tarfile "$OVM_XEN_LAB/packages/${kernel}_${version}_amd64.deb" \
    | tar -x -C "$debian" --keep-directory-symlink --exclude={sound,gpu,media,wireless,ethernet,usb,iio,staging} ./lib/modules
  depmod -b "$debian" "$release"
fi

rm -rf --one-file-system "$cache"/image-*
root=$out/root ramdisk=$out/ramdisk
mkdir -p "$ramdisk"/{dev,root}
cp -al "$debian" "$root"
# put PATH [MODE]: replaces the file, so the hard link in $debian keeps its content.
put() { install -D -m "${2:-644}" /dev/stdin "$root/$1"; }
mkdir "$root"/{host,img,disk}
put usr/bin/lab-session 755 <"$lab/Domain-0/lab-session"
put usr/bin/at-boot 755 <"$here/at-boot"
put etc/machine-id </dev/null
put etc/resolv.conf </dev/null
rm -f "$root"/{etc/hostname,var/lib/dbus/machine-id,etc/iscsi/initiatorname.iscsi}
printf '127.0.0.1 localhost\n10.77.0.1 xen1\n10.77.0.2 xen2\n' | put etc/hosts
printf '[Manager]\nDefaultTimeoutStartSec=15min\n' | put etc/systemd/system.conf.d/slow.conf
printf '[Service]\nWatchdogSec=0\n' | put etc/systemd/system/service.d/slow.conf
put etc/systemd/system/xen.service.d/ovm.conf <"$lab/../../../Deploy/debian/xen.conf"
put etc/systemd/system/lab.service <<'UNIT'
[Unit]
After=xen.service
[Service]
ExecStartPre=/usr/sbin/xl sched-credit2 -d Domain-0 -w 4096
ExecStart=/usr/bin/socat -t 3600 TCP-LISTEN:22,fork,reuseaddr,bind=10.0.2.15 EXEC:/usr/bin/lab-session
ExecStartPost=/bin/sh -c 'echo LAB is READY >/dev/console'
IgnoreSIGPIPE=no
UNIT
ln -s ../lab.service "$root/etc/systemd/system/multi-user.target.wants/"
# Emulation is slow. So there are no daily jobs, no logins, no scan of all devices, and no generators.
for unit in {timers,getty}.target sys-kernel-{debug,tracing}.mount \
  {e2scrub_reap,systemd-udev-trigger,systemd-logind,systemd-pstore,ldconfig,xendomains,modprobe@}.service; do
  ln -sf /dev/null "$root/etc/systemd/system/$unit"
done
find "$root/usr/lib/systemd/system-generators" -type f -name 'systemd-*' ! -name '*sysv*' ! -name '*fstab*' -delete
mke2fs -q -t ext4 -O ^metadata_csum_seed -d "$root" "$out/root.disk" 8G >&2

cp "$root/bin/busybox" "$ramdisk/"
{
  echo '#!/busybox sh'
  modprobe -d "$root" -S "$release" -a --show-depends virtio_pci virtio_blk crc32c_generic ext4 \
    | awk '/^insmod/ && !seen[$2]++ { print $2 }' | while read -r file; do
    strip -g -o "$ramdisk/${file##*/}" "$file"
    echo "/busybox insmod /${file##*/}"
  done
  printf '%s\n' '/busybox mount -t devtmpfs dev /dev' '/busybox mount -t ext4 -o noatime /dev/vda /root' \
    'exec /busybox switch_root /root /usr/bin/at-boot'
} | install /dev/stdin "$ramdisk/init"
(cd "$ramdisk" && find . | cpio -o -H newc --quiet) >"$out/dom0.cpio"
{ cat "$IMAGE/guest.cpio.gz"; echo guest | cpio -o -H newc --quiet -D "$here" | gzip; } >"$out/guest.cpio.gz"
cp "$IMAGE"/{xen,vmlinux} "$out/"
rm -rf --one-file-system "$root" "$ramdisk"
touch "$out/complete"
echo "$out"

#!/usr/bin/env bash
# Builds the image for shared.sh, and prints its folder. Needs root, and the laboratory's usual image for Xen and the kernel.
#
# Domain-0 is a real Debian on the server's disk (root.disk), with the units of systemd, udev, Xen and all storage clients.
# With RELEASE=13, Xen and the kernel of Domain-0 come from that release too. The guest keeps the usual kernel.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
. "$here/../settings.sh"
case $RELEASE in
  12) xen=4.17 ;;
  13) xen=4.20 ;;
  *) refuse "The release of Debian is 12 or 13, not '$RELEASE'." ;;
esac
make_debian=$lab/../../../Deploy/make-debian.sh
packages=systemd-sysv,udev,dbus,kmod,procps,iproute2,socat,busybox-static,xen-utils-$xen,nftables,e2fsprogs,libsqlite3-0,qemu-utils
packages+=,bubblewrap,zstd,xorriso,restic,openssh-client,fuse3,nbd-client,dnsmasq-base,ethtool
packages+=,nfs-common,netbase,cifs-utils,smbclient,open-iscsi,multipath-tools,lvm2,ceph-common,mdadm,thin-provisioning-tools
cache=$SHARED_CACHE
digest() { cat "$@" | sha256sum | cut -c1-12; }
debian=$cache/debian-$(digest <(echo $packages) <(grep -E '^(linux-image|xen-)' "$IMAGE/packages"))
out=$cache/image-$(digest <(echo "$debian") "$here"/{build-image.sh,at-boot,guest} "$lab/Domain-0/lab-session")
mkdir -p "$cache"
exec 9>"$cache/lock"
flock 9
[ ! -e "$out/complete" ] || { echo "$out"; exit; }

if [ ! -e "$debian" ]; then
  rm -rf --one-file-system "$cache"/debian-*
  "$make_debian" "$RELEASE" "$debian" --variant=essential --dpkgopt=force-unsafe-io \
    --dpkgopt='path-exclude=/usr/share/'{doc,locale,man,info}'/*' --include=$packages
fi
if [ "$RELEASE" = 12 ]; then
  IFS='=' read -r kernel version < <(grep '^linux-image-[0-9]' "$IMAGE/packages")
  release=${kernel#linux-image-}
  modules() { dpkg-deb --fsys-tarfile "$OVM_XEN_LAB/packages/${kernel}_${version}_amd64.deb"; }
else
  boot=$debian-boot
  [ -e "$boot" ] || "$make_debian" "$RELEASE" "$boot" --mode=chrootless --variant=extract --include=linux-image-amd64,xen-hypervisor-$xen-amd64
  release=$(ls "$boot/usr/lib/modules")
  modules() { tar -c -C "$boot/usr" ./lib/modules; }
fi
if [ ! -e "$debian/lib/modules/$release/modules.dep" ]; then
  modules | tar -x -C "$debian" --keep-directory-symlink --exclude={sound,gpu,media,wireless,ethernet,usb,iio,staging} ./lib/modules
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
# The agent has this weight. With less, udev gets so little of the only CPU that a LUN needs minutes to appear.
printf '[Service]\nWatchdogSec=0\nCPUWeight=1000\n' | put etc/systemd/system/service.d/slow.conf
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
    name=$(basename "$file" .xz)
    xz -dcf "$file" >"$ramdisk/$name"
    strip -g "$ramdisk/$name"
    echo "/busybox insmod /$name"
  done
  printf '%s\n' '/busybox mount -t devtmpfs dev /dev' '/busybox mount -t ext4 -o noatime /dev/vda /root' \
    'exec /busybox switch_root /root /usr/bin/at-boot'
} | install /dev/stdin "$ramdisk/init"
(cd "$ramdisk" && find . | cpio -o -H newc --quiet) >"$out/dom0.cpio"
{ cat "$IMAGE/guest.cpio.gz"; echo guest | cpio -o -H newc --quiet -D "$here" | gzip; } >"$out/guest.cpio.gz"
cp "$IMAGE"/{xen,vmlinux} "$out/"
if [ "$RELEASE" != 12 ]; then
  gzip -dc "$boot/boot/xen-$xen-amd64.gz" >"$out/xen"
  cp "$boot/boot/vmlinuz-$release" "$out/dom0.vmlinuz"
fi
rm -rf --one-file-system "$root" "$ramdisk"
touch "$out/complete"
echo "$out"

#!/usr/bin/env bash
# Adds the files for passthrough.sh to the image of build-image.sh.
#
#   dom0-passthrough.cpio      Domain-0 with the device model, systemd, pciback, and the drivers for NVMe and USB disks
#   guest-passthrough.cpio.gz  the tiny guest with these drivers, pcifront and /copy
#
# In both, `drivers NAME...` loads these modules.
set -euo pipefail
. "$(dirname "$0")/settings.sh"
[ ! "$IMAGE/dom0-passthrough.cpio" -nt "$0" ] || exit 0

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
package=$(grep '^linux-image-[0-9]' "$IMAGE/packages")
dpkg-deb --fsys-tarfile "$OVM_XEN_LAB/packages/${package/=/_}_amd64.deb" | tar -x -C "$work" --wildcards \
  './lib/modules/*/kernel/'{crypto,lib,block,drivers/{nvme,usb,scsi,pci,xen}}
release=$(ls "$work/lib/modules")
depmod -b "$work" "$release" 2>/dev/null

into=$work/tree
mkdir -p "$into"/{drivers,usr/sbin}
for name in nvme xhci-pci usb-storage sd_mod xen-pcifront xen-pciback; do
  modprobe -d "$work" -S "$release" --show-depends $name | awk '$1 == "insmod" && !seen[$2]++ { print $2 }' | while read -r file; do
    strip -g -o "$into/drivers/${file##*/}" "$file"
    echo "/drivers/${file##*/}"
  done > "$into/drivers/$name"
done
install /dev/stdin "$into/usr/sbin/drivers" <<'SCRIPT'
#!/bin/sh
for name; do
  while read -r file; do insmod "$file" 2>/dev/null || true; done < "/drivers/$name"
done
SCRIPT
# A first process for the guest. It loads the modules in its arguments, and keeps copying the first block of each disk to the second one.
install /dev/stdin "$into/copy" <<'SCRIPT'
#!/bin/sh
export PATH=/usr/sbin:/usr/bin
mount -t proc proc /proc
mount -t devtmpfs dev /dev
echo "GUEST loads $*"
drivers "$@"
while :; do
  for disk in /dev/nvme0n1 /dev/sda; do
    [ ! -b $disk ] || dd if=$disk of=$disk bs=4096 count=1 seek=1 iflag=direct conv=notrunc,fsync status=none
  done
  sleep 2
done
SCRIPT
pack() { (cd "$into" && find . | LC_ALL=C sort | cpio -o -H newc --quiet -R 0:0); }
{ gzip -dc "$IMAGE/guest.cpio.gz"; pack; } | gzip > "$IMAGE/guest-passthrough.cpio.gz"

# The agent must load pciback itself.
install /dev/stdin "$into/usr/sbin/modprobe" <<'SCRIPT'
#!/bin/sh
[ "$1" != xen-pciback ] || exec drivers "$1"
exec busybox modprobe "$@"
SCRIPT
# Both images begin with dom0.cpio.
{ cat "$IMAGE/dom0-hvm.cpio"; tail -c +$(($(stat -c %s "$IMAGE/dom0.cpio") + 1)) "$IMAGE/dom0-systemd.cpio"; pack; } > "$work/dom0"
mv "$work/dom0" "$IMAGE/dom0-passthrough.cpio"

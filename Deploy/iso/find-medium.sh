# Replaces the search of live-boot, which mounts each disk while it waits for the medium. That can replay the journal of a shared LUN.
# live-boot calls find_livefs once a second, and sets $mountpoint.

# A guest can write our label to its USB disk. So only the two images are taken, and their copies must have the digests of the ramdisk.
load_images() (
  cd "$mountpoint/live" || exit
  cp /run/ovm-medium/live/installer.squashfs /run/ovm-medium/live/filesystem.squashfs . || exit
  sha256sum -c /etc/ovm-images.sha256 >/dev/null 2>&1
)

find_livefs() {
  local device
  mkdir -p /run/ovm-medium /run/ovm-tried
  for device in /dev/ovm-media/*; do
    [ -b "$device" ] && [ ! -e "/run/ovm-tried/${device##*/}" ] || continue
    mount -t iso9660 -o ro "$device" /run/ovm-medium || continue
    touch "/run/ovm-tried/${device##*/}"
    echo "Loading the installer from ${device##*/}" >&2
    mount -t tmpfs -o size=1g images "$mountpoint"
    mkdir "$mountpoint/live"
    if load_images; then
      umount /run/ovm-medium
      echo "$mountpoint"
      return 0
    fi
    umount /run/ovm-medium
    umount "$mountpoint"
    echo "The medium ${device##*/} is damaged, or has another installer. If it is yours, write the ISO file to it again." >&2
  done
  return 1
}

#!/usr/bin/env bash
# Builds the UEFI firmware for HVM machines: OVMF for Xen (OvmfXen), from the source of Debian 13's package edk2 with Debian's patches.
# Debian's own package ovmf has no firmware that works on Xen.
#
#   make-firmware.sh FILE     the package has this file as /usr/lib/ovm/uefi.fd. The licences go to FILE.copyright.
#
# The build takes some minutes. Its result is kept in ~/.cache/ovm-firmware, until Debian's source or one of our two files changes.
set -euo pipefail
out=$(realpath -m "${1:?FILE}")
here=$(cd "$(dirname "$0")" && pwd)
cache=${XDG_CACHE_HOME:-$HOME/.cache}/ovm-firmware
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
fail() { echo "$*" >&2; exit 1; }

# apt gets its own lists, so this computer's lists do not change.
mkdir -p lists/partial "$cache" "${out%/*}"
key='[signed-by=/usr/share/keyrings/debian-archive-keyring.gpg]'
printf '%s\n' "deb-src $key http://deb.debian.org/debian trixie main" \
  "deb-src $key http://deb.debian.org/debian-security trixie-security main" > sources.list
apt=(-qq -o "Dir::Etc::SourceList=$work/sources.list" -o Dir::Etc::SourceParts=/nonexistent -o "Dir::State::Lists=$work/lists"
  -o "Dir::Cache=$work" -o Acquire::Retries=3 -o APT::Sandbox::User=root)
apt-get "${apt[@]}" update
version=$(apt-get "${apt[@]}" --print-uris --diff-only source edk2 | sed -n 's/.* edk2_\(.*\)\.debian\.tar.*/\1/p')
[ -n "$version" ] || fail "apt did not find the source of edk2 in Debian 13."
built=$cache/$version-$(cat "$here/make-firmware.sh" "$here/firmware/BootOrder.c" | sha256sum | cut -c1-16).fd

# change FILE SCRIPT: edits a file of the source with sed. It fails if nothing changes, because the source is then not the expected one.
change() {
  sed -E -i.before "$2" "$1"
  ! cmp -s "$1" "$1.before" || fail "The edit '$2' does not fit $1 of edk2 $version. Adapt Deploy/make-firmware.sh."
}

prepare() {
  for part in --tar-only --diff-only; do apt-get "${apt[@]}" --download-only $part source edk2 >/dev/null; done
  mkdir source
  tar -xf edk2_*.orig.tar.* -C source --strip-components=1
  tar -xf edk2_*.debian.tar.* -C source
  cd source
  for name in $(grep -v '^#' debian/patches/series); do patch -s -p1 < "debian/patches/$name"; done

  local manager=OvmfPkg/Library/PlatformBootManagerLib
  cp "$here/firmware/BootOrder.c" $manager/
  change $manager/BdsPlatform.c 's|^#include "BdsPlatform.h"|&\n#include "BootOrder.c"|'
  change $manager/BdsPlatform.c 's|SetBootOrderFromQemu \(\);|SetBootOrderOfOvm ();|'
  # OVMF would write its variables to the file NvVars on the guest's first disk, but not those that the operating system sets.
  change $manager/BdsPlatform.c '/^ +PlatformBdsRestoreNvVarsFromHardDisk \(\);/d'
  for file in OvmfPkg/OvmfXen.{dsc,fdf}; do
    # Xen's disk driver would show each disk twice, and would wait for ever for a CD of a restricted device model.
    # The driver for the emulated SCSI controller takes its place, so the firmware finds the same disks as the BIOS.
    change $file 's|XenPvBlkDxe/XenPvBlkDxe|LsiScsiDxe/LsiScsiDxe|'
    change $file '/XenBusDxe.inf|XenIoPciDxe.inf/d'
    # Only TCP needs this module, and it would bring OpenSSL in.
    change $file '/Hash2DxeCrypto.inf/d'
  done
  # The disk driver expects 260 bytes, but its command INQUIRY can ask only for 255. The driver of the SCSI controller takes the shorter
  # answer for an error, and then finds no disk.
  change MdeModulePkg/Bus/Scsi/ScsiDiskDxe/ScsiDisk.c 's|(InquiryDataLength += )sizeof \(EFI_SCSI_SUPPORTED_VPD_PAGES_VPD_PAGE\)|\1255|'
  # Each interrupt writes the unchanged register CR8 back. The laboratory's emulator crashes on that if another interrupt waits.
  change UefiCpuPkg/Library/CpuExceptionHandlerLib/X64/ExceptionHandlerAsm.nasm '/mov +cr8, rax/d'
}

# Debian also removes the protocol for memory attributes, because older versions of shim and GRUB crash with it.
compile() {
  make -C BaseTools/Source/C -j"$(nproc)" || return
  # Each build must give the same file. edk2 would draw random stack cookies, which everybody can read in the package anyway.
  mkdir -p Build/OvmfXen/RELEASE_GCC5
  echo "[$((0x7f0a0d00))]" >Build/OvmfXen/RELEASE_GCC5/StackCookieValues32.json
  echo "[$((0x5c3e91b7ff0a0d00))]" >Build/OvmfXen/RELEASE_GCC5/StackCookieValues64.json
  env -u WORKSPACE -u EDK_TOOLS_PATH -u CONF_PATH PYTHON_COMMAND=python3 PYTHONHASHSEED=0 LC_ALL=C.UTF-8 TZ=UTC \
    SOURCE_DATE_EPOCH="$(stat -c %Y debian/changelog)" \
    bash -c 'options=("$@"); set --; . ./edksetup.sh && build "${options[@]}"' build \
    -a X64 -t GCC5 -b RELEASE -p OvmfPkg/OvmfXen.dsc -n "$(nproc)" -D NETWORK_ISCSI_ENABLE=FALSE --pcd PcdUninstallMemAttrProtocol=TRUE \
    --pcd "PcdFirmwareVersionString=L$version+ovm\\0"
}

if [ ! -e "$built" ]; then
  echo "Building the UEFI firmware from edk2 $version"
  prepare
  compile > "$work/log" 2>&1 \
    || { tail -30 "$work/log" >&2; fail "The firmware could not be built. Run Deploy/install-packages.sh firmware."; }
  cp debian/copyright "$built.copyright"
  cp Build/OvmfXen/RELEASE_GCC5/FV/OVMF.fd "$built.$$"
  mv "$built.$$" "$built"
fi
install -m 644 "$built" "$out"
install -m 644 "$built.copyright" "$out.copyright"

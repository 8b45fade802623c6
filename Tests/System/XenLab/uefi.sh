#!/usr/bin/env bash
# A UEFI machine is imported from an OVA, and must reach its boot loader: after the first start, a stop, a reset and a resume.
#
#   uefi.sh PROGRAM     exit status 0: success; 1: a step failed; 77: this machine cannot run the test, and the output says why
#
# The loader is Debian's GRUB. As after Debian's installer, it is only at \EFI\debian\grubx64.efi, and no boot entry names it.
program=$(realpath "${1:?PROGRAM}")
servers=1
export TOOLS=1 MEMORY=1536 DOM0_MEMORY=896 SLOWDOWN=${SLOWDOWN:-4}
. "$(dirname "$0")/agent-steps.sh"
grub=/usr/lib/grub/x86_64-efi/monolithic/grubx64.efi
[ -e $grub ] && command -v mformat >/dev/null || skip "GRUB for UEFI or mtools is missing. Run Deploy/install-packages.sh uefi as root."

# file_system FILE LOADER WORD: makes a FAT file system of 14 MiB with GRUB at the path LOADER. GRUB repeats WORD on the console.
file_system() {
  local tree=$work/tree-$3
  mkdir -p "$tree/EFI/debian" "$tree/${2%/*}"
  cp $grub "$tree/$2"
  echo "while true; do echo LOADER-$3; sleep 2; done" > "$tree/EFI/debian/grub.cfg"
  mformat -C -i "$1" -T 28672 -h 2 -s 32 ::
  mcopy -s -i "$1" "$tree/EFI" ::
}
# disk NAME LOADER: makes the file NAME.img, a GPT disk with such a file system as its EFI system partition.
disk() {
  file_system "$work/$1.fat" "$2" "$1"
  truncate -s 16M "$work/$1.img"
  printf 'label: gpt\nstart=2048, size=28672, type=uefi\n' | sfdisk -q "$work/$1.img"
  dd if="$work/$1.fat" of="$work/$1.img" bs=1M seek=1 conv=notrunc status=none
}
item() { printf '<Item>'; printf '<rasd:%s>%s</rasd:%s>' $(for pair; do echo "${pair%%=*} ${pair#*=} ${pair%%=*}"; done); echo '</Item>'; }
appliance() {
  qemu-img convert -f raw -O vmdk -o subformat=streamOptimized "$work/debian.img" "$work/disk1.vmdk"
  cat > "$work/debian.ovf" <<OVF
<?xml version="1.0" encoding="UTF-8"?>
<Envelope xmlns="http://schemas.dmtf.org/ovf/envelope/1" xmlns:ovf="http://schemas.dmtf.org/ovf/envelope/1"
    xmlns:rasd="http://schemas.dmtf.org/wbem/wscim/1/cim-schema/2/CIM_ResourceAllocationSettingData"
    xmlns:vmw="http://www.vmware.com/schema/ovf">
  <References><File ovf:href="disk1.vmdk" ovf:id="file1" ovf:size="$(stat -c %s "$work/disk1.vmdk")"/></References>
  <DiskSection><Info/><Disk ovf:capacity="$((16 << 20))" ovf:diskId="disk1" ovf:fileRef="file1"
    ovf:format="http://www.vmware.com/interfaces/specifications/vmdk.html#streamOptimized"/></DiskSection>
  <NetworkSection><Info/><Network ovf:name="VM Network"/></NetworkSection>
  <VirtualSystem ovf:id="debian"><Info/><Name>debian</Name>
    <VirtualHardwareSection><Info/>
      $(item InstanceID=1 ResourceType=3 VirtualQuantity=1)
      <Item><rasd:AllocationUnits>byte * 2^20</rasd:AllocationUnits><rasd:InstanceID>2</rasd:InstanceID>
        <rasd:ResourceType>4</rasd:ResourceType><rasd:VirtualQuantity>256</rasd:VirtualQuantity></Item>
      $(item Address=0 InstanceID=3 ResourceSubType=lsilogic ResourceType=6)
      $(item AddressOnParent=0 HostResource=ovf:/disk/disk1 InstanceID=4 Parent=3 ResourceType=17)
      <Item><rasd:Connection>VM Network</rasd:Connection><rasd:InstanceID>5</rasd:InstanceID>
        <rasd:ResourceSubType>E1000</rasd:ResourceSubType><rasd:ResourceType>10</rasd:ResourceType></Item>
      <vmw:Config ovf:required="false" vmw:key="firmware" vmw:value="efi"/>
    </VirtualHardwareSection>
  </VirtualSystem>
</Envelope>
OVF
  tar -C "$work" --format=ustar -cf "$work/debian.ova" debian.ovf disk1.vmdk
}
# reaches NAME WORD: waits for a loader on the machine's serial console. It must be the one with this word.
reaches() {
  local end=$((SECONDS + PATIENCE))
  # The console ends with its input, and a key could open the firmware's menu. So the input is a pipe that nobody writes to.
  [ -p "$work/keys" ] || mkfifo "$work/keys"
  : > "$work/console"
  # Each connection is short, because the client takes the slow clock of a silent server for a lost connection.
  until [ "$(grep -ac LOADER- "$work/console")" -ge 3 ] || [ $SECONDS -ge $end ]; do
    timeout 15 "$program" vm console "$1" --pool "$work/pool.json" >> "$work/console" 2>&1 <>"$work/keys" || sleep 0.5
  done
  grep -a -o -m1 "LOADER-$2" "$work/console" || { tail -5 "$work/console" | cat -v; return 1; }
}
# boots NAME WORD LINES: a new machine with these lines must reach the loader with this word. The machine is deleted afterwards.
boots() {
  printf 'name = "%s"\ntype = "hvm"\nfirmware = "uefi"\nmemory = 256\nserial = "pty"\n%s\n' "$1" "$3" > "$work/$1.cfg"
  pool vm create -f "$work/$1.cfg"
  pool vm start "$1"
  local status=0
  reaches "$1" "$2" > "$work/reached" || status=$?
  pool vm stop "$1" --force --yes
  pool vm delete "$1" --yes
  cat "$work/reached"
  return $status
}

needs "the firmware is built" '../../../Deploy/make-firmware.sh "$work/uefi.fd"'
needs "the disks and the OVA are made" 'disk debian EFI/debian/grubx64.efi; appliance
  disk windows EFI/Microsoft/Boot/bootmgfw.efi; disk standard EFI/BOOT/BOOTX64.EFI
  mkdir "$work/cd"; file_system "$work/cd/efi.img" EFI/BOOT/BOOTX64.EFI installer; cp -r "$work/tree-installer/EFI" "$work/cd/"
  xorriso -as mkisofs -quiet -R -o "$work/installer.iso" -e efi.img -no-emul-boot "$work/cd" 2>&1; truncate -s 16M "$work/empty.img"'
needs "a server boots" './boot.sh up 1; free_clocks; in_dom0 "modprobe tun"'
needs "the program is copied" './run-binary.sh 1 "$program" --version
  ./copy-in.sh 1 "$work"/{windows,standard,empty}.img "$work/installer.iso" /disk'
needs "a pool is created" found
needs "the agent starts" 'start_agent; in_dom0 "mkdir /disk/repository"; pool storage create /disk/repository
  until_true $PATIENCE "pool storage ls | grep -w ready"'
needs "the OVA is imported" 'pool vm import "$work/debian.ova" --name debian --map-network "VM Network=xenbr0"
  pool vm show debian --config | grep -E "uefi|ovmf"'
step "without the firmware: no start" 'if pool vm start debian; then exit 1; fi
  of debian cause | grep -o /usr/lib/ovm/uefi.fd | head -1 | grep .'
needs "with the firmware: it starts" './copy-in.sh 1 "$work/uefi.fd" /usr/lib/ovm; rests debian
  is debian PoweredOff || pool vm reset-status debian; pool vm start debian'
step "it reaches its loader" 'reaches debian debian'
step "its device model is restricted" 'in_dom0 "grep \"^Uid:.*$((131072 + $(domain debian)))\" /proc/\$(device_models)/status"'
long "again after a stop and a start" 'pool vm stop debian --force --yes; pool vm start debian; reaches debian debian'
long "again after a reset" 'a=$(domain debian); pool vm reboot debian --force --yes; rests debian; [ "$(domain debian)" != "$a" ]
  reaches debian debian'
long "it goes on after a suspend" 'pool vm suspend debian; becomes debian Suspended; pool vm resume debian; reaches debian debian'
long "its disk is unchanged" 'pool vm stop debian --force --yes
  path=$(pool vm show debian --config | grep -oE "/disk/repository/[A-Za-z0-9/._-]+")
  in_dom0 "sha256sum < $path" | grep -F "$(sha256sum < "$work/debian.img")"'
cd='"/disk/installer.iso,raw,hdc,r,devtype=cdrom"'
long "the path of Windows, before a CD" 'boots first windows \
  "disk = [\"/disk/windows.img,raw,xvda,w\", \"/disk/standard.img,raw,xvdb,w\", $cd]"'
long "the CD first, with boot = dc" 'boots second installer "boot = \"dc\"; disk = [\"/disk/standard.img,raw,xvda,w\", $cd]"'
long "the CD, if the disk is empty" 'boots third installer "disk = [\"/disk/empty.img,raw,xvda,w\", $cd]"'
long "the standard path, on a SCSI disk" 'boots fourth standard "disk = [\"/disk/standard.img,raw,sda,w\"]"'

echo "$failures failures, $SECONDS s"
[ $failures = 0 ]

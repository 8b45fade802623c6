import ServerEnvironment

/// The script with which libxl attaches raw disks, instead of Xen's script `block`.
///
/// It puts a loop device with direct I/O on a file, and a device-mapper device `ovm.disk.DOMAIN.DEVICE` on that, or on a block device. So
/// Domain-0 caches no write of a guest, and the agent can hold all writes of a guest for a moment.
package enum HotplugScript {
    /// /run forbids programs.
    package static let path = "/var/lib/xen/ovm-disk"

    /// Gives the script to the disks that blkback serves, and writes it if one of them needs it.
    static func serve(_ disks: inout [DiskPlan], _ what: String) throws(XenFailure) {
        let served = disks.indices.filter { disks[$0].isServedByKernel }
        guard !served.isEmpty else { return }
        do throws(FileFailure) { try InstalledScript(path: path, text: text).install() } catch {
            throw XenFailure(what, reason: error.reason)
        }
        for index in served { disks[index].script = path }
    }

    package static let text = #"""
        #!/bin/bash
        # Written by the ovm agent: see DESIGN.md of XenAdapter.
        PATH=/usr/sbin:/usr/bin:/sbin:/bin
        shopt -s nullglob
        name=${XENBUS_PATH#backend/vbd/}
        name=ovm.disk.${name//\//.}

        fail() {
          xenstore-write "$XENBUS_PATH/hotplug-error" "${1:0:1000}" "$XENBUS_PATH/hotplug-status" error
          exit 1
        }
        # mapping FOLDER PATTERN: finds a device of this name on the block device with this folder of sysfs.
        mapping() {
          local found
          for mapped in "$1"/holders/dm-*; do
            read -r found <"$mapped/dm/name" && [[ $found == $2 ]] && return 0
          done 2>/dev/null
          return 1
        }
        # The pool knows its own guests. These two find the others, and loop devices that an operator has made.
        find_file_user() {
          local file readonly
          for file in $(grep -lxF -- "$path" /sys/block/loop*/loop/backing_file /dev/null 2>/dev/null); do
            user=${file%/loop/backing_file}
            read -r readonly <"$user/ro" && [ "$mode$readonly" != r1 ] && ! mapping "$user" 'ovm.*' && return 0
          done 2>/dev/null
          return 1
        }
        find_device_user() {
          local file other
          for file in $(grep -lx "$number" /sys/bus/xen-backend/devices/vbd-*/physical_device /dev/null 2>/dev/null); do
            user=${file%/physical_device}
            read -r other <"$user/mode" && [ "$mode$other" != rr ] && return 0
          done 2>/dev/null
          return 1
        }
        # A domain that has just ended may still be closing the disk.
        require_unused() {
          for _ in {1..10}; do
            "$1" || return 0
            sleep 0.5
          done
          fail "$path is in use outside the pool (${user##*/}). Look for its user with 'xl list' and 'losetup'."
        }
        # Prints a loop device or an error, and waits for the script's end. It has its own process, because libxl kills a late script.
        lend_loop() {
          trap "" PIPE
          # By this limit, udev and LVM know the disk of a guest.
          local options="$access --find --show --sizelimit \#(GuestBlockDevices.loopMark)"
          # A file system in memory has no direct I/O.
          loop=$(losetup $options --sector-size 512 --direct-io=on "$path" 2>/dev/null) \
            || loop=$(losetup $options "$path" 2>&1)
          echo "$loop"
          read -r _
          # The kernel removes a loop device that is in use when its last user has gone.
          [[ $loop != /dev/loop* ]] || losetup --detach "$loop"
        }

        if [ "$1" = remove ]; then
          # blkback closes the device after this script. The loop device goes with it.
          dmsetup remove --noudevsync --deferred "$name" 2>/dev/null
          exit 0
        fi

        values=$(xenstore-read -R "$XENBUS_PATH/mode" "$XENBUS_PATH/params") || fail "xenstore has no disk $XENBUS_PATH."
        mode=${values:0:1} path=${values:1} access= loop=
        [ "$mode" = w ] || access=-r
        if [ -b "$path" ]; then
          number=$(stat -Lc %t:%T "$path")
          require_unused find_device_user
          below=/sys/dev/block/$((16#${number%:*})):$((16#${number#*:}))
        elif [ -f "$path" ]; then
          path=$(readlink -f "$path")
          require_unused find_file_user
          coproc lend_loop
          trap 'echo >&"${COPROC[1]}"; wait' EXIT
          read -r loop <&"${COPROC[0]}"
          [[ $loop == /dev/loop* ]] || fail "$loop"
          below=/sys/block/${loop##*/}
        else
          fail "$path does not exist, or is neither a file nor a block device."
        fi

        read -r sectors <"$below/size" && read -r number <"$below/dev" && [ "$sectors" -gt 0 ] || fail "$path is empty."
        # LVM takes a device with such a UUID for a logical volume, and does not look for the guest's volume groups on it.
        create() { dmsetup create $access --noudevsync --uuid "LVM-$name" --table "0 $sectors linear $number 0" "$name" 2>&1; }
        # An interrupted attachment may have left a device with this name.
        words=$(create) || { dmsetup remove --noudevsync --retry "$name" && words=$(create); } \
          || fail "$path cannot be attached. Is it mounted in Domain-0? ${words%%$'\n'*}"
        mapping "$below" "$name" && IFS=: read -r major minor <"$mapped/dev" || fail "The device $name has disappeared."
        printf -v number %x:%x "$major" "$minor"
        xenstore-write "$XENBUS_PATH/physical-device" "$number" "$XENBUS_PATH/physical-device-path" "/dev/${mapped##*/}" \
          "$XENBUS_PATH/hotplug-status" connected

        """#
}

extension DiskPlan {
    /// libxl cannot change the medium of a drive that has a script.
    fileprivate var isServedByKernel: Bool {
        format == .raw && !isCDROM && script == nil && backendDomain == nil && backend == .phy && specification != "virtio"
            && path?.hasPrefix("/") == true
    }
}

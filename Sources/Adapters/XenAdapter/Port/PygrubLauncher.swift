/// The program that libxl starts instead of pygrub. It lets pygrub read the guest's disk, and then becomes pygrub.
///
/// A restricted pygrub drops its rights before it opens the disk, but only root may open a block device. So pygrub gets a second node of
/// that device, which everybody may read. Only pygrub's own mount namespace has this node, and the node ends with the namespace.
///
/// The guest writes the partition table and the menu that pygrub reads. So pygrub gets at most 512 MiB and 30 s of a CPU.
package enum PygrubLauncher {
    /// The same folder as that of `DeviceModelLauncher`.
    package static let path = "/var/lib/xen/ovm-pygrub"

    package static let text = """
        #!/bin/sh
        # Written by the ovm agent: see DESIGN.md of XenAdapter.
        set -e
        ulimit -v 524288
        ulimit -t 30
        echo 1000 > /proc/self/oom_score_adj
        pygrub=/usr/lib/xen-\(XenLibraryNames.release)/bin/pygrub
        for disk; do :; done
        [ -b "$disk" ] || exec $pygrub "$@"
        [ "$1" = --unshared ] || exec unshare -m "$0" --unshared "$@"
        shift
        numbers=$(stat -L -c '0x%t 0x%T' "$disk")
        mount -t tmpfs -o mode=700 none /mnt
        mknod -m 444 /mnt/disk b $((${numbers% *})) $((${numbers#* }))
        for argument; do
          shift
          [ "$argument" != "$disk" ] || argument=/mnt/disk
          set -- "$@" "$argument"
        done
        exec $pygrub "$@"

        """

    /// Returns the program that libxl must start for the boot loader of a plan.
    static func program(for bootloader: String?) -> String? { bootloader == "pygrub" ? path : bootloader }

    /// Writes the program if this boot loader needs it, unless it is there.
    static func install(for bootloader: String?) throws(FileFailure) {
        guard program(for: bootloader) == path else { return }
        try InstalledScript(path: path, text: text).install()
    }
}

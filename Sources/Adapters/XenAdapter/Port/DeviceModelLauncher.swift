import Glibc
import Synchronization

/// The program that libxl starts instead of a restricted device model. It changes two things, and then becomes the device model.
///
/// - After a resume or a migration, QEMU opens each disk once more when the guest may write to it. A restricted QEMU cannot reach the path
///   any more. Without `auto-read-only`, it opens the disk for writing at its start.
/// - libxl lets a restricted device model write only the first 256 KiB of any file. Linux ends the process when the guest writes beyond
///   that, for example while it boots. So there is no limit if a disk is a file.
package struct DeviceModelLauncher: Sendable {
    /// This folder exists wherever Xen is installed, and the agent may write there. /run forbids programs.
    package static let standard = DeviceModelLauncher(path: "/var/lib/xen/ovm-device-model")

    package let path: String

    package init(path: String) { self.path = path }

    package static let text = """
        #!/bin/sh
        # Written by the ovm agent: see DESIGN.md of XenAdapter.
        for argument; do
          shift
          case $argument in
            file=/dev/*) argument=$argument,auto-read-only=off ;;
            file=*) argument=$argument,auto-read-only=off; ulimit -f unlimited ;;
          esac
          set -- "$@" "$argument"
        done
        exec \(XenDomainTypes.deviceModel) "$@"

        """

    /// Several machines can start at the same time, and they share the draft.
    private static let installing = Mutex(())

    /// Writes the program, unless it is there.
    package func install() throws(FileFailure) { try Self.installing.withLock { (_) throws(FileFailure) in try write() } }

    private func write() throws(FileFailure) {
        if access(path, X_OK) == 0, isCurrent { return }
        try DraftFile(path: path, draft: path + ".new").write { (descriptor) throws(FileFailure) in
            let bytes = Array(Self.text.utf8)
            guard Glibc.write(descriptor, bytes, bytes.count) == bytes.count, fchmod(descriptor, 0o700) == 0 else {
                throw FileFailure("write \(path)", errno)
            }
        }
    }

    private var isCurrent: Bool {
        let descriptor = open(path, O_RDONLY | O_NOFOLLOW | O_CLOEXEC)
        guard descriptor >= 0 else { return false }
        defer { close(descriptor) }
        var bytes = [UInt8](repeating: 0, count: Self.text.utf8.count + 1)
        let count = read(descriptor, &bytes, bytes.count)
        return count >= 0 && bytes.prefix(count).elementsEqual(Self.text.utf8)
    }
}

/// The users of restricted device models. Domain N runs as the user with the number of this one plus N.
package enum DeviceModelUsers {
    package static let base = "xen-qemuuser-range-base"
    /// The number that Xen's documentation proposes.
    package static let firstNumber = 131_072

    /// Whether the server has these users.
    static var exist: Bool {
        var record = passwd()
        var found: UnsafeMutablePointer<passwd>?
        var buffer = [CChar](repeating: 0, count: 4_096)
        return getpwnam_r(base, &record, &buffer, buffer.count, &found) == 0 && found != nil
    }

    package static let missing = """
        The system user \(base) is missing. Xen needs that user to run QEMU with restricted rights. Create the user with \
        `adduser --system --group --no-create-home --uid \(firstNumber) \(base)`.
        """
}

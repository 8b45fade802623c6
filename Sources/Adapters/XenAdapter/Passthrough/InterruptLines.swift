import Glibc
package import PoolModel

/// Switches off the interrupt lines (INTx) of the PCI devices of a guest that does not run.
///
/// Nobody would answer such an interrupt. Xen would take it again and again, and Domain-0 could lose its network and its disks.
package struct InterruptLines: Sendable {
    /// The place of the command register, and its bit Interrupt Disable.
    private static let offset = 4
    private static let disable: UInt16 = 0x400

    private let functions: [DeviceAddress]
    private let sysfs: Sysfs

    /// - Parameter root: the folder with `run` and `sys`.
    package init(of addresses: [DeviceAddress], root: String = "") {
        functions = addresses.filter { $0.bus == .pci }
        sysfs = Sysfs(root: root)
    }

    /// The call blocks while a device is being reset.
    package func mask() {
        for function in functions {
            changeCommand(of: function) { command in
                if command & Self.disable == 0 { close(open(note(of: function), O_WRONLY | O_CREAT | O_CLOEXEC, 0o600)) }
                return command | Self.disable
            }
        }
    }

    /// A line stays off if the guest itself had switched it off.
    package func restore() {
        for function in functions where access(note(of: function), F_OK) == 0 {
            changeCommand(of: function) { $0 & ~Self.disable }
            unlink(note(of: function))
        }
    }

    private func note(of function: DeviceAddress) -> String { "\(sysfs.root)/run/xen/ovm-masked-\(function)" }

    /// A device that does not answer raises no interrupt.
    private func changeCommand(of function: DeviceAddress, _ change: (UInt16) -> UInt16) {
        let descriptor = open(sysfs.path("\(function.node)/config"), O_RDWR | O_CLOEXEC)
        guard descriptor >= 0 else { return }
        defer { close(descriptor) }
        var command: UInt16 = 0
        guard pread(descriptor, &command, 2, Self.offset) == 2, command != .max else { return }
        command = change(command)
        pwrite(descriptor, &command, 2, Self.offset)
    }
}

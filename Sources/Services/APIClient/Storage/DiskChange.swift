import APIDocuments

/// A virtual machine after a disk was attached or detached by its name.
package struct DiskChange: Sendable {
    package let changed: PoolClient.ChangedMachine
    /// The disk's name in the guest, which could have changed unnoticed: guests find their system by it. Nil if the caller has given it.
    package let note: String?

    package init(changed: PoolClient.ChangedMachine, note: String?) {
        self.changed = changed
        self.note = note
    }
}

extension PoolClient {
    /// Attaches a disk.
    ///
    /// - Parameter disk: the name of a volume, or a disk in the syntax of the vm.cfg. There, a name can replace the path.
    package func attach(_ disk: String, to machine: String, atNextStart: Bool = false) async throws(ClientError) -> DiskChange {
        guard let (name, rest) = DeviceNames.volume(in: disk) else {
            return DiskChange(changed: try await attachDisk(disk, to: machine, atNextStart: atNextStart), note: nil)
        }
        let volume = try await volume(name)
        guard volume.kind != "iso" else {
            throw .badRequest(cause: "\"\(name)\" is an ISO file. Insert it into a CD drive: `ovm vm cd insert \(machine) \(name)`.")
        }
        guard rest.isEmpty else {
            return DiskChange(changed: try await attachDisk(volume.path + rest, to: machine, atNextStart: atNextStart), note: nil)
        }
        guard let device = MachineDevices(of: try await self.machine(machine), atNextStart: atNextStart)?.freeDisk else {
            throw .badRequest(
                cause: """
                    The default device names, xvda to xvdo, are all in use. Specify another name, such as xvdz: \
                    `ovm vm disk attach \(machine) '\(name),raw,xvdz,w'`.
                    """)
        }
        let changed = try await attachDisk("\(volume.path),raw,\(device),w", to: machine, atNextStart: atNextStart)
        return DiskChange(changed: changed, note: "In the guest, the disk \"\(name)\" will be \(device).")
    }

    /// Detaches a disk.
    ///
    /// - Parameters:
    ///   - disk: its name in the guest, such as `xvdb`, or the name of its volume.
    ///   - force: removes the disk even if the guest still uses it.
    package func detach(_ disk: String, from machine: String, force: Bool, atNextStart: Bool = false) async throws(ClientError)
        -> DiskChange
    {
        let disks = MachineDevices(of: try await self.machine(machine), atNextStart: atNextStart)?.elements ?? []
        var found = disks.first { $0.device == disk }
        if found == nil, DeviceNames.volume(in: disk) != nil, let volume = try await visibleVolume(disk) {
            found = disks.first { $0.path == volume.path }
            guard found != nil else {
                throw .badRequest(
                    cause: "Disk \"\(disk)\" is not attached to \(machine). `ovm vm show \(machine)` lists the attached disks.")
            }
        }
        // An unknown name goes to the pool too: its refusal lists the disks.
        let changed = try await detachDisk(found?.device ?? disk, from: machine, force: force, atNextStart: atNextStart)
        return DiskChange(changed: changed, note: nil)
    }
}

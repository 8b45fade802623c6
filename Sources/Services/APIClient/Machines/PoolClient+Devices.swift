package import APIDocuments

/// Changes of devices. Each function returns the virtual machine, and the task if the virtual machine runs.
extension PoolClient {
    /// A virtual machine after a change, and the task of this change.
    package typealias ChangedMachine = (machine: MachineDocument, task: UInt64?)

    /// - Parameter disk: the disk in the syntax of the vm.cfg's `disk`.
    package func attachDisk(_ disk: String, to name: String, atNextStart: Bool = false) async throws(ClientError) -> ChangedMachine {
        try await change(API.attachDisk, name, query: ["atNextStart": atNextStart ? "true" : nil], body: AttachDiskRequest(disk: disk))
    }

    /// - Parameter force: removes the disk even if the guest still uses it.
    package func detachDisk(_ device: String, from name: String, force: Bool, atNextStart: Bool = false) async throws(ClientError)
        -> ChangedMachine
    {
        try await change(API.detachDisk, name, device, query: ["force": force ? "true" : nil, "atNextStart": atNextStart ? "true" : nil])
    }

    /// - Parameter path: a file or device of the virtual machine's server.
    package func insertMedium(_ path: String, into drive: String, of name: String, atNextStart: Bool = false) async throws(ClientError)
        -> ChangedMachine
    {
        try await change(
            API.insertMedium, name, drive, query: ["atNextStart": atNextStart ? "true" : nil], body: InsertMediumRequest(path: path))
    }

    package func ejectMedium(from drive: String, of name: String, atNextStart: Bool = false) async throws(ClientError) -> ChangedMachine {
        try await change(API.ejectMedium, name, drive, query: ["atNextStart": atNextStart ? "true" : nil])
    }

    /// - Parameter interface: the interface in the syntax of the vm.cfg's `vif`.
    package func attachInterface(_ interface: String, to name: String, settings: InterfaceSettingsRequest? = nil, atNextStart: Bool = false)
        async throws(ClientError)
        -> ChangedMachine
    {
        var request = AttachInterfaceRequest(interface: interface)
        request.settings = settings
        return try await change(API.attachInterface, name, query: ["atNextStart": atNextStart ? "true" : nil], body: request)
    }

    /// - Parameters:
    ///   - interface: the MAC address, or the position in the list of interfaces.
    ///   - force: removes the interface without asking the guest.
    package func detachInterface(_ interface: String, from name: String, force: Bool, atNextStart: Bool = false) async throws(ClientError)
        -> ChangedMachine
    {
        try await change(
            API.detachInterface, name, interface, query: ["force": force ? "true" : nil, "atNextStart": atNextStart ? "true" : nil])
    }
}

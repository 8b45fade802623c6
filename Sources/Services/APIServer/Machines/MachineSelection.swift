import APIDocuments
import PoolModel
import PoolRequests
import PoolStateMachine
import PoolViews
import VMConfigFile

/// The filter of a list of virtual machines. A machine must have all the tags, and one value of each other list that is not empty.
struct MachineSelection: Sendable {
    private let patterns: [NamePattern]
    private let uuids: [UniqueIdentifier]
    private let tags: [TagSelector]
    private let statuses: [MachineStatus]
    private let servers: [ServerName]
    private let addresses: [(ip: IPAddress?, mac: UInt64?)]

    init(_ request: APIRequest) throws(APIRefusal) {
        patterns = request.values(of: "name").map { NamePattern($0) }
        uuids = request.values(of: "name").compactMap { UniqueIdentifier($0) }
        addresses = try request.values(of: "address").map { (text) throws(APIRefusal) -> (ip: IPAddress?, mac: UInt64?) in
            let (ip, mac) = (IPAddress(text), MACAddress(text)?.value)
            guard ip != nil || mac != nil else { throw .badValue("address", text, expected: "an IP address or a MAC address") }
            return (ip, mac)
        }
        tags = try request.values(of: "tag").map { (text) throws(APIRefusal) in
            guard let selector = TagSelector(text) else { throw .badValue("tag", text, expected: "KEY or KEY=VALUE") }
            return selector
        }
        statuses = try request.values(of: "status").map { (text) throws(APIRefusal) in
            let words = MachineStatus.allCases.map(\.rawValue).joined(separator: ", ")
            guard let status = MachineStatus(rawValue: text) else { throw .badValue("status", text, expected: "one of \(words)") }
            return status
        }
        servers = try request.values(of: "server").map { (text) throws(APIRefusal) in
            guard let name = ServerName(text) else {
                throw .badValue("server name", text, expected: "1 to 63 characters (A-Z a-z 0-9 . _ -), beginning with a letter or digit")
            }
            return name
        }
    }

    /// Returns the selected machines, in no particular order.
    func machines(of state: PoolView) throws(APIRefusal) -> [StoredMachine] {
        guard !servers.isEmpty else { return state.storedMachines.filter { includes($0) } }
        // A machine that migrates can be on two of the servers.
        var found: Set<VirtualMachineID> = []
        for server in servers {
            let id: ServerID = try state.server(atPath: server.text).id
            found.formUnion(state.machines(on: id).map(\.id))
        }
        return found.compactMap { state.storedMachine($0) }.filter { includes($0) }
    }

    private func includes(_ stored: StoredMachine) -> Bool {
        guard statuses.isEmpty || statuses.contains(stored.status) else { return false }
        guard patterns.isEmpty || uuids.contains(stored.machine.uuid) || patterns.contains(where: { $0.matches(stored.machine.name.text) })
        else { return false }
        guard addresses.isEmpty || addresses.contains(where: { Self.has($0, stored.machine) }) else { return false }
        return tags.allSatisfy { tag in
            guard let value = stored.machine.tags[tag.key] else { return false }
            return tag.value == nil || tag.value == value
        }
    }

    private static func has(_ address: (ip: IPAddress?, mac: UInt64?), _ machine: VirtualMachine) -> Bool {
        if let ip = address.ip { return machine.addresses.contains(ip) }
        return machine.requirements.interfaces.contains { $0.address == address.mac }
    }
}

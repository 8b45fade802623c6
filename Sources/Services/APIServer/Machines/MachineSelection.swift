import APIDocuments
import PoolModel
import PoolRequests
import PoolStateMachine
import PoolViews
import VMConfigFile

/// The filter of a list of virtual machines: a name pattern, a tag, a status, a server and an address. All given conditions must match.
struct MachineSelection: Sendable {
    private let pattern: NamePattern?
    private let uuid: UniqueIdentifier?
    private let tag: TagSelector?
    private let status: MachineStatus?
    private let server: ServerName?
    private let address: (ip: IPAddress?, mac: UInt64?)?

    init(_ request: APIRequest) throws(APIRefusal) {
        pattern = request.query["name"].map { NamePattern($0) }
        uuid = request.query["name"].flatMap { UniqueIdentifier($0) }
        address = try request.query["address"].map { (text) throws(APIRefusal) in
            let (ip, mac) = (IPAddress(text), MACAddress(text)?.value)
            guard ip != nil || mac != nil else { throw .badValue("address", text, expected: "an IP address or a MAC address") }
            return (ip, mac)
        }
        tag = try request.query["tag"].map { (text) throws(APIRefusal) in
            guard let selector = TagSelector(text) else { throw .badValue("tag", text, expected: "KEY or KEY=VALUE") }
            return selector
        }
        status = try request.query["status"].map { (text) throws(APIRefusal) in
            let words = MachineStatus.allCases.map(\.rawValue).joined(separator: ", ")
            guard let status = MachineStatus(rawValue: text) else { throw .badValue("status", text, expected: "one of \(words)") }
            return status
        }
        server = try request.query["server"].map { (text) throws(APIRefusal) in
            guard let name = ServerName(text) else {
                throw .badValue("server name", text, expected: "1 to 63 characters (A-Z a-z 0-9 . _ -), beginning with a letter or digit")
            }
            return name
        }
    }

    /// Returns the selected machines, in no particular order.
    func machines(of state: PoolView) throws(APIRefusal) -> [StoredMachine] {
        guard let server else { return state.storedMachines.filter { includes($0) } }
        let id = try state.server(atPath: server.text).id
        return state.machines(on: id).compactMap { state.storedMachine($0.id) }.filter { includes($0) }
    }

    private func includes(_ stored: StoredMachine) -> Bool {
        if let pattern, stored.machine.uuid != uuid, !pattern.matches(stored.machine.name.text) { return false }
        if let status, stored.status != status { return false }
        if let ip = address?.ip, !stored.machine.addresses.contains(ip) { return false }
        if let mac = address?.mac, !stored.machine.requirements.interfaces.contains(where: { $0.address == mac }) { return false }
        guard let tag else { return true }
        guard let value = stored.machine.tags[tag.key] else { return false }
        return tag.value == nil || tag.value == value
    }
}

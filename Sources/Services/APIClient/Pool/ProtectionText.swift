package import APIDocuments
import PoolModel

/// High availability as text for people.
package enum ProtectionText {
    /// The cell of a machine in a table.
    static func cell(of protection: MachineProtectionDocument?) -> String {
        ["protected": "yes", "pending": "pending", "unprotected": "no"][protection?.status ?? ""] ?? ""
    }

    static func line(of protection: MachineProtectionDocument) -> String {
        let reason = protection.setting == "off" ? nil : protection.reason?.followed(by: protection.remedy)
        let state =
            switch protection.status {
            case "not-running": reason == nil && protection.setting != "off" ? "protected when it runs" : "unprotected"
            default: protection.status
            }
        return "\(state) (set to \(protection.setting))" + (reason.map { ". \($0)" } ?? "")
    }

    static func line(of pool: AvailabilityDocument) -> String {
        guard pool.status != "on" else { return "on, \(pool.protectedMachines) protected, \(pool.unprotectedMachines) unprotected" }
        return pool.status == "off" ? "off" : "\(pool.status). \(pool.reason?.followed(by: pool.remedy) ?? "")"
    }

    static func line(of lease: ServerLeaseDocument) -> String {
        if let reason = lease.reason { return reason.followed(by: lease.remedy) }
        guard lease.fenced == nil else { return "ended" }
        let ways = [
            "both": "renewed through the master and on the storage", "master": "renewed only through the master",
            "other-storage": "renewed on other storage than the master reads",
            "storage": "renewed only on the storage", "none": "not renewed", "unknown": "no beat found in the slots",
        ]
        let parts = [QuantityText.count(lease.protectedMachines, "protected machine"), lease.renewal.map { ways[$0] ?? $0 }]
        return parts.compactMap { $0 }.joined(separator: ", ")
    }

    static func add(_ settings: AvailabilitySettingsDocument, to list: inout PropertyList) {
        let profile = LeaseProfile.allCases.first { $0.milliseconds / 1_000 == settings.leaseSeconds }
        list.add("high availability", settings.isEnabled ? "on" : "off")
        list.add("lease", "\(settings.leaseSeconds)s" + (profile.map { " (\($0.rawValue))" } ?? ""))
        list.add("lease slots", settings.slots + (settings.slotsPath.flatMap { $0 == settings.slots ? nil : " (\($0))" } ?? ""))
    }

    /// The consequences of `ovm server fence`, before the operator confirms it.
    package static func consequences(ofFencing server: ServerDocument) -> String {
        let protected = server.lease?.protectedMachines ?? 0
        let rest = (server.machines?.count ?? 0) - protected
        var lines = [
            "Server \(server.name) has \(QuantityText.count(protected, "protected machine")). Fencing ends each as in a power cut.",
            "The pool then starts each on another server.",
        ]
        if rest > 0 { lines.append("The server may reboot, which also ends its \(QuantityText.count(rest, "unprotected machine")).") }
        if server.isReachable {
            lines.append("The server still works. `ovm server maintenance on \(server.name) --evacuate` ends no machine.")
        }
        return lines.map { TextTable.printable($0) + "\n" }.joined()
    }
}

extension PoolClient {
    /// The events about machines that have lost their protection, as the answering server has them.
    package func endsOfProtection(since start: APITime) async throws(ClientError) -> EventListDocument {
        var reader = self
        reader.onOlderState = { _ in }
        let filter = EventFilterText(kinds: PoolEventKind.machineUnprotected.rawValue, from: start)
        return try await reader.events(last: 100, filter: filter)
    }

    /// Orders a server to give up its protected machines.
    ///
    /// - Parameter session: the server's last session, as its document has it.
    package func fence(_ name: String, session: UInt64) async throws(ClientError) -> ServerDocument {
        try await call(ProtectionAPI.fenceServer, name, body: FenceServerRequest(session: session))
    }
}

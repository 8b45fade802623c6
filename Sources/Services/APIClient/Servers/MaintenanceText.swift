package import APIDocuments

/// Evacuations and rolling reboots as text for people.
package enum MaintenanceText {
    /// The machines that cannot leave come first, because the operator must decide about them.
    package static func text(of plan: EvacuationPlanDocument) -> String {
        guard !plan.leaving.isEmpty || !plan.staying.isEmpty else { return lines(["Server \(plan.server) has no virtual machines."]) }
        var text: [String] = []
        if !plan.staying.isEmpty {
            text.append("\(QuantityText.count(plan.staying.count, "virtual machine")) cannot leave \(plan.server):")
            text += plan.staying.map { "  \($0.name): \($0.cause.followed(by: $0.remedy))" }
        }
        if !plan.leaving.isEmpty {
            text.append("\(QuantityText.count(plan.leaving.count, "virtual machine")) can leave \(plan.server):")
            text += plan.leaving.map { machine in
                let disks = machine.repository.map { ", with its disks to repository \($0)" } ?? ""
                return "  \(machine.name) to \(machine.to)\(disks)" + (machine.isLive ? "" : " (paused during the migration)")
            }
        }
        return lines(text)
    }

    package static func text(of plan: RebootPlanDocument, mayShutDown: Bool) -> String {
        var text: [String] = []
        for (place, server) in plan.servers.enumerated() {
            text.append("\(place + 1). \(server.server): \(QuantityText.count(server.leaving.count, "virtual machine")) to migrate")
            text += server.leaving.filter { !$0.isLive }.map { "   \($0.name) is paused during its migrations." }
            text += server.leaving.filter { $0.repository != nil }.map { "   The disks of \($0.name) are copied there and back." }
            text += server.staying.map { machine in
                let shutdown: String = machine.staysOff == true ? "is shut down, and stays off" : "is shut down, and started again"
                let fate = (mayShutDown || machine.endsAnyway == true) && machine.canRestart ? shutdown : "cannot leave"
                return "   \(machine.name) \(fate). \(machine.cause)"
            }
        }
        return lines(text)
    }

    /// Servers with the same updates share one list.
    package static func text(of updates: PoolUpdatesDocument) -> String {
        var text: [String] = []
        var shown: Set<[PackageUpdateDocument]> = []
        for packages in updates.servers.map(\.packages) where shown.insert(packages).inserted {
            let names = updates.servers.filter { $0.packages == packages }.map(\.server).joined(separator: ", ")
            text.append("\(names): \(packages.isEmpty ? "no updates" : QuantityText.count(packages.count, "update"))")
            text += packages.map { "  \($0.name) \($0.installedVersion ?? "(new)") -> \($0.version)" }
        }
        text += updates.servers.filter(\.needsReboot).map { "Server \($0.server) needs a reboot already." }
        return lines(text)
    }

    /// The column REBOOT of a server.
    package static func reboot(of server: ServerDocument) -> String? {
        if server.isGoingDown == true { return "going down" }
        return server.rebootReasons.map { "needed (\($0.joined(separator: ", ")))" }
    }

    private static func lines(_ lines: [String]) -> String { lines.map { TextTable.printable($0) + "\n" }.joined() }
}

extension EvacuationPlanDocument: NamedDocument {
    package var names: [String] { (staying.map(\.name) + leaving.map(\.name)) }
}

extension RebootPlanDocument: NamedDocument {
    package var names: [String] { servers.map(\.server) }
}

extension PoolUpdatesDocument: NamedDocument {
    /// The servers that have updates.
    package var names: [String] { servers.filter { !$0.packages.isEmpty }.map(\.server) }
}

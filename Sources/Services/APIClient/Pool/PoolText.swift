package import APIDocuments
import PoolModel

/// The pool as text for people.
package enum PoolText {
    /// The alert about a lost majority waits for its hold time, and the status must not.
    private static let withoutMaster = """
        This server knows no Server Pool Master, so it can change nothing, and its alerts may be out of date. Start the agents that are \
        down. More than half of the voting servers must be running. If too many are lost for good, read `ovm pool recover --help`.
        """

    package static func properties(of answered: Answered<PoolDocument>, room: FailoverCapacityDocument?, alerts: [AlertDocument])
        -> PropertyList
    {
        let pool = answered.document
        var list = PropertyList()
        list.add("pool", "\(pool.name) (\(pool.id))")
        if answered.meta.master == nil { list.add("alerts", withoutMaster) }
        AlertText.add(alerts.filter { $0.severity != AlertSeverity.advice.rawValue }, to: &list)
        list.add("address", pool.address.map { "\($0.url) (held by \($0.server ?? "no server"))" })
        list.add("master", "\(answered.meta.master ?? "unknown") (term \(answered.meta.term), index \(answered.meta.index))")
        list.add(
            "servers", "\(pool.servers.reachable) of \(pool.servers.total) reachable, \(pool.servers.inMaintenance) in maintenance")
        if answered.meta.master != nil, alerts.isEmpty { list.add("alerts", "none") }
        AlertText.add(alerts.filter { $0.severity == AlertSeverity.advice.rawValue }, to: &list)
        list.add("virtual machines", line(of: pool.machines))
        list.add(
            "backups",
            pool.machinesWithoutBackupPlan.flatMap { count in
                guard count > 0 else { return pool.machines.total == 0 ? nil : "all virtual machines have a plan" }
                return "\(QuantityText.count(count, "virtual machine")) without a plan (`ovm backup status`)"
            })
        list.add("high availability", pool.highAvailability.map { line(of: $0, beside: alerts) })
        list.add(
            "memory",
            "\(QuantityText.memory(mebibytes: pool.free.memoryMiB)) of \(QuantityText.memory(mebibytes: pool.capacity.memoryMiB)) free")
        list.add("virtual CPUs", "\(pool.free.virtualCPUs) of \(pool.capacity.virtualCPUs) free")
        list.add("one server may fail", room.map { CapacityText.verdict(of: $0, without: pool.highAvailability?.reason) } ?? [])
        list.add("pool time", QuantityText.time(pool.time))
        return list
    }

    static func line(of machines: MachineCountsDocument) -> String {
        var counts = machines.byStatus
        counts["Running"] = machines.working
        counts["waiting for disks"] = machines.waitingForDisks
        let parts = counts.filter { $0.value > 0 }.sorted { $0.key < $1.key }.map { "\($0.value) \($0.key)" }
        return parts.isEmpty ? "\(machines.total)" : "\(machines.total) (\(parts.joined(separator: ", ")))"
    }

    private static func line(of availability: AvailabilityDocument, beside alerts: [AlertDocument]) -> String {
        guard let alert = alerts.first(where: { $0.message == availability.reason }) else { return ProtectionText.line(of: availability) }
        return "\(availability.status) (see alert \(alert.id))"
    }

    package static func properties(of settings: PoolSettingsDocument) -> PropertyList {
        var list = PropertyList()
        list.add("address", settings.address)
        list.add("address name", settings.addressName)
        list.add("migration network", settings.migrationNetwork)
        list.add("CPU overcommit", "\(QuantityText.count(settings.overcommitRatio, "virtual CPU")) per physical CPU")
        list.add("chosen voters", settings.voters?.joined(separator: ", "))
        list.add("voter limit", "at most \(QuantityText.count(settings.voterLimit, "server"))")
        list.add("voter replacement", "after \(QuantityText.duration(seconds: settings.voterReplacementSeconds)) without contact")
        if let availability = settings.highAvailability { ProtectionText.add(availability, to: &list) }
        CapacityText.add(settings.capacity, to: &list)
        list.add("user disk paths", userDiskPaths(of: settings))
        if settings.requireSecondFactor == true { list.add("second factor", "required for each login with a password") }
        list.add("last change", settings.changedAt == 0 ? "never" : "index \(settings.changedAt)")
        return list
    }

    package static func sentence(of certificate: WebCertificateDocument) -> String {
        guard let end = certificate.expiresAt else { return "The pool has no certificate of the organisation. Servers show their own." }
        return "Servers show the certificate for \(certificate.names.joined(separator: ", ")). It is valid until \(QuantityText.time(end))."
    }

    private static func userDiskPaths(of settings: PoolSettingsDocument) -> [String] {
        let paths = settings.allowedDiskPaths ?? []
        return paths.isEmpty ? ["none"] : paths
    }

    /// The master as a row; no row if the master is unknown.
    package static func table(of answered: MasterDocument) -> TextTable {
        var table = TextTable([
            .init("MASTER"), .init("QUERY"), .init("TERM", .right), .init("ANSWERED BY"), .init("ID", .right, isWide: true),
        ])
        if let master = answered.master {
            table.add([master.name, master.apiAddress, String(answered.term), answered.answeredBy.name, String(master.id)])
        }
        return table
    }

    package static func table(of tokens: [TokenDocument]) -> TextTable {
        var table = TextTable([
            .init("ID", .right), .init("STATUS", isStatus: true), .init("ROLES"), .init("EXPIRES"), .init("USED BY"), .init("CREATED BY"),
        ])
        for token in tokens {
            table.add([
                String(token.id), token.status, token.roles.joined(separator: ","), QuantityText.time(token.expiresAt),
                token.usedBy ?? "", token.createdBy,
            ])
        }
        return table
    }

    package static func table(of tags: [TagDocument]) -> TextTable {
        var table = TextTable([.init("KEY"), .init("VALUE")])
        for tag in tags { table.add([tag.key, tag.value]) }
        return table
    }
}

extension MachineCountsDocument {
    /// The machines that run and have their disks.
    var working: Int { (byStatus["Running"] ?? 0) - (waitingForDisks ?? 0) }
}

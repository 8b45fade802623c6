import APIDocuments

/// Turns the knowledge that the pool has already into findings: `ovm doctor`, the marks of repositories, and the reports of servers.
enum Evidence {
    /// The faults that harm no guest which runs.
    private static let mildFaults: Set<ServerFault> = [
        .domain0MemoryNotFixed, .bootOptionsMissing, .firmwareMissing, .clockNotSynchronised, .clockUnreadable, .importFails,
        .firstBootFails, .dataDiskNearlyFull, .consoleLogsOff, .shutdownUnitInactive, .bridgeWithoutPort, .migrationNetworkShared,
    ]

    static func findings(of server: ServerDocument) -> [Finding] {
        if server.status == "maintenance" {
            let remedy: RemedyDocument = RemedyDocument(
                "End its maintenance to test it", command: "server maintenance off \(server.name)", action: "server-maintenance-off",
                target: server.name)
            return [Finding("server-in-maintenance", "Server \(server.name) is in maintenance.", remedy: remedy, status: .skipped)]
        }
        guard server.isActive else {
            let cause: String = server.blockedReason ?? "Server \(server.name) has the status \(server.status)."
            let usual: RemedyDocument = RemedyDocument(text: "Check its power, its network, and `systemctl status ovm-agent` there.")
            return [Finding("server-down", cause, remedy: server.remedy ?? usual)]
        }
        var findings: [Finding] = (server.failedChecks ?? []).map { check in
            let isMild: Bool = ServerFault(rawValue: check.code).map { mildFaults.contains($0) } ?? true
            return Finding(check.code, check.cause, remedy: check.remedy, status: isMild ? .warning : .failed)
        }
        if server.runsGuests, !server.hasPVH {
            findings.append(
                Finding(
                    "no-virtualisation", "Server \(server.name) can run only pv guests, so the test uses those.",
                    remedy: "Switch virtualisation on in its firmware.", status: .warning))
        }
        return findings
    }

    /// - Parameter isExpected: whether the pool has the servers and the storage for high availability. A smaller one only gets a warning.
    static func findings(of availability: AvailabilityDocument?, among servers: [ServerDocument], isExpected: Bool) -> [Finding] {
        if let availability, availability.status != "on" {
            let status: SelfTestCheckDocument.Status = availability.status == "off" ? .skipped : isExpected ? .failed : .warning
            let cause: String = availability.reason ?? "High availability is off."
            return [Finding("not-protected", cause, remedy: availability.remedy ?? Finding.usualRemedy, status: status)]
        }
        return servers.compactMap { (server: ServerDocument) -> Finding? in
            guard server.isActive, let cause: String = server.lease?.reason else { return nil }
            return Finding("not-protected", cause, remedy: server.lease?.remedy ?? Finding.usualRemedy)
        }
    }

    /// Nil if a reset of the server can harm only the one guest that the test has there.
    ///
    /// - Parameter servers: all members of the pool.
    static func obstacle(toResetting name: String, among servers: [ServerDocument]) -> Finding? {
        if let down = servers.first(where: { !($0.isActive || $0.status == "maintenance") || $0.isGoingDown == true }) {
            return Finding(
                "server-down", "The test has not reset server \(name), because server \(down.name) is down or is going down.",
                remedy: "Bring server \(down.name) back, then repeat the test.")
        }
        guard servers.contains(where: { $0.name == name && $0.machineCount > 1 }) else { return nil }
        return Finding(
            "server-in-use", "The test has not reset server \(name), because it has got another virtual machine meanwhile.",
            remedy: "Move or stop that virtual machine, then repeat the test.")
    }

    /// Nil if the server has the network.
    static func finding(of network: NetworkDocument, on server: String) -> Finding? {
        let state: NetworkServerDocument? = network.servers.first { $0.server == server }
        guard state?.status != "ready" else { return nil }
        let cause: String = "Server \(server) does not have the network \"\(network.name)\"." + (state?.cause.map { " \($0)" } ?? "")
        // Nobody has promised that a bridge without a definition is on all servers.
        return Finding(
            "network-missing", cause, remedy: "Give the server the bridge or the card of that network, if its guests need the network.",
            status: network.isDefined ? .failed : .warning)
    }

    /// A finding of `ovm network check` has its advice already.
    static func finding(ofCheck text: String, in network: String) -> Finding {
        Finding(
            "network-check", text,
            remedy: RemedyDocument(
                text: "Check the network again after the repair.", commandLine: "After the repair, run `ovm network check \(network)`."))
    }

    /// Nil if the server has the present storage of the repository, or does not need it.
    ///
    /// - Parameter isShared: whether all servers should see the repository.
    static func finding(of repository: RepositoryDocument, on server: String, isShared: Bool) -> Finding? {
        if let copy = oldCopy(of: repository, on: server) { return copy }
        let fault: String? = repository.connections?.first { $0.server == server }?.cause
        guard isShared, !repository.servers.contains(server) else {
            return fault.map { Finding("repository-connection", $0, remedy: Finding.usualRemedy, status: .warning) }
        }
        return Finding(
            "repository-missing", "Server \(server) does not see the repository \"\(repository.name)\"." + (fault.map { " \($0)" } ?? ""),
            remedy: "Check the server's way to the storage, and that the storage allows this server. Its place is \(repository.location).")
    }

    /// Nil if the test leaves at least half of the free space to the other machines. Its deleted disks keep their space for a day.
    static func lackOfSpace(in repository: RepositoryDocument, forMebibytes needed: Int) -> Finding? {
        guard let free = repository.freeMiB, free < 2 * needed else { return nil }
        return Finding(
            "repository-full",
            "The repository \"\(repository.name)\" has only \(free) MiB free. The test writes nothing there below \(2 * needed) MiB.",
            remedy: "Enlarge the storage, or free some space. Then repeat the test.")
    }

    static func oldCopy(of repository: RepositoryDocument, on server: String) -> Finding? {
        guard repository.oldCopies?.contains(where: { $0.server == server }) == true else { return nil }
        return Finding(
            "repository-copy", "Server \(server) sees a copy of the repository \"\(repository.name)\", and not the storage itself.",
            remedy: "Mount the same storage at \(repository.location) as on the other servers.")
    }

    static func isShared(_ repository: RepositoryDocument, among servers: [ServerDocument]) -> Bool {
        let roots: [StorageRootDocument] = servers.flatMap { $0.facts?.storageRoots ?? [] }
        return repository.source != nil || repository.servers.count != 1
            || roots.contains { $0.isShared && "\(repository.location)/".hasPrefix("\($0.path)/") }
    }
}

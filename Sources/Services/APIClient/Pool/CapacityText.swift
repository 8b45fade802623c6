package import APIDocuments

/// The room for one failure and the balance of the load, as text for people.
package enum CapacityText {
    /// The answer to "may one server fail?", then one line for each reason.
    ///
    /// - Parameter known: a reason that the reader has just read.
    package static func verdict(of room: FailoverCapacityDocument, without known: String? = nil) -> [String] {
        let unprotected = room.servers.reduce(0) { $0 + $1.unprotectedCount }
        let note = unprotected == 0 ? "" : " (\(QuantityText.count(unprotected, "virtual machine")) without protection would wait for it)"
        let findings = room.findings.filter { $0.cause != known }
        let refusal = findings.count < room.findings.count ? "no (see high availability)" : "no"
        return [room.mayFail ? "yes" + note : refusal] + findings.map { $0.cause.followed(by: $0.remedy) }
    }

    package static func report(of room: FailoverCapacityDocument) -> CapacityReport {
        var servers = TextTable([
            .init("IF THIS FAILS"), .init("MAJORITY"), .init("PROTECTED", .right), .init("WITHOUT ROOM", .right),
            .init("UNPROTECTED", .right),
        ])
        var unplaceable = TextTable([.init("VM"), .init("MEMORY", .right), .init("ON"), .init("WHY IT DOES NOT FIT")])
        for server in room.servers {
            servers.add([
                server.name, server.isNeededForMajority ? "lost" : "remains", String(server.protectedCount),
                server.hasCapacity || server.unplaceableCount > 0 ? String(server.unplaceableCount) : "of others",
                String(server.unprotectedCount),
            ])
            for machine in server.unplaceable {
                unplaceable.add([machine.name, QuantityText.memory(mebibytes: machine.memoryMiB), server.name, machine.cause])
            }
        }
        let lines = verdict(of: room)
        return CapacityReport(
            tables: room.servers.allSatisfy(\.unplaceable.isEmpty) ? [servers] : [servers, unplaceable],
            sentences: ["One server may fail: \(lines[0])."] + lines.dropFirst())
    }

    package static func report(of balance: BalanceDocument) -> CapacityReport {
        var servers = TextTable([
            .init("SERVER"), .init("CPU", .right), .init("MEMORY", .right), .init("LOAD", .right), .init("PLANNED", .right),
        ])
        for server in balance.servers {
            let shares = [server.processorsPermille, server.memoryPermille, server.loadPermille, server.plannedPermille]
            servers.add([server.name] + shares.map { "\(($0 + 5) / 10) %" })
        }
        var moves = TextTable([.init("VM"), .init("MEMORY", .right), .init("FROM"), .init("TO"), .init("GAIN", .right)])
        for move in balance.moves {
            let gain = QuantityText.count((move.gainPermille + 5) / 10, "point")
            moves.add([move.vm, QuantityText.memory(mebibytes: move.memoryMiB), move.source, move.target, gain])
        }
        var sentences = (balance.missing ?? []).map { "Server \($0) has sent no measurements, so its reservations count instead." }
        if balance.moves.isEmpty {
            sentences.append("No migration is worthwhile now. `ovm pool balance --help` says which virtual machines stay where they are.")
        } else {
            sentences.append(balance.task.map { "Task \($0) carries out this plan." } ?? "To carry out this plan: ovm pool balance --apply")
        }
        return CapacityReport(tables: balance.moves.isEmpty ? [servers] : [servers, moves], sentences: sentences)
    }

    static func add(_ settings: CapacitySettingsDocument?, to list: inout PropertyList) {
        guard let settings else { return }
        list.add("admission", settings.admission.map { "\($0) if a start takes away the room for one failure" })
        let (threshold, seconds) = (settings.balanceThreshold ?? 0, Int64(settings.balanceQuietSeconds ?? 0))
        let limits = "threshold \(threshold) points, quiet time \(QuantityText.duration(seconds: seconds))"
        list.add("automatic balance", "\(settings.isBalanceAutomatic == true ? "on" : "off") (\(limits))")
    }
}

/// Tables, with sentences after them.
package struct CapacityReport: StyledText {
    let tables: [TextTable]
    let sentences: [String]

    package func text(in style: TextStyle) -> String {
        (tables.map { $0.text(in: style) } + [sentences.map { TextTable.printable($0) + "\n" }.joined()]).joined(separator: "\n")
    }
}

/// The output of `ovm pool status`: the keys of the pool, `alerts` and `failoverCapacity`.
package struct PoolStatusDocument: NamedDocument {
    package let pool: Answered<PoolDocument>
    package let alerts: [AlertDocument]
    /// Nil if the answering server is too old to check it.
    package let room: FailoverCapacityDocument?

    private enum Key: String, CodingKey { case alerts, failoverCapacity }

    package var names: [String] { pool.names }

    package func encode(to encoder: any Encoder) throws {
        try pool.encode(to: encoder)
        var container = encoder.container(keyedBy: Key.self)
        try container.encode(alerts, forKey: .alerts)
        try container.encodeIfPresent(room, forKey: .failoverCapacity)
    }
}

extension PoolClient {
    package func status() async throws(ClientError) -> PoolStatusDocument {
        let pool = try await pool()
        let alerts = try await call(AlertAPI.listAlerts).alerts
        do throws(ClientError) {
            return PoolStatusDocument(pool: pool, alerts: alerts, room: try await call(CapacityAPI.showFailoverCapacity))
        } catch {
            guard case .problem(let problem) = error, problem.kind == .notFound else { throw error }
            return PoolStatusDocument(pool: pool, alerts: alerts, room: nil)
        }
    }
}

extension FailoverCapacityDocument: NamedDocument {
    /// The servers that may not fail.
    package var names: [String] { servers.filter { !$0.hasCapacity || $0.isNeededForMajority }.map(\.name) }
}

extension BalanceDocument: NamedDocument {
    package var names: [String] { moves.map(\.vm) }
}

import AgentCore
package import AgentPorts
package import APIDocuments
import FoundationEssentials
package import PoolModel
package import PoolRequests
package import PoolStateMachine
import PoolViews
package import UsageRecords
import VMConfigFile

/// Collects the figures of the last minute from the servers. Its results have all machines, unless a function says otherwise.
package actor RecentUsageDesk {
    /// The time for which the answer of a server is used again, also its silence.
    private static let freshness: Duration = .seconds(5)

    private let history: UsageHistory?
    private let members: (any MemberReading)?
    private let clock: any ClockPort
    private var answers: [ServerID: (at: ContinuousClock.Instant, usage: RecentUsageDocument?)] = [:]

    package init(history: UsageHistory?, members: (any MemberReading)?, clock: any ClockPort) {
        self.history = history
        self.members = members
        self.clock = clock
    }

    /// The figures of this server.
    ///
    /// - Parameter whole: a view of the whole pool.
    package func own(on here: ServerID, in whole: PoolView) async -> RecentUsageDocument {
        guard let server: Server = whole.server(here), let use: ServerUse = await history?.recentUse(at: clock.now().monotonic) else {
            return RecentUsageDocument()
        }
        return RecentUsageDocument(use, of: server, whole)
    }

    /// The figures of all servers that can run machines.
    package func all(on here: ServerID, in whole: PoolView) async -> RecentUsageDocument {
        await usage(of: whole.activeServers.filter { !$0.isWitness && $0.death == nil }, on: here, in: whole)
    }

    /// The measurements for alerts. A server without machines is not asked.
    package func loads(on here: ServerID, in whole: PoolView) async -> [VirtualMachineID: MachineLoad] {
        let servers: [Server] = whole.activeServers.filter { $0.death == nil && !whole.machines(on: $0.id).isEmpty }
        var repositories: [String: RepositoryID] = [:]
        for repository in whole.repositories { repositories[repository.name.text] = repository.id }
        var loads: [VirtualMachineID: MachineLoad] = [:]
        for machine in await usage(of: servers, on: here, in: whole).machines {
            loads[VirtualMachineID(machine.id)] = MachineLoad(machine, repositories: repositories)
        }
        return loads
    }

    /// - Parameter state: the view of the reader. The diagnosis names nothing that is hidden there.
    package func diagnosis(
        of machine: VirtualMachine, seenIn state: PoolView, on here: ServerID, in whole: PoolView
    ) async -> DiagnosisDocument {
        let patient: Patient = Patient(
            id: machine.id.number, name: machine.name.text, status: machine.status,
            disks: machine.configuredDisks?.filter { !$0.isCDROM }.map(\.virtualDevice),
            hasInterfaces: !machine.requirements.interfaces.isEmpty)
        let servers: [Server] = whole.activeServers.filter { $0.id == machine.placement?.server }
        let near: Diagnosis = Diagnosis(of: patient, in: await usage(of: servers, on: here, in: whole).seen(in: state))
        guard near.hasSlowDisk else { return near.document }
        return Diagnosis(of: patient, in: await all(on: here, in: whole).seen(in: state)).document
    }

    private func usage(of servers: [Server], on here: ServerID, in whole: PoolView) async -> RecentUsageDocument {
        var parts: [RecentUsageDocument] = []
        var missing: [String] = []
        await withTaskGroup(of: (String, RecentUsageDocument?).self) { group in
            for server in servers {
                group.addTask {
                    if server.id == here { return (server.name.text, await self.own(on: here, in: whole)) }
                    return (server.name.text, await self.ask(server))
                }
            }
            for await (name, part) in group {
                if let part { parts.append(part) } else { missing.append(name) }
            }
        }
        return RecentUsageDocument(sumOf: parts, missing: missing)
    }

    private func ask(_ server: Server) async -> RecentUsageDocument? {
        answers = answers.filter { .now - $0.value.at < Self.freshness }
        if let answer = answers[server.id] { return answer.usage }
        guard server.isSessionOpen, server.isReachable else { return nil }
        let path: String = DiagnosisAPI.showRecentUsage.path(query: ["local": "true"])
        var usage: RecentUsageDocument?
        if let body: [UInt8] = await members?.read(path, from: MemberDocument(server)) {
            do { usage = try APIJSON.decode(RecentUsageDocument.self, from: Data(body)) } catch { usage = nil }
        }
        if !Task.isCancelled { answers[server.id] = (.now, usage) }
        return usage
    }
}

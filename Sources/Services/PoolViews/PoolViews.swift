import PoolMessages
import AgentCore
package import AgentPorts
package import APIDocuments
import Placement
package import PoolModel
package import PoolRequests
package import PoolStateMachine

// Views convert the pool's state into documents and make no decisions. They run on the agent's event loop, so each view reads its objects
// only once.

extension MasterDocument {
    package init(_ state: PoolView, _ context: AnswerContext) {
        self.init(
            master: context.mastership.master.flatMap { state.server($0) }.map { ServerReference($0) },
            term: context.mastership.term.number,
            answeredBy: state.server(context.answeredBy).map { ServerReference($0) }
                ?? ServerReference(id: context.answeredBy.number, name: "", apiAddress: ""),
            isMaster: context.mastership.isMaster)
    }
}

extension ServerReference {
    package init(_ server: Server) { self.init(id: server.id.number, name: server.name.text, apiAddress: server.apiAddress) }
}

extension PoolDocument {
    /// With the figures that the document of a former state lacks.
    package init(present state: PoolView, _ pool: PoolSummary) {
        self.init(state, pool)
        let waiting = state.countWaitingForDisks()
        machines.waitingForDisks = waiting == 0 ? nil : waiting
        let troubled: Int = state.countNeedingAttention()
        machines.needingAttention = troubled == 0 ? nil : troubled
        openAlerts = state.troubleCount
        alertsChangedAt = state.alertsChangedAt.number
        machinesWithoutBackupPlan = state.machinesWithoutBackupPlan
    }

    package init(_ state: PoolView, _ pool: PoolSummary) {
        let servers = state.activeServers
        let machines = state.storedMachines.reduce(into: [MachineStatus: Int]()) { $0[$1.status, default: 0] += 1 }
        let usable = servers.filter { ServerStatusWord($0) == .active }
        self.init(
            id: pool.pool.description, name: pool.name, authority: pool.authority.description, formatVersion: state.formatVersion,
            time: APITime(state.poolTime),
            settings: PoolSettingsDocument(state),
            servers: ServerCountsDocument(
                total: servers.count, reachable: servers.count { $0.isSessionOpen && $0.isReachable },
                inMaintenance: servers.count { $0.isInMaintenance }),
            machines: MachineCountsDocument(
                total: state.machineCount, byStatus: Dictionary(uniqueKeysWithValues: machines.map { ($0.rawValue, $1) })),
            capacity: usable.reduce(.none) { $0 + ResourcesDocument(capacityOf: $1, overcommitRatio: state.overcommitRatio) },
            free: usable.reduce(.none) { $0 + ResourcesDocument(freeOn: $1, state) })
        highAvailability = AvailabilityDocument(state)
        if let status = state.addressStatus {
            address = PoolAddressDocument(url: status.url, server: status.holder.flatMap(state.nameOfServer)?.text)
        }
    }
}

extension PoolSettingsDocument {
    package init(_ state: PoolView) {
        let settings = state.settings
        self.init(
            overcommitRatio: settings.overcommitRatio, voterLimit: settings.voterLimit,
            voterReplacementSeconds: settings.voterReplacement.components.seconds,
            allowedDiskPaths: settings.allowedDiskPaths.isEmpty ? nil : settings.allowedDiskPaths, changedAt: settings.changedAt.number)
        highAvailability = AvailabilitySettingsDocument(state)
        requireSecondFactor = settings.requiresSecondFactor
        address = settings.address?.description
        addressName = settings.addressName
        migrationNetwork = settings.migrationNetwork?.description
        capacity = CapacitySettingsDocument(settings.capacity)
        voters = settings.voters.isEmpty ? nil : settings.voters.compactMap { state.nameOfServer($0)?.text }.sorted()
    }
}

extension ResourcesDocument {
    package static let none = ResourcesDocument(memoryMiB: 0, virtualCPUs: 0, networkKbps: 0)

    package init(capacityOf server: Server, overcommitRatio: Int) {
        guard let facts = server.facts else {
            self = .none
            return
        }
        self.init(
            memoryMiB: facts.capacity.count, virtualCPUs: facts.processors * overcommitRatio,
            networkKbps: facts.cardsBehindBridges.reduce(0) { $0 + $1.speed.count })
    }

    package init(freeOn server: Server, _ state: PoolView) {
        let capacity = ResourcesDocument(capacityOf: server, overcommitRatio: state.overcommitRatio)
        let reserved = state.reservations(on: server.id)
        self.init(
            memoryMiB: max(0, capacity.memoryMiB - reserved.memory.count),
            virtualCPUs: max(0, capacity.virtualCPUs - reserved.virtualCPUs),
            networkKbps: max(0, capacity.networkKbps - reserved.rates.values.reduce(0, +)))
    }

    static func + (left: ResourcesDocument, right: ResourcesDocument) -> ResourcesDocument {
        ResourcesDocument(
            memoryMiB: left.memoryMiB + right.memoryMiB, virtualCPUs: left.virtualCPUs + right.virtualCPUs,
            networkKbps: left.networkKbps + right.networkKbps)
    }
}

extension ServerFacts {
    /// The cards behind bridges, which virtual machines can use. Each card is counted once.
    fileprivate var cardsBehindBridges: [NetworkInterfaceCard] {
        let used = Set(bridges.flatMap(\.cards))
        return cards.filter { used.contains($0.name) }
    }
}

extension FindingDocument {
    package init(_ message: Message) {
        let shown = message.shown
        self.init(cause: shown.sentence ?? "", code: message.code, remedy: shown.remedy)
    }
}

extension APITime {
    package init(_ time: PoolTime) { self.init(milliseconds: time.milliseconds) }
}

extension CapacitySettingsDocument {
    init(_ settings: CapacitySettings) {
        self.init(
            admission: settings.admission.rawValue, isBalanceAutomatic: settings.isBalanceAutomatic,
            balanceThreshold: settings.balanceThreshold, balanceQuietSeconds: settings.balanceQuietSeconds)
    }

    package func change() throws(APIRefusal) -> CapacityChange {
        if let admission, Admission(rawValue: admission) == nil { throw .badValue("admission", admission, expected: "`warn` or `refuse`") }
        if let balanceThreshold { try RequestValues.check(balanceThreshold, "threshold of the balance", CapacitySettings.thresholds) }
        if let balanceQuietSeconds {
            try RequestValues.check(balanceQuietSeconds, "quiet time of the balance", CapacitySettings.quietSeconds, unit: "s")
        }
        return CapacityChange(
            admission: admission.flatMap(Admission.init), isBalanceAutomatic: isBalanceAutomatic, balanceThreshold: balanceThreshold,
            balanceQuietSeconds: balanceQuietSeconds)
    }
}

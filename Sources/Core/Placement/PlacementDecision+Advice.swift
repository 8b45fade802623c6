package import PoolModel

// The advice for an operator if no server was chosen. Each server has its own reason, so the advice removes the smallest obstacle.
extension PlacementDecision {
    private typealias Refused = (server: ServerName, refusal: PlacementRefusal)

    /// Returns the advice.
    ///
    /// - Parameters:
    ///   - machine: the machine for which no server was chosen.
    ///   - status: the machine's status. It decides which settings the operator can change now.
    ///   - source: the server that the machine would leave.
    ///   - target: the server that the operator has requested.
    package func remedy(
        for machine: VirtualMachineName, status: MachineStatus = .poweredOff, source: ServerID? = nil, target: ServerID? = nil
    ) -> Message {
        let refused = blockedReasons(source: source, target: target)
        // If only one server has the disks or the memory image, then the obstacle of that server counts.
        for (_, refusal) in refused {
            guard let there = refused.first(where: { $0.server == refusal.onlyServer }) else { continue }
            // The server may never return. Then the operator needs the other ways out.
            if there.refusal == .dead, let remedy = refusal.remedy(for: machine) ?? refusal.remedy(on: there.server, for: machine, status) {
                return remedy
            }
            if let remedy = there.refusal.remedy(on: there.server, for: machine, status) ?? there.refusal.remedy(for: machine) {
                return remedy
            }
        }
        // Disks come first, because they also keep the machine from other servers.
        for (_, refusal) in refused { if let remedy = refusal.remedy(for: machine) { return remedy } }

        let remedy = refused.sorted {
            ($0.refusal.rank, $0.refusal.shortage, $0.server) < ($1.refusal.rank, $1.refusal.shortage, $1.server)
        }
        .lazy.compactMap { $0.refusal.remedy(on: $0.server, for: machine, status) }.first
        guard refused.contains(where: { $0.refusal == .notPreferred }) else {
            return remedy ?? .addServer
        }
        // The other advice may discard the memory image. A suspended machine gets it only when all servers are allowed.
        guard let remedy, status != .suspended else {
            return .clearPreferredServers(vm: machine)
        }
        return .alsoClearPreferredServers(remedy: remedy, vm: machine)
    }

    /// Returns the refusals that the advice can be about.
    private func blockedReasons(source: ServerID?, target: ServerID?) -> [Refused] {
        // An obstacle of the source does not hinder a migration. The source is often in maintenance, and must stay so.
        let others = verdicts.filter { $0.server != source }
        // Nothing can make a server without the role suitable.
        let requested = others.filter { $0.server == target && $0.finding != .refused(.withoutRole) }
        return (requested.isEmpty ? others : requested).compactMap { verdict in
            if case .refused(let refusal) = verdict.finding { (verdict.name, refusal) } else { nil }
        }
    }
}

extension PlacementRefusal {
    /// The only server that has something that the machine needs. Nil if the refusal names none.
    fileprivate var onlyServer: ServerName? {
        switch self {
        case .diskElsewhere(_, let server): server
        case .savedStateNotReached(let image) where image.root == nil: image.name
        default: nil
        }
    }

    /// The size of the obstacle. The advice is about the server with the lowest rank.
    var rank: Int {
        switch self {
        case .inMaintenance: 0
        case .notEnoughMemory, .notEnoughProcessors, .notEnoughNetwork, .notEnoughDisk, .device(_, .taken): 1
        case .brokenRule: 2
        case .savedStateNotReached: 3
        case .stopped, .joining, .lost, .dead: 4
        case .device(_, .elsewhere): 6
        case .withoutRole: 7
        default: 5
        }
    }

    /// The missing MiB or virtual CPUs. Of servers with the same rank, the advice is about the one that lacks least.
    var shortage: Int {
        switch self {
        case .notEnoughMemory(let needed, let free, _): needed.count - free.count
        case .notEnoughProcessors(let needed, let free): needed - free
        default: Int.max
        }
    }

    /// Returns the advice that makes this server suitable. Nil if the obstacle is not the server's.
    fileprivate func remedy(on server: ServerName, for machine: VirtualMachineName, _ status: MachineStatus) -> Message? {
        let isSuspended = status == .suspended
        let isEditable = status == .poweredOff || status == .error
        switch self {
        case .inMaintenance:
            return .endMaintenance(server: server)
        case .savedStateNotReached(let image):
            return .reachSavedState(root: image.root, server: image.name, vm: machine)
        case .notEnoughMemory: return .freeMemory(server: server, suspended: isSuspended, vm: machine)
        case .notEnoughProcessors: return .freeProcessors(server: server, suspended: isSuspended, vm: machine)
        case .notEnoughNetwork: return .freeNetwork(server: server, editable: isEditable, vm: machine)
        case .notEnoughDisk: return .addLocalStorage(server: server)
        case .brokenRule(let conflict):
            return conflict.remedy ?? .askManagerAboutRule
        case .stopped: return .startAgent(server: server)
        case .joining: return .waitForJoin(server: server)
        case .lost, .dead: return .waitForServer(server: server)
        case .bridgeMissing(let bridge): return .createBridge(bridge: bridge, server: server, editable: isEditable, vm: machine)
        case .device(let name, let refusal): return refusal.remedy(for: name, of: machine)
        case .storageNotSeen:
            return .mountOrImportDisk
        case .domainTypeNotSupported(let type):
            return .addServerForType(type: type, editable: isEditable, vm: machine)
        case .processorDiffers where isSuspended:
            return .addCompatibleServer(vm: machine)
        case .hypervisorOlder where isSuspended:
            return .upgradeXen(vm: machine)
        case .processorDiffers, .hypervisorOlder:
            return .restartInsteadOfMigration(vm: machine)
        case .storageNotShared:
            return .shareDisksFirst(vm: machine)
        case .cannotProtect: return .checkServerFirst(server: server)
        case .withoutRole:
            return .addServerWithRole
        case .notPreferred, .leftOut, .runsThere, .runsUnmanaged, .diskElsewhere, .diskServerUnknown, .diskInUse, .volumeIncomplete,
            .repositoryNotSeen, .storageNotMounted, .oldCopy, .ranOnOldCopy:
            return nil
        }
    }
}

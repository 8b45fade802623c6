import PoolModel

/// The faults of leases, holders and slots on working servers. They often hit all servers at once, so each kind has one alert.
struct LeaseTroubles {
    private static let freezeMemory = Duration.seconds(10)
    /// Longer than a server needs to notice that the repository with the slots hangs.
    private static let hold = Duration.seconds(20)

    private let state: PoolState
    private let time: PoolTime
    private let working: [Server]
    /// The alert of the repository explains the leases of these servers.
    private let withoutSlots: Set<ServerID>

    init(_ roots: AlertRoots, at time: PoolTime) {
        state = roots.state
        self.time = time
        working = roots.state.activeServers.filter { $0.isUp && !$0.maintenance.isGoingDown }.sorted { $0.name < $1.name }
        withoutSlots = roots.storage.serversWithoutSlots
    }

    var findings: [AlertFinding] {
        [unusableSlots ?? renewing(by: .master), renewing(by: .storage), renewing(by: .otherStorage), holders, freezes].compactMap(\.self)
    }

    /// The worst form of leases without the storage, so it has their subject.
    private var unusableSlots: AlertFinding? {
        guard let obstacle = state.protection.obstacleToFencing, obstacle.code == Message.slotsUnusable.code else { return nil }
        return AlertFinding("lease/master", .warning, obstacle, extent: working.count, hold: withoutSlots.isEmpty ? Self.hold : nil)
    }

    private func servers(renewingBy way: LeaseRenewal) -> [Server] {
        guard let slots = state.leaseTerms?.slots else { return [] }
        return working.filter { $0.lease.renewal == way && (slots.isSeen(in: $0.facts) || !state.protectedMachines(on: $0.id).isEmpty) }
    }

    /// The servers of an open alert whose lease is unknown now. They stay in the alert, because nobody has seen their repair.
    private func unknown(in subject: String, or isUnreported: (Server) -> Bool = { _ in false }) -> [Server] {
        guard state.leaseTerms != nil, let known = state.alerts.listed(subject) else { return [] }
        return state.activeServers.filter { known.mentions($0) && (!$0.isUp || $0.maintenance.isGoingDown || isUnreported($0)) }
    }

    private func renewing(by way: LeaseRenewal) -> AlertFinding? {
        guard state.leaseTerms?.slots != nil else { return nil }
        let subject = "lease/\(way.rawValue)"
        let silent = unknown(in: subject, or: { $0.lease.renewal == nil && $0.lease.holder.state == .ready })
        let all = (servers(renewingBy: way) + silent).map(\.name).sorted()
        guard !all.isEmpty else { return nil }
        // A master without the slots finds the beats of no server.
        guard withoutSlots.isEmpty || way != .master else { return .unchanged(subject) }
        let shown = Array(all.prefix(8))
        let rest = all.count - shown.count
        if way == .otherStorage {
            let message = Message.alertLeaseOnOtherStorage(servers: shown, rest: rest, path: state.leaseTerms?.slots?.path)
            return AlertFinding(subject, .critical, message, extent: all.count, hold: withoutSlots.isEmpty ? .seconds(10) : .seconds(120))
        }
        let message: Message =
            way == .master
            ? .alertLeaseWithoutStorage(count: all.count, servers: shown, rest: rest)
            : .alertLeaseWithoutMaster(count: all.count, servers: shown, rest: rest)
        return AlertFinding(subject, .warning, message, extent: all.count, hold: Self.hold)
    }

    private var holders: AlertFinding? {
        guard state.protection.isAvailable else { return nil }
        let named = unusableSlots == nil ? servers(renewingBy: .master) + servers(renewingBy: .otherStorage) : working
        let explained = withoutSlots.union(named.map(\.id))
        let unable = working.filter { server in
            guard server.roles.contains(.virtualMachine), state.protection.obstacle(on: server) != nil else { return false }
            return server.lease.holder.state != .ready || !explained.contains(server.id) && !server.isInMaintenance
        }
        let silent = unknown(in: "lease/holder")
        guard let first = unable.first else { return silent.isEmpty ? nil : AlertFinding.unchanged("lease/holder") }
        let all = (unable + silent).map(\.name).sorted()
        let message = Message.alertServersCannotProtect(
            servers: Message.naming(all.map(\.text)), reason: state.protection.obstacle(on: first))
        return AlertFinding("lease/holder", .warning, message, extent: all.count, hold: Self.hold)
    }

    /// A freeze is usually over when a master learns of it. Only its event is left then.
    private var freezes: AlertFinding? {
        let recent = Set(state.events(of: .serverFrozen, within: Self.freezeMemory, before: time).map(\.object))
        let silent = Set(unknown(in: "lease/frozen").map(\.id))
        let frozen = state.activeServers.filter { server in
            if recent.contains(server.name.text) { return true }
            return (server.isUp || silent.contains(server.id)) && server.lease.holder.isFrozen && server.lease.order == nil
        }
        guard !frozen.isEmpty else { return nil }
        return AlertFinding(
            "lease/frozen", .critical, .alertMachinesFrozen(servers: Message.naming(frozen.map(\.name.text))), extent: frozen.count,
            machines: frozen.flatMap { state.protectedMachines(on: $0.id) }, hold: .zero)
    }
}

package import APIDocuments

/// The order of the tables of `top`.
package enum TopOrder: String, CaseIterable, Sendable {
    /// The largest share of memory first.
    case memory
    /// The largest share of virtual CPUs first.
    case cpu
    case name
    /// The measured use of CPUs, their wait, the disk traffic and its latency, each with the largest first.
    case use, wait, disk, latency

    fileprivate var isMeasured: Bool { ![.memory, .cpu, .name].contains(self) }
}

/// The tables of `ovm server top` and `ovm vm top`: the resources that virtual machines reserve, and with `usage` their load.
package enum TopText {
    /// One line about the pool, above the tables.
    package static func title(of answered: Answered<PoolDocument>) -> String {
        let pool = answered.document
        let running = pool.machines.working
        return
            "\(pool.name), master \(answered.meta.master ?? "-"): \(pool.servers.reachable) of \(pool.servers.total) servers reachable, "
            + "\(running) of \(pool.machines.total) virtual machines running, \(QuantityText.time(pool.time))"
    }

    package static func sorted(_ servers: [ServerDocument], by order: TopOrder, usage: RecentUsageDocument? = nil) -> [ServerDocument] {
        sorted(servers, by: order, name: \.name) { server in
            order.isMeasured ? rank(usage?.servers.first { $0.name == server.name }?.figure(for: order)) : ServerUse(server).share(order)
        }
    }

    package static func sorted(
        _ machines: [MachineDocument], by order: TopOrder, servers: [ServerDocument], usage: RecentUsageDocument? = nil
    ) -> [MachineDocument] {
        let figures: [UInt64: RecentMachineDocument] = Self.figures(in: usage)
        let capacities = capacities(of: servers)
        return sorted(machines, by: order, name: \.name) { machine in
            order.isMeasured ? rank(figures[machine.id]?.figure(for: order)) : MachineUse(machine, capacities).share(order)
        }
    }

    package static func table(of servers: [ServerDocument], title: String, usage: RecentUsageDocument? = nil) -> TextTable {
        let columns: [TextTable.Column] = [
            .init("NAME"), .init("STATUS", isStatus: true), .init("VMS", .right), .init("MEMORY", .right), .init("MEM%", .right),
            .init("VCPUS", .right), .init("VCPU%", .right), .init("NETWORK", .right), .init("NET%", .right),
            .init("FREE MEMORY", .right, isWide: true), .init("FREE VCPUS", .right, isWide: true),
        ]
        var table = TextTable(columns + (usage == nil ? [] : RecentUsageText.serverColumns))
        table.title = title
        table.note = UsageText.note(missing: usage?.missing)
        for server in servers {
            let use = ServerUse(server)
            let cells: [String] = [
                server.name, server.status, String(server.machineCount), QuantityText.memory(mebibytes: use.used.memoryMiB),
                percent(use.share(.memory)), String(use.used.virtualCPUs), percent(use.share(.cpu)),
                QuantityText.rate(kilobits: use.used.networkKbps), percent(share(use.used.networkKbps, of: server.capacity.networkKbps)),
                ServerText.free(on: server), ServerText.freeProcessors(on: server),
            ]
            table.add(cells + (usage == nil ? [] : RecentUsageText.cells(of: usage?.servers.first { $0.name == server.name }, server)))
        }
        return table
    }

    /// - Parameter servers: the servers of the pool.
    package static func table(of machines: [MachineDocument], servers: [ServerDocument], title: String, usage: RecentUsageDocument? = nil)
        -> TextTable
    {
        let capacities = capacities(of: servers)
        let figures: [UInt64: RecentMachineDocument] = Self.figures(in: usage)
        let columns: [TextTable.Column] = [
            .init("NAME"), .init("STATUS", isStatus: true), .init("SERVER"), .init("MEMORY", .right), .init("MEM%", .right),
            .init("VCPUS", .right), .init("VCPU%", .right), .init("TASK", .right), .init("TYPE", isWide: true),
            .init("WANTED", isWide: true),
        ]
        var table = TextTable(columns + (usage == nil ? [] : RecentUsageText.machineColumns))
        table.title = title
        table.note = UsageText.note(missing: usage?.missing)
        for machine in machines {
            let use = MachineUse(machine, capacities)
            let cells: [String] = [
                machine.name, MachineText.status(of: machine), machine.server ?? "-",
                QuantityText.memory(mebibytes: machine.requirements.memoryMiB), percent(use.share(.memory)),
                String(machine.requirements.virtualCPUs), percent(use.share(.cpu)), machine.task.map(String.init) ?? "-",
                machine.requirements.domainType, machine.intent,
            ]
            table.add(cells + (usage == nil ? [] : RecentUsageText.cells(of: figures[machine.id])))
        }
        return table
    }

    /// `part` in millionths of `whole`; nil if `whole` is 0.
    fileprivate static func share(_ part: Int, of whole: Int) -> Int? {
        let (scaled, isOverflown) = part.multipliedReportingOverflow(by: 1_000_000)
        return whole > 0 && !isOverflown ? scaled / whole : nil
    }

    private static func percent(_ share: Int?) -> String { share.map(QuantityText.percent(millionths:)) ?? "-" }

    private static func rank(_ figure: Double?) -> Int? { figure.flatMap { Int(exactly: (1_000 * max(0, $0)).rounded()) } }

    private static func figures(in usage: RecentUsageDocument?) -> [UInt64: RecentMachineDocument] {
        Dictionary((usage?.machines ?? []).map { ($0.id, $0) }) { first, _ in first }
    }

    private static func capacities(of servers: [ServerDocument]) -> [String: ResourcesDocument] {
        Dictionary(servers.map { ($0.name, $0.capacity) }) { first, _ in first }
    }

    /// Sorts by share, largest first. Items without a share come last, and equal items are sorted by name.
    private static func sorted<Item>(
        _ items: [Item], by order: TopOrder, name: (Item) -> String, share: (Item) -> Int?
    ) -> [Item] {
        if order == .name { return items.sorted { name($0) < name($1) } }
        return items.sorted { (-(share($0) ?? -1), name($0)) < (-(share($1) ?? -1), name($1)) }
    }
}

/// The resources of a server that are reserved for virtual machines.
private struct ServerUse {
    let used: ResourcesDocument
    private let capacity: ResourcesDocument

    init(_ server: ServerDocument) {
        capacity = server.capacity
        used = ResourcesDocument(
            memoryMiB: Self.taken(capacity.memoryMiB, free: server.free.memoryMiB) + max(0, server.overcommittedMiB ?? 0),
            virtualCPUs: Self.taken(capacity.virtualCPUs, free: server.free.virtualCPUs),
            networkKbps: Self.taken(capacity.networkKbps, free: server.free.networkKbps))
    }

    /// The reserved amount, limited to the range from 0 to `whole`. The caller adds an overcommitment.
    private static func taken(_ whole: Int, free: Int) -> Int { whole - min(max(free, 0), max(whole, 0)) }

    func share(_ order: TopOrder) -> Int? {
        order == .cpu
            ? TopText.share(used.virtualCPUs, of: capacity.virtualCPUs) : TopText.share(used.memoryMiB, of: capacity.memoryMiB)
    }
}

/// The resources that one virtual machine reserves on its server.
private struct MachineUse {
    private let needs: RequirementsDocument
    private let capacity: ResourcesDocument?

    init(_ machine: MachineDocument, _ capacities: [String: ResourcesDocument]) {
        needs = machine.requirements
        capacity = machine.server.flatMap { capacities[$0] }
    }

    func share(_ order: TopOrder) -> Int? {
        guard let capacity else { return nil }
        return order == .cpu
            ? TopText.share(needs.virtualCPUs, of: capacity.virtualCPUs) : TopText.share(needs.memoryMiB, of: capacity.memoryMiB)
    }
}

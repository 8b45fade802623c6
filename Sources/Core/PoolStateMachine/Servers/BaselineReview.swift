package import PoolModel

/// Explains the effects of a server's new CPUs on the pool.
struct BaselineReview {
    /// The limit of the features, and of the machines, in one message.
    private static let mostNames = 12

    let view: PoolView
    /// The servers before the change.
    let servers: [Server]
    let processor: ProcessorFacts
    let name: ServerName

    var findings: [Message] { [otherVendor, loweredBaseline, excludedMachines].compactMap { $0 } }

    private var otherVendor: Message? {
        let vendors = servers.filter { $0.name != name }.compactMap { $0.guestProcessors?.vendor }
        guard !processor.vendor.isEmpty, let other = vendors.first(where: { !$0.isEmpty && $0 != processor.vendor }) else { return nil }
        return Message.vendorsDiffer(server: name, vendor: processor.vendor, other: other)
    }

    private var loweredBaseline: Message? {
        var lost: [String] = []
        for type in [DomainType.hvm, .pv] {
            let guests = servers.compactMap { $0.guestProcessors?.guest(type) }
            guard let guest = guests.first(where: { $0.vendor == processor.vendor && $0.features != .unknown }) else { continue }
            let baseline = guest.levelled(with: servers, as: type).features
            for feature in baseline.lacking(in: processor.offer(to: type).standard) where !lost.contains(feature) { lost.append(feature) }
        }
        guard !lost.isEmpty else { return nil }
        return Message.baselineLowered(
            server: name, features: Array(lost.prefix(Self.mostNames)), rest: max(0, lost.count - Self.mostNames))
    }

    /// This looks at all machines. But few guests differ in their CPUs, so each kind is compared once.
    private var excludedMachines: Message? {
        var verdicts: [DomainType: [GuestProcessor: Bool]] = [:]
        var excluded: [VirtualMachineName] = []
        for stored in view.storedMachines {
            guard let guest = stored.machine.processor, guest.vendor == processor.vendor else { continue }
            let type = stored.machine.requirements.domainType
            let isExcluded = verdicts[type]?[guest] ?? (guest.gap(to: processor, as: type) != nil)
            verdicts[type, default: [:]][guest] = isExcluded
            if isExcluded { excluded.append(stored.machine.name) }
        }
        guard !excluded.isEmpty else { return nil }
        let names: [String] = excluded.sorted().prefix(Self.mostNames).map(\.text)
        return Message.machinesAboveBaseline(server: name, vms: names, rest: excluded.count - names.count)
    }
}

extension PoolState {
    /// Adds events if a server reports other CPUs than before, and records the CPUs of its guests that have none.
    ///
    /// - Parameter server: with its former facts.
    mutating func noteProcessors(in facts: ServerFacts, of server: Server) {
        guard let processor = facts.processor, processor != server.facts?.processor, server.roles.contains(.virtualMachine) else { return }
        // A guest without a record has booted without the baseline. A migration must not make it count as a guest of newer CPUs.
        for id in machines.on(server.id) {
            guard var machine = machines[id], machine.processor == nil else { continue }
            let guest = processor.guest(machine.requirements.domainType)
            machine.placement?.processor = guest
            machines.store(machine, at: appliedIndex)
        }
        let former = activeServers.map { $0.id == server.id ? server : $0 }
        let findings = BaselineReview(view: PoolView(self, seenBy: .everything), servers: former, processor: processor, name: server.name)
            .findings
        for finding in findings { context.note(.server, server.name.text, .serverFacts, finding) }
    }
}

extension PoolView {
    /// The effects on migrations and on the CPU baseline if a server joins with these CPUs.
    package func effects(of processor: ProcessorFacts, on server: ServerName) -> [Message] {
        BaselineReview(view: self, servers: state.activeServers, processor: processor, name: server).findings
    }
}

package import APIDocuments
package import PoolModel
package import PoolRequests
import PoolStateMachine

// Comparisons of the servers' CPUs. A running machine can migrate only to a server with all CPU features that the machine already uses.

extension ProcessorFeatures {
    fileprivate static func read(_ text: String, of field: String) throws(APIRefusal) -> ProcessorFeatures {
        guard let features = ProcessorFeatures(text) else {
            throw .badField(
                field, text, expected: "groups of 8 lower-case hexadecimal digits, such as 1fcbfbff:f7fa3223. The limit is 32 groups")
        }
        return features
    }
}

extension FeatureOfferDocument {
    fileprivate func offer(of field: String) throws(APIRefusal) -> FeatureOffer {
        FeatureOffer(
            standard: try ProcessorFeatures.read(standard, of: "\(field).standard"),
            maximum: try ProcessorFeatures.read(maximum, of: "\(field).maximum"))
    }
}

extension ProcessorFacts {
    /// Reads the CPUs of a joining server.
    package init(_ document: ProcessorDocument) throws(APIRefusal) {
        let features = try ProcessorFeatures.read(document.features, of: "processor.features")
        var live: [DomainType] = []
        for word in document.liveDomainTypes {
            guard let type = DomainType(rawValue: word), live.count < DomainType.allCases.count else {
                throw .badField("processor.liveDomainTypes", word, expected: "only pv, pvh and hvm, each at most once")
            }
            live.append(type)
        }
        let facts = ProcessorFacts(
            vendor: document.vendor, model: document.model, sockets: document.sockets, coresPerSocket: document.coresPerSocket,
            threadsPerCore: document.threadsPerCore, nodes: document.numaNodes, features: features, liveDomainTypes: live)
        guard let facts else {
            throw APIRefusal(
                .badRequest, cause: "The field `processor` has an invalid value.",
                remedy: "Use printable ASCII for the vendor and the model. "
                    + "The numbers of sockets, cores, threads and NUMA nodes must be from 1 to \(Self.counts.upperBound).")
        }
        self = facts
        pvOffer = try document.pvOffer?.offer(of: "processor.pvOffer")
        hvmOffer = try document.hvmOffer?.offer(of: "processor.hvmOffer")
    }
}

extension PoolView {
    /// The servers to which a guest with all features of `server` cannot migrate, ordered by name; nil if there are none.
    package func processorGaps(from server: Server) -> [ProcessorGapDocument]? {
        guard let processor = server.guestProcessors else { return nil }
        return gaps { processor.gap(to: $0) }
    }

    /// The servers whose CPUs cannot take the running or suspended guest, ordered by name; nil if there are none.
    package func processorGaps(of machine: VirtualMachine) -> [ProcessorGapDocument]? {
        guard let guest = machine.processor else { return nil }
        return gaps { guest.gap(to: $0, as: machine.requirements.domainType) }
    }

    /// The features of a server that the baseline hides; nil if there are none.
    func hiddenFeatures(of server: Server) -> [String]? {
        var names: [String] = []
        for type in [DomainType.hvm, .pv] {
            guard let own = server.guestProcessors?.guest(type) else { continue }
            let baseline = own.levelled(with: activeServers, as: type)
            for name in own.features.lacking(in: baseline.features) where !names.contains(name) { names.append(name) }
        }
        return names.isEmpty ? nil : names
    }

    /// The features of its server that a guest lacks; nil if there are none.
    func hiddenFeatures(of machine: VirtualMachine) -> [String]? {
        guard let placement = machine.placement, let guest = placement.processor, let own = server(placement.server)?.guestProcessors else {
            return nil
        }
        let names = own.offer(to: machine.requirements.domainType).standard.lacking(in: guest.features)
        return names.isEmpty ? nil : names
    }

    /// The limits of migrations after the next boot. Nil unless that boot will give the guest all features of its server.
    func migrationTargets(of machine: VirtualMachine) -> [MigrationTargetsDocument]? {
        let needs = machine.nextStart?.requirements ?? machine.requirements
        guard needs.processorMode == .host, machine.processor == nil || machine.nextStart != nil else { return nil }
        let hosts = processorsByName
        // Few servers differ in their CPUs, so each kind is compared once.
        var takers: [GuestProcessor: [ServerName]] = [:]
        return hosts.compactMap { host -> MigrationTargetsDocument? in
            let guest = host.facts.guest(needs.domainType)
            let names: [ServerName] = takers[guest] ?? hosts.filter { guest.gap(to: $0.facts, as: needs.domainType) == nil }.map { $0.name }
            takers[guest] = names
            let targets = names.filter { $0 != host.name }.map(\.text)
            return targets.count == hosts.count - 1 ? nil : MigrationTargetsDocument(server: host.name.text, targets: targets)
        }
    }

    /// The warnings for a server that joins with these CPUs and roles. Nil if there are none.
    package func joinWarnings(for processor: ProcessorFacts?, _ name: ServerName, _ roles: ServerRoles?) -> [FindingDocument]? {
        guard let processor, roles?.contains(.virtualMachine) == true else { return nil }
        let warnings = effects(of: processor, on: name).map { FindingDocument($0) }
        return warnings.isEmpty ? nil : warnings
    }

    private var processorsByName: [(name: ServerName, facts: ProcessorFacts)] {
        var found: [(name: ServerName, facts: ProcessorFacts)] = []
        for server in activeServers {
            if let facts = server.guestProcessors { found.append((server.name, facts)) }
        }
        return found.sorted { $0.name < $1.name }
    }

    private func gaps(_ compare: (ProcessorFacts) -> ProcessorGap?) -> [ProcessorGapDocument]? {
        let found = processorsByName.compactMap { host -> ProcessorGapDocument? in
            compare(host.facts).map { ProcessorGapDocument(server: host.name.text, features: $0.features, vendor: $0.vendor) }
        }
        return found.isEmpty ? nil : found
    }
}

package import APIDocuments
package import PoolModel
package import PoolRequests
import PoolStateMachine

// Comparisons of the servers' CPUs. A running machine can migrate only to a server with all CPU features that the machine already uses.

extension ProcessorDocument {
    init(_ facts: ProcessorFacts) {
        self.init(
            vendor: facts.vendor, model: facts.model, sockets: facts.sockets, coresPerSocket: facts.coresPerSocket,
            threadsPerCore: facts.threadsPerCore, numaNodes: facts.nodes, features: facts.features.text,
            liveDomainTypes: facts.liveDomainTypes.map(\.rawValue))
    }
}

extension ProcessorFacts {
    /// Reads the CPUs of a joining server.
    package init(_ document: ProcessorDocument) throws(APIRefusal) {
        guard let features = ProcessorFeatures(document.features) else {
            throw .badField(
                "processor.features", document.features,
                expected: "groups of 8 lower-case hexadecimal digits, such as 1fcbfbff:f7fa3223. The limit is 32 groups")
        }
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
    }
}

extension PoolView {
    /// The servers to which machines cannot migrate live from `server`, ordered by name; nil if there are none.
    package func processorGaps(from server: Server) -> [ProcessorGapDocument]? {
        guard let processor = server.facts?.processor else { return nil }
        let gaps = serversByName(without: server.id).compactMap { other -> ProcessorGapDocument? in
            guard let gap = other.facts?.processor.flatMap({ processor.gap(to: $0) }) else { return nil }
            return ProcessorGapDocument(server: other.name.text, features: gap.features, vendor: gap.vendor)
        }
        return gaps.isEmpty ? nil : gaps
    }

    /// The warnings for a joining server with these CPUs: one sentence for each pair of servers, and direction, between which machines
    /// cannot migrate live. Nil if there are none.
    ///
    /// - Parameter server: the number of the joining server; nil if it has none yet.
    package func joinWarnings(for processor: ProcessorFacts?, _ name: ServerName, _ server: ServerID?) -> [String]? {
        guard let processor else { return nil }
        var warnings: [String] = []
        for other in serversByName(without: server) {
            guard let theirs = other.facts?.processor else { continue }
            if let gap = theirs.gap(to: processor) { warnings.append(gap.sentence(from: other.name, to: name)) }
            if let gap = processor.gap(to: theirs) { warnings.append(gap.sentence(from: name, to: other.name)) }
        }
        return warnings.isEmpty ? nil : warnings
    }

    private func serversByName(without server: ServerID?) -> [Server] {
        activeServers.filter { $0.id != server }.sorted { $0.name < $1.name }
    }
}

extension ProcessorGap {
    /// The greatest number of features in a sentence.
    private static let namedFeatures = 12

    fileprivate func sentence(from server: ServerName, to other: ServerName) -> String {
        var reasons: [String] = []
        if let vendor { reasons.append("are from another vendor (\(vendor))") }
        if !features.isEmpty {
            let rest = features.count - Self.namedFeatures
            let names = features.prefix(Self.namedFeatures).joined(separator: ", ")
            reasons.append("lack \(names)" + (rest > 0 ? " and \(rest) more features" : ""))
        }
        let difference = reasons.joined(separator: " and ")
        return "Virtual machines that start on \(server) cannot migrate live to \(other). The CPUs of \(other) \(difference)."
    }
}

import PoolModel

/// The CPUs of a host in simulated.json and in the protocol. Missing values use the defaults.
struct ProcessorFactsDocument: Codable, Sendable {
    var vendor: String?
    var model: String?
    var sockets: Int?
    var coresPerSocket: Int?
    var threadsPerCore: Int?
    var nodes: Int?
    /// The feature words in the format of hw_caps in `xl info`.
    var features: String?
    /// A subset of `pv`, `pvh` and `hvm`.
    var liveDomainTypes: [String]?

    init(_ facts: ProcessorFacts) {
        vendor = facts.vendor
        model = facts.model
        sockets = facts.sockets
        coresPerSocket = facts.coresPerSocket
        threadsPerCore = facts.threadsPerCore
        nodes = facts.nodes
        features = facts.features.text
        liveDomainTypes = facts.liveDomainTypes.map(\.rawValue)
    }

    /// Returns the CPU data, with defaults for missing values.
    ///
    /// - Parameter count: the number of the host's CPUs.
    func facts(of count: Int) throws(DocumentFault) -> ProcessorFacts {
        let usual = SimulatedCapacity.usualProcessor(of: count)
        guard let features = features.map({ ProcessorFeatures($0) }) ?? usual.features else {
            throw DocumentFault("`processor.features` must have the format of hw_caps in `xl info`, such as bfebfbff:77fef3ff")
        }
        let counts = [("sockets", sockets), ("coresPerSocket", coresPerSocket), ("threadsPerCore", threadsPerCore), ("nodes", nodes)]
        for (key, number) in counts where !ProcessorFacts.counts.contains(number ?? 1) {
            throw DocumentFault("`processor.\(key)` must be 1 to \(ProcessorFacts.counts.upperBound)")
        }
        let live = try liveDomainTypes.map { (words) throws(DocumentFault) in
            try FactsDocument.checkedTypes(words, "processor.liveDomainTypes", mayBeEmpty: true)
        }
        guard
            let facts = ProcessorFacts(
                vendor: vendor ?? usual.vendor, model: model ?? usual.model, sockets: sockets ?? usual.sockets,
                coresPerSocket: coresPerSocket ?? usual.coresPerSocket, threadsPerCore: threadsPerCore ?? usual.threadsPerCore,
                nodes: nodes ?? usual.nodes, features: features, liveDomainTypes: live ?? usual.liveDomainTypes)
        else { throw DocumentFault("`processor.vendor` and `processor.model` must be short names in printable ASCII") }
        return facts
    }
}

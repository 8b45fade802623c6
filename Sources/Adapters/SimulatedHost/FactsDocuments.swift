import PoolModel

/// A network card in simulated.json and in the protocol.
struct CardDocument: Codable, Sendable {
    var name: String
    var kilobitsPerSecond: Int
}

/// A bridge in simulated.json and in the protocol.
struct BridgeDocument: Codable, Sendable {
    var name: String
    var cards: [String]
}

/// A storage root in simulated.json and in the protocol.
struct StorageRootDocument: Codable, Sendable {
    var path: String
    var shared: Bool
    var mebibytes: Int
    var identity: String?
}

/// The resources of a host as text and plain numbers. Every value is checked, because anybody can write these documents.
struct FactsDocument: Codable, Sendable {
    /// In MiB.
    var memory: Int
    /// In MiB.
    var reserve: Int
    var processors: Int
    var cards: [CardDocument]
    var bridges: [BridgeDocument]
    var storageRoots: [StorageRootDocument]
    var domainTypes: [String]
    var hypervisor: String?
    var processor: ProcessorFactsDocument?
    var devices: [SimulatedDeviceDocument]?
    var chargesOverhead: Bool?
}

/// An error in a document. The reason continues a sentence that starts with the document's name.
struct DocumentFault: Error, Hashable, Sendable {
    let reason: String
    init(_ reason: String) { self.reason = reason }
}

extension FactsDocument {
    init(_ facts: ServerFacts) {
        self.init(
            memory: facts.totalMemory.count, reserve: facts.reservedMemory.count, processors: facts.processors,
            cards: facts.cards.map { CardDocument(name: $0.name, kilobitsPerSecond: $0.speed.count) },
            bridges: facts.bridges.map { BridgeDocument(name: $0.name, cards: $0.cards) },
            storageRoots: facts.storageRoots.map {
                StorageRootDocument(path: $0.path, shared: $0.isShared, mebibytes: $0.capacity.count, identity: $0.identity)
            }, domainTypes: facts.domainTypes.map(\.rawValue), hypervisor: facts.hypervisor,
            processor: facts.processor.map { ProcessorFactsDocument($0) })
        chargesOverhead = facts.chargesOverhead
        if !facts.devices.isEmpty { devices = facts.devices.map { SimulatedDeviceDocument($0) } }
    }

    /// Returns the capacity that the document describes. Checks every limit.
    func capacity() throws(DocumentFault) -> SimulatedCapacity {
        let limits = SimulatedHostLimits.self
        guard (0...limits.memory.count).contains(memory) else { throw DocumentFault("`memory` must be 0 to \(limits.memory.count) MiB") }
        guard (0...memory).contains(reserve) else { throw DocumentFault("`reserve` must be between 0 and `memory`") }
        guard (1...limits.processors).contains(processors) else { throw DocumentFault("`processors` must be 1 to \(limits.processors)") }
        for (what, count) in [("cards", cards.count), ("bridges", bridges.count), ("storageRoots", storageRoots.count)] {
            guard count <= limits.listedItems else { throw DocumentFault("`\(what)` has more than \(limits.listedItems) items") }
        }
        var capacity = SimulatedCapacity(
            memory: Mebibytes(memory), reserve: Mebibytes(reserve), processors: processors, cards: try checkedCards(),
            bridges: try checkedBridges(), storageRoots: try checkedStorageRoots(),
            domainTypes: try Self.checkedTypes(domainTypes, "domainTypes"), processor: try processor?.facts(of: processors))
        capacity.devices = try SimulatedDeviceDocument.devices(devices ?? [])
        capacity.chargesOverhead = chargesOverhead ?? false
        return capacity
    }

    private func checkedCards() throws(DocumentFault) -> [NetworkInterfaceCard] {
        try requireNames(cards.map(\.name), of: "cards")
        var checked: [NetworkInterfaceCard] = []
        for card in cards {
            guard (1...SimulatedHostLimits.speed.count).contains(card.kilobitsPerSecond) else {
                throw DocumentFault("`kilobitsPerSecond` of the card \(card.name) must be 1 to \(SimulatedHostLimits.speed.count)")
            }
            checked.append(NetworkInterfaceCard(name: card.name, speed: KilobitsPerSecond(card.kilobitsPerSecond)))
        }
        return checked
    }

    private func checkedBridges() throws(DocumentFault) -> [NetworkBridge] {
        try requireNames(bridges.map(\.name), of: "bridges")
        let known = Set(cards.map(\.name))
        for bridge in bridges {
            guard bridge.cards.count <= SimulatedHostLimits.listedItems, bridge.cards.allSatisfy(known.contains) else {
                throw DocumentFault("the bridge \(bridge.name) uses a network card that is not listed in `cards`")
            }
        }
        return bridges.map { NetworkBridge(name: $0.name, cards: $0.cards) }
    }

    private func checkedStorageRoots() throws(DocumentFault) -> [StorageRoot] {
        try requireNames(storageRoots.map(\.path), of: "storageRoots")
        var checked: [StorageRoot] = []
        for root in storageRoots {
            guard root.path.hasPrefix("/") else { throw DocumentFault("the storage root \"\(root.path)\" must begin with a slash") }
            guard root.path == "/" || !root.path.hasSuffix("/") else {
                throw DocumentFault("the storage root \"\(root.path)\" must not end with a slash")
            }
            // One PiB is 2^30 MiB.
            guard (0...1_024 * 1_024 * 1_024).contains(root.mebibytes) else {
                throw DocumentFault("the value of `mebibytes` for \(root.path) must be from 0 to 1073741824")
            }
            guard root.identity.map({ (1...SimulatedHostLimits.nameBytes).contains($0.utf8.count) }) ?? true else {
                throw DocumentFault(
                    "the value of `identity` for \(root.path) must be 1 to \(SimulatedHostLimits.nameBytes) bytes long")
            }
            checked.append(
                StorageRoot(path: root.path, isShared: root.shared, capacity: Mebibytes(root.mebibytes), identity: root.identity))
        }
        return checked
    }

    static func checkedTypes(_ words: [String], _ what: String, mayBeEmpty: Bool = false) throws(DocumentFault) -> [DomainType] {
        let types = words.prefix(DomainType.allCases.count + 1).map { DomainType(rawValue: $0) }
        let known = types.compactMap { $0 }
        guard mayBeEmpty || !known.isEmpty, known.count == types.count, known.count == words.count, Set(known).count == known.count else {
            throw DocumentFault("`\(what)` must list pv, pvh or hvm, each at most once")
        }
        return known
    }

    private func requireNames(_ names: [String], of what: String) throws(DocumentFault) {
        guard names.allSatisfy({ (1...SimulatedHostLimits.nameBytes).contains($0.utf8.count) }) else {
            throw DocumentFault("each name in `\(what)` must be 1 to \(SimulatedHostLimits.nameBytes) bytes long")
        }
        guard Set(names).count == names.count else { throw DocumentFault("`\(what)` has the same name twice") }
    }
}

extension FactsDocument {
    /// Returns the facts that a host reports about itself.
    func serverFacts() throws(DocumentFault) -> ServerFacts {
        guard let hypervisor, hypervisor.utf8.count <= SimulatedHostLimits.nameBytes else {
            throw DocumentFault("the field `hypervisor` is missing or too long")
        }
        let capacity = try capacity()
        var facts = ServerFacts(
            totalMemory: capacity.memory, reservedMemory: capacity.reserve, processors: capacity.processors, cards: capacity.cards,
            bridges: capacity.bridges, storageRoots: capacity.storageRoots, domainTypes: capacity.domainTypes, hypervisor: hypervisor,
            processor: processor == nil ? nil : capacity.processor)
        facts.devices = capacity.devices
        facts.chargesOverhead = capacity.chargesOverhead
        return facts
    }
}

import FoundationEssentials
import PoolModel

/// The settings in `simulated.json`: the resources and durations of a simulated host. Missing keys use the defaults.
package struct SimulatedHostSettings: Hashable, Sendable {
    package var capacity: SimulatedCapacity
    package var durations: SimulatedDurations
    /// The folder that represents shared storage. Hosts with the same folder share a storage. Nil means no shared storage.
    package var sharedFolder: String?

    /// The file name in the data directory.
    package static let fileName = "simulated.json"

    package init(
        capacity: SimulatedCapacity = SimulatedCapacity(), durations: SimulatedDurations = SimulatedDurations(), sharedFolder: String? = nil
    ) {
        self.capacity = capacity
        self.durations = durations
        self.sharedFolder = sharedFolder
    }

    /// Reads the file at `path`. A missing file gives the defaults.
    package init(path: String) throws(SimulatedHostError) {
        guard let bytes = try BoundedFile.read(path, limit: SimulatedHostLimits.settingsBytes) else {
            self.init()
            return
        }
        try self.init(bytes: bytes, path: path)
    }

    /// Reads the settings from bytes. `path` is used for the error only.
    package init(bytes: [UInt8], path: String) throws(SimulatedHostError) {
        let document: SettingsDocument
        do {
            document = try JSONDecoder().decode(SettingsDocument.self, from: Data(bytes))
        } catch {
            throw .badSettings(path: path, reason: Self.reason(of: error))
        }
        do throws(DocumentFault) {
            capacity = try document.facts.capacity()
            capacity.variesLoad = document.variesLoad ?? false
            durations = try document.durations?.durations() ?? SimulatedDurations()
            sharedFolder = document.sharedFolder
            guard sharedFolder?.hasPrefix("/") ?? true else { throw DocumentFault("`sharedFolder` must be an absolute path") }
        } catch {
            throw .badSettings(path: path, reason: error.reason)
        }
    }

    /// Returns the content of the file. The caller must write it atomically.
    package func encoded() -> [UInt8] {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.prettyPrinted, .sortedKeys, .withoutEscapingSlashes]
        do {
            return Array(try encoder.encode(SettingsDocument(self))) + [UInt8(ascii: "\n")]
        } catch {
            preconditionFailure("settings of our own cannot be written as JSON: \(error)")
        }
    }

    /// Returns the key that caused a decoding error, as part of a sentence. The value is left out because it may be long.
    private static func reason(of error: any Error) -> String {
        func name(_ keys: [any CodingKey]) -> String { keys.map { $0.intValue.map { "[\($0)]" } ?? $0.stringValue }.joined(separator: ".") }
        switch error {
        case DecodingError.typeMismatch(_, let context), DecodingError.valueNotFound(_, let context):
            return context.codingPath.isEmpty ? "it does not contain a JSON object" : "`\(name(context.codingPath))` has the wrong type"
        case DecodingError.keyNotFound(let key, let context): return "the key `\(name(context.codingPath + [key]))` is missing"
        default: return "it has a syntax error or a number out of range"
        }
    }
}

/// The keys of simulated.json.
private struct SettingsDocument: Codable {
    var facts: FactsDocument
    var durations: DurationsDocument?
    var sharedFolder: String?
    var variesLoad: Bool?

    private enum CodingKeys: String, CodingKey {
        case memory, reserve, processors, cards, bridges, storageRoots, domainTypes, durations, sharedFolder, processor, variesLoad, devices
        case chargesOverhead
    }

    init(_ settings: SimulatedHostSettings) {
        facts = FactsDocument(
            SimulatedHostModel(
                capacity: settings.capacity, boot: UniqueIdentifier(high: 0, low: 0), seed: 0, now: .zero
            ).facts)
        durations = settings.durations == SimulatedDurations() ? nil : DurationsDocument(settings.durations)
        sharedFolder = settings.sharedFolder
        variesLoad = settings.capacity.variesLoad ? true : nil
    }

    init(from decoder: any Decoder) throws {
        let container = try decoder.container(keyedBy: CodingKeys.self)
        let usual = FactsDocument(
            SimulatedHostModel(capacity: SimulatedCapacity(), boot: UniqueIdentifier(high: 0, low: 0), seed: 0, now: .zero).facts)
        facts = FactsDocument(
            memory: try container.decodeIfPresent(Int.self, forKey: .memory) ?? usual.memory,
            reserve: try container.decodeIfPresent(Int.self, forKey: .reserve) ?? usual.reserve,
            processors: try container.decodeIfPresent(Int.self, forKey: .processors) ?? usual.processors,
            cards: try container.decodeIfPresent([CardDocument].self, forKey: .cards) ?? usual.cards,
            bridges: try container.decodeIfPresent([BridgeDocument].self, forKey: .bridges) ?? usual.bridges,
            storageRoots: try container.decodeIfPresent([StorageRootDocument].self, forKey: .storageRoots) ?? usual.storageRoots,
            domainTypes: try container.decodeIfPresent([String].self, forKey: .domainTypes) ?? usual.domainTypes,
            processor: try container.decodeIfPresent(ProcessorFactsDocument.self, forKey: .processor))
        facts.devices = try container.decodeIfPresent([SimulatedDeviceDocument].self, forKey: .devices)
        facts.chargesOverhead = try container.decodeIfPresent(Bool.self, forKey: .chargesOverhead) ?? usual.chargesOverhead
        durations = try container.decodeIfPresent(DurationsDocument.self, forKey: .durations)
        sharedFolder = try container.decodeIfPresent(String.self, forKey: .sharedFolder)
        variesLoad = try container.decodeIfPresent(Bool.self, forKey: .variesLoad)
    }

    func encode(to encoder: any Encoder) throws {
        var container = encoder.container(keyedBy: CodingKeys.self)
        try container.encode(facts.memory, forKey: .memory)
        try container.encode(facts.reserve, forKey: .reserve)
        try container.encode(facts.processors, forKey: .processors)
        try container.encode(facts.cards, forKey: .cards)
        try container.encode(facts.bridges, forKey: .bridges)
        try container.encode(facts.storageRoots, forKey: .storageRoots)
        try container.encode(facts.domainTypes, forKey: .domainTypes)
        try container.encodeIfPresent(facts.devices, forKey: .devices)
        try container.encodeIfPresent(facts.chargesOverhead, forKey: .chargesOverhead)
        try container.encodeIfPresent(durations, forKey: .durations)
        try container.encodeIfPresent(sharedFolder, forKey: .sharedFolder)
        try container.encodeIfPresent(variesLoad, forKey: .variesLoad)
        try container.encodeIfPresent(facts.processor, forKey: .processor)
    }
}

/// The durations in simulated.json. Each has a minimum and a maximum in milliseconds.
private struct DurationsDocument: Codable {
    var create: [Int]?
    var unpause: [Int]?
    var shutdown: [Int]?
    var destroy: [Int]?
    var guestShutdown: [Int]?
    var dump: [Int]?
    var suspend: [Int]?
    var sendGibibyte: [Int]?

    init(_ durations: SimulatedDurations) {
        create = Self.bounds(durations.create)
        unpause = Self.bounds(durations.unpause)
        shutdown = Self.bounds(durations.shutdown)
        destroy = Self.bounds(durations.destroy)
        guestShutdown = Self.bounds(durations.guestShutdown)
        dump = Self.bounds(durations.dump)
        suspend = Self.bounds(durations.suspend)
        sendGibibyte = Self.bounds(durations.sendGibibyte)
    }

    func durations() throws(DocumentFault) -> SimulatedDurations {
        let usual = SimulatedDurations()
        var read = SimulatedDurations(
            create: try Self.span(create) ?? usual.create, unpause: try Self.span(unpause) ?? usual.unpause,
            shutdown: try Self.span(shutdown) ?? usual.shutdown, destroy: try Self.span(destroy) ?? usual.destroy,
            guestShutdown: try Self.span(guestShutdown) ?? usual.guestShutdown)
        read.dump = try Self.span(dump) ?? usual.dump
        read.suspend = try Self.span(suspend) ?? usual.suspend
        read.sendGibibyte = try Self.span(sendGibibyte) ?? usual.sendGibibyte
        return read
    }

    private static func bounds(_ span: SimulatedSpan) -> [Int] {
        [Int(span.least.wholeNanoseconds / 1_000_000), Int(span.most.wholeNanoseconds / 1_000_000)]
    }

    private static func span(_ bounds: [Int]?) throws(DocumentFault) -> SimulatedSpan? {
        guard let bounds else { return nil }
        let longest = Int(SimulatedDurations.longest.wholeNanoseconds / 1_000_000)
        guard bounds.count == 2, bounds[0] >= 0, bounds[1] >= bounds[0], bounds[1] <= longest else {
            throw DocumentFault("each value in `durations` must be a range such as [100, 500], from 0 to \(longest) milliseconds")
        }
        return SimulatedSpan(.milliseconds(bounds[0]), .milliseconds(bounds[1]))
    }
}

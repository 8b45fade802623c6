import APIDocuments
import PoolModel
import PoolRequests
import PoolStateMachine
import PoolViews

/// The sections of the pool's state, in the order of its pages. The raw values are part of the cursor.
enum PoolStateSection: String, CaseIterable, Comparable {
    case server
    case vm
    case rule
    case tag

    static func < (left: PoolStateSection, right: PoolStateSection) -> Bool { left.place < right.place }
    private var place: Int { Self.allCases.firstIndex(of: self) ?? 0 }
}

/// The position of the last element of a page: `INDEX/SECTION/NAME` or `INDEX/tag/MACHINE/KEY`. The index ensures that the following pages
/// show the same state, even if the pool has changed since.
struct PoolStateCursor: Hashable, Sendable {
    let index: LogIndex
    let section: PoolStateSection
    /// The name of the server, machine or rule. For a tag, the name of its machine.
    let name: String
    /// The key of a tag; otherwise empty.
    let key: String

    init(index: LogIndex, section: PoolStateSection, name: String, key: String = "") {
        self.index = index
        self.section = section
        self.name = name
        self.key = key
    }

    /// Reads a cursor. Returns nil if the text is not a valid cursor.
    init?(_ text: String) {
        let parts = text.split(separator: "/", maxSplits: 3, omittingEmptySubsequences: false).map(String.init)
        guard parts.count >= 3, let index = UInt64(parts[0]), index > 0, let section = PoolStateSection(rawValue: parts[1]) else {
            return nil
        }
        let key = parts.count > 3 ? parts[3] : ""
        guard VirtualMachineName(parts[2]) != nil, section == .tag ? TagKey(key) != nil : parts.count == 3 else { return nil }
        self.init(index: LogIndex(index), section: section, name: parts[2], key: key)
    }

    var text: String { "\(index)/\(section.rawValue)/\(name)" + (section == .tag ? "/\(key)" : "") }

    /// Whether the cursor is before the element with this name.
    func isBefore(_ section: PoolStateSection, _ name: String, _ key: String = "") -> Bool {
        guard section == self.section else { return section > self.section }
        guard name == self.name else { return self.name.utf8.lexicographicallyPrecedes(name.utf8) }
        return self.key.utf8.lexicographicallyPrecedes(key.utf8)
    }
}

/// The page that a request asks for. It has at most `limit` elements and about `APILimits.stateBytes` bytes.
struct PoolStatePage: Sendable {
    let limit: Int
    let after: PoolStateCursor?

    init(_ request: APIRequest) throws(APIRefusal) {
        let most = APILimits.stateElements
        limit =
            try request.query["limit"].map { (text) throws(APIRefusal) in
                guard let limit = Int(text), (1...most).contains(limit) else {
                    throw .badField("limit", text, expected: "a number from 1 to \(most)")
                }
                return limit
            } ?? most
        after = try request.query["after"].map { (text) throws(APIRefusal) in
            guard let cursor = PoolStateCursor(text) else {
                throw .badField("after", text, expected: "the value of `next` from the previous response")
            }
            return cursor
        }
    }
}

/// A page while it is being built.
private struct PoolStateParts {
    private let page: PoolStatePage
    private let index: LogIndex
    private(set) var servers: [ServerDocument] = []
    /// The JSON of each machine.
    private(set) var machines: [[UInt8]] = []
    private(set) var rules: [RuleDocument] = []
    private(set) var tags: [MachineTagDocument] = []
    private var last: PoolStateCursor?
    private var count = 0
    private var bytes = 0
    private var isFull = false

    /// The cursor for the following page; nil on the last page.
    var next: String? { isFull ? last?.text : nil }

    /// - Parameter shown: the virtual machines of all pages, ordered by name.
    init(_ state: PoolView, _ shown: [StoredMachine], _ page: PoolStatePage, master: ServerID?) throws(APIRefusal) {
        self.page = page
        index = state.appliedIndex
        for section in PoolStateSection.allCases where !isFull && section >= page.after?.section ?? .server {
            switch section {
            case .server: try addServers(state, master)
            case .vm: try addMachines(shown, state)
            case .rule: try addRules(state)
            case .tag: addTags(of: shown)
            }
        }
    }

    private mutating func addServers(_ state: PoolView, _ master: ServerID?) throws(APIRefusal) {
        for server in state.activeServers.sorted(by: { $0.name < $1.name }) where isWanted(.server, server.name.text) {
            let document = ServerDocument(server, state, master: master)
            guard admit(.server, server.name.text, bytes: try APIJSON.part(document).count) else { return }
            servers.append(document)
        }
    }

    private mutating func addMachines(_ shown: [StoredMachine], _ state: PoolView) throws(APIRefusal) {
        for stored in shown where isWanted(.vm, stored.machine.name.text) {
            let json = try APIJSON.part(MachineDocument(stored.machine, state, isComplete: false))
            guard admit(.vm, stored.machine.name.text, bytes: json.count) else { return }
            machines.append(json)
        }
    }

    private mutating func addRules(_ state: PoolView) throws(APIRefusal) {
        for rule in state.rulesInOrder where isWanted(.rule, rule.definition.name.text) {
            let document = RuleDocument(rule, state, isComplete: false)
            guard admit(.rule, rule.definition.name.text, bytes: try APIJSON.part(document).count) else { return }
            rules.append(document)
        }
    }

    private mutating func addTags(of shown: [StoredMachine]) {
        for stored in shown where !stored.machine.tags.isEmpty {
            let machine = stored.machine
            let name = machine.name.text
            // Machines before the cursor are skipped without a look at their tags.
            if let after = page.after, after.section == .tag, after.name != name, !after.isBefore(.tag, name) { continue }
            for key in machine.tags.keys.filter({ isWanted(.tag, name, $0.text) }).sorted() {
                guard let value = machine.tags[key] else { continue }
                // The size is estimated, because encoding millions of tags a second time would be slow.
                let size = Self.bytesOfTag + name.utf8.count + key.text.utf8.count + value.utf8.count
                guard admit(.tag, name, key.text, bytes: size) else { return }
                tags.append(MachineTagDocument(vm: name, key: key.text, value: value))
            }
        }
    }

    /// The bytes that JSON adds to the three texts of a tag.
    private static let bytesOfTag = 40

    private func isWanted(_ section: PoolStateSection, _ name: String, _ key: String = "") -> Bool {
        page.after?.isBefore(section, name, key) ?? true
    }

    /// Adds an element to the page if there is space. The first element always fits, since it is never larger than an answer about this
    /// element alone.
    private mutating func admit(_ section: PoolStateSection, _ name: String, _ key: String = "", bytes size: Int) -> Bool {
        guard count == 0 || count < page.limit && bytes + size <= APILimits.stateBytes else {
            isFull = true
            return false
        }
        count += 1
        bytes += size
        last = PoolStateCursor(index: index, section: section, name: name, key: key)
        return true
    }
}

extension SplicedDocument<PoolStateDocument> {
    /// - Parameter base: a state that the client has. The document omits the machines that are the same there.
    init(_ state: PoolView, _ page: PoolStatePage, base: PoolView?, master: ServerID?, firstKept: LogIndex?) throws(APIRefusal) {
        guard let pool = state.pool else {
            throw APIRefusal(
                .notFound, cause: "That moment is from before the pool was set up.",
                remedy: "Request a later log entry."
            )
        }
        let changes = base.map { MachineChanges(from: $0, to: state) }
        let named = (changes?.changed ?? state.storedMachines).map { (name: $0.machine.name, stored: $0) }
        let parts = try PoolStateParts(state, named.sorted { $0.name < $1.name }.map(\.stored), page, master: master)
        var rest = PoolStateDocument(
            index: state.appliedIndex.number, time: APITime(state.poolTime), firstIndex: firstKept?.number,
            pool: PoolDocument(state, pool), servers: parts.servers, machines: [], rules: parts.rules, tags: parts.tags,
            tagCount: state.tagCount, ruleCount: state.rules.count, next: parts.next)
        rest.goneMachines = changes?.gone.map(\.number)
        self.init(rest, key: "machines", elements: parts.machines)
    }
}

/// The virtual machines that differ between two states. Either state can be the older one.
private struct MachineChanges {
    /// In no order.
    let changed: [StoredMachine]
    let gone: [VirtualMachineID]

    init(from base: PoolView, to state: PoolView) {
        // A document also repeats facts about other objects, as in `LiveDocuments`.
        let isElsewhere = LiveSurroundings(withoutOwners: base) != LiveSurroundings(withoutOwners: state)
        var renamed: [AccountID: Bool] = [:]
        func isRenamed(_ owner: AccountID) -> Bool {
            if let known = renamed[owner] { return known }
            let differs = base.ownerName(owner) != state.ownerName(owner)
            renamed[owner] = differs
            return differs
        }
        func differs(_ stored: StoredMachine, from former: StoredMachine) -> Bool {
            guard former.changedAt == stored.changedAt else { return true }
            guard isElsewhere || stored.machine.awaitedStart != nil || stored.machine.owner.map(isRenamed) == true else { return false }
            return MachineDocument(former.machine, base, isComplete: false) != MachineDocument(stored.machine, state, isComplete: false)
        }
        var common = 0
        changed = state.storedMachines.filter { stored in
            guard let former = base.storedMachine(stored.machine.id) else { return true }
            common += 1
            return differs(stored, from: former)
        }
        gone = common == base.machineCount ? [] : base.storedMachines.map(\.machine.id).filter { state.storedMachine($0) == nil }.sorted()
    }
}

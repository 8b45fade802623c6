import APIDocuments
import PoolModel
import PoolStateMachine
import PoolViews

/// The changed documents of one message. The names are those of the lists.
struct LiveContent: Encodable, Sendable {
    private(set) var machines: [MachineDocument]?
    private(set) var servers: [ServerDocument]?
    private(set) var tasks: [TaskDocument]?
    private(set) var rules: [RuleDocument]?
    private(set) var repositories: [RepositoryDocument]?
    private(set) var volumes: [VolumeDocument]?
    private(set) var templates: [TemplateDocument]?
    private(set) var pool: LivePoolDocument?
    /// The numbers of the objects that were deleted, or that the reader no longer sees, by the name of their list.
    private(set) var gone: [String: [UInt64]]?

    /// The changes after a version of the documents. Nil if that version is too old.
    init?(_ documents: LiveDocuments, after version: UInt64) {
        var gone: [String: [UInt64]] = [:]
        func changes<Document>(_ name: String, _ table: LiveTable<Document>) -> [Document]? {
            guard let changes = table.changes(after: version) else { return nil }
            if !changes.gone.isEmpty { gone[name] = changes.gone }
            return changes.documents
        }
        guard let machines = changes("machines", documents.machines), let servers = changes("servers", documents.servers),
            let tasks = changes("tasks", documents.tasks), let rules = changes("rules", documents.rules),
            let repositories = changes("repositories", documents.repositories), let volumes = changes("volumes", documents.volumes),
            let templates = changes("templates", documents.templates)
        else { return nil }
        self.machines = machines
        self.servers = servers
        self.tasks = tasks
        self.rules = rules
        self.repositories = repositories
        self.volumes = volumes
        self.templates = templates
        pool = documents.poolVersion > version ? documents.pool : nil
        self.gone = gone
        dropEmptyLists()
    }

    /// The first message of a stream: all documents that have changed after a log index, and some more.
    ///
    /// - Parameter former: the pool at that index, if something was deleted since.
    init(_ documents: LiveDocuments, since index: LogIndex, former: PoolView?) {
        // The few documents of these kinds change with many others, and a repeated document does no harm.
        servers = documents.servers.documents(after: .zero)
        rules = documents.rules.documents(after: .zero)
        repositories = documents.repositories.documents(after: .zero)
        templates = documents.templates.documents(after: .zero)
        pool = documents.pool
        machines = documents.machines.documents(after: index) {
            if $0.protection?.keepsLease == true { return true }
            return $0.blockedReason != nil || $0.waitsForDisks == true || $0.requirements.devices != nil
        }
        tasks = documents.tasks.documents(after: index) { !$0.hasEnded }
        volumes = documents.volumes.documents(after: index) { $0.task != nil || $0.status == VolumeStatusWord.unreachable.rawValue }
        if let former {
            func lost<Document>(_ table: LiveTable<Document>, _ numbers: some Sequence<UInt64>) -> [UInt64] {
                numbers.filter { !table.contains($0) }.sorted()
            }
            gone = [
                "machines": lost(documents.machines, former.machines.map(\.id.number)),
                "servers": lost(documents.servers, former.activeServers.map(\.id.number)),
                "tasks": lost(documents.tasks, former.tasks.map(\.id.number)),
                "rules": lost(documents.rules, former.rules.map(\.id.number)),
                "repositories": lost(documents.repositories, former.repositories.map(\.id.number)),
                "volumes": lost(documents.volumes, former.volumes.map(\.id.number)),
                "templates": lost(documents.templates, former.templates.map(\.id.number)),
            ].filter { !$0.value.isEmpty }
        }
        dropEmptyLists()
    }

    private mutating func dropEmptyLists() {
        if machines?.isEmpty == true { machines = nil }
        if servers?.isEmpty == true { servers = nil }
        if tasks?.isEmpty == true { tasks = nil }
        if rules?.isEmpty == true { rules = nil }
        if repositories?.isEmpty == true { repositories = nil }
        if volumes?.isEmpty == true { volumes = nil }
        if templates?.isEmpty == true { templates = nil }
        if gone?.isEmpty == true { gone = nil }
    }

    /// The members of the JSON object, each with a comma before it. Empty if nothing has changed.
    func members() throws -> String {
        let json = String(decoding: try APIJSON.encode(self), as: UTF8.self)
        return json == "{}" ? "" : ",\(json.dropFirst().dropLast())"
    }
}

/// The document of the pool without its time, which always changes.
struct LivePoolDocument: Encodable, Equatable, Sendable {
    private let pool: PoolDocument

    init(_ pool: PoolDocument) {
        var pool = pool
        pool.time = APITime(milliseconds: 0)
        self.pool = pool
    }

    private enum Key: String, CodingKey {
        case address
        case machinesWithoutBackupPlan, openAlerts, alertsChangedAt, highAvailability
        case id, name, authority, formatVersion, settings, servers, machines, capacity, free
    }

    func encode(to encoder: any Encoder) throws {
        var members = encoder.container(keyedBy: Key.self)
        try members.encode(pool.id, forKey: .id)
        try members.encodeIfPresent(pool.openAlerts, forKey: .openAlerts)
        try members.encodeIfPresent(pool.machinesWithoutBackupPlan, forKey: .machinesWithoutBackupPlan)
        try members.encode(pool.name, forKey: .name)
        try members.encodeIfPresent(pool.address, forKey: .address)
        try members.encode(pool.authority, forKey: .authority)
        try members.encode(pool.formatVersion, forKey: .formatVersion)
        try members.encode(pool.settings, forKey: .settings)
        try members.encode(pool.servers, forKey: .servers)
        try members.encode(pool.machines, forKey: .machines)
        try members.encodeIfPresent(pool.highAvailability, forKey: .highAvailability)
        try members.encode(pool.capacity, forKey: .capacity)
        try members.encode(pool.free, forKey: .free)
        try members.encodeIfPresent(pool.alertsChangedAt, forKey: .alertsChangedAt)
    }
}

/// The members that each message has.
struct LiveHead: Equatable, Sendable {
    /// The name of the Server Pool Master; nil while there is none.
    let master: ServerName?
    /// The greatest possible age of the state; nil if it is unknown.
    let age: Duration?

    /// A message of the stream (WHATWG HTML §9.2).
    ///
    /// - Parameter members: the changed documents, as ``LiveContent/members()`` returns them.
    func text(at index: LogIndex, _ members: String) -> String {
        let age = age.map { String(max(0, $0.wholeNanoseconds) / 1_000_000) } ?? "null"
        // The name of a server has no characters that JSON escapes.
        let master = master.map { "\"\($0)\"" } ?? "null"
        return "id: \(index)\ndata: {\"index\":\(index),\"master\":\(master),\"age\":\(age)\(members)}\n\n"
    }
}

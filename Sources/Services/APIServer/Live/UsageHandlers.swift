import AgentCore
import AgentPorts
import APIDocuments
import FoundationEssentials
import PoolModel
import PoolRequests
import PoolStateMachine
import PoolViews
import UsageRecords

/// The load over time.
struct UsageHandlers: Handlers {
    static let routes = [
        Route(API.showUsage, showUsage)
    ]

    let api: PoolAPI

    /// Shows the load of a server, a virtual machine or the whole pool over time. Each server has its own figures, so this one asks the
    /// others.
    func showUsage(_ request: APIRequest) async throws(APIRefusal) -> Reply<UsageDocument> {
        try await counting(request) { () async throws(APIRefusal) -> Reply<UsageDocument> in try await usage(for: request) }
    }

    /// Does work that asks other servers, within the limit of such requests.
    func counting<Document: Encodable>(
        _ request: APIRequest, _ work: () async throws(APIRefusal) -> Reply<Document>
    ) async throws(APIRefusal) -> Reply<Document> {
        let caller = try await callers.caller(of: request)
        // Another server asks for its own users, and has counted them.
        guard case .operator = caller else { return try await work() }
        // A request goes on after its client has disconnected, so without a limit a client could begin any number.
        let permit = try await callers.keepPermit(
            among: api.usageLimit, for: caller, "simultaneous requests for usage statistics", remedy: "Try again shortly.")
        _ = await api.usageLimit.take(permit)
        let result: Result<Reply<Document>, APIRefusal>
        do throws(APIRefusal) { result = .success(try await work()) } catch { result = .failure(error) }
        await api.usageLimit.leave(permit)
        return try result.get()
    }

    private func usage(for request: APIRequest) async throws(APIRefusal) -> Reply<UsageDocument> {
        let now = clock.now().wall
        let period = try UsagePeriod(request, now: now)
        let read = try await reads.look(request, .stale) { state, context throws(APIRefusal) in
            try UsageQuestion(request, state, answeredBy: context.answeredBy)
        }
        let question = read.document
        let answers = await withTaskGroup(of: (position: Int, usage: UsageDocument?).self) { group in
            for (position, server) in question.servers.enumerated() {
                group.addTask { (position, await self.usage(of: question, on: server, in: period, now: now)) }
            }
            return await group.reduce(into: [Int: UsageDocument]()) { $0[$1.position] = $1.usage }
        }
        let missing = question.servers.indices.filter { answers[$0] == nil }.map { question.servers[$0].member.name }
        if request.query["server"] != nil, let name = missing.first { throw Self.withoutUsage(of: name) }
        var sum = UsageSum(period, isOfMachine: question.machine != nil, isOfOneServer: request.query["server"] != nil)
        for (position, usage) in answers {
            // The machine ran on one server at a time. Servers count as much as they are large.
            let server = question.servers[position]
            let isMachine = question.machine != nil
            sum.add(usage, weights: (isMachine ? 1 : Double(server.processors), isMachine ? 1 : Double(server.memory)))
        }
        return Reply(sum.document(missing: missing.sorted()), read)
    }

    static func withoutUsage(of server: String) -> APIRefusal {
        var refusal = APIRefusal(
            .notReady, cause: "Server \(server) does not answer, and no other server has the requested usage statistics.",
            remedy: "Check the agent on \(server): `systemctl status ovm-agent`. Then try again.")
        refusal.retryAfterSeconds = APILimits.eventStreamRetrySeconds
        return refusal
    }

    /// The figures of one server; nil if it does not answer.
    private func usage(
        of question: UsageQuestion, on server: UsageQuestion.Source, in period: UsagePeriod, now: PoolTime
    ) async -> UsageDocument? {
        guard server.isHere else {
            guard server.isHeard, let members = api.monitoring.members else { return nil }
            let path = API.showUsage.path(
                query: [
                    "server": server.member.name, "from": "\(period.length)s", "step": "\(period.step)s", "vm": question.machine?.name,
                    "repository": question.repository?.name.text,
                ])
            guard let body = await members.read(path, from: server.member) else { return nil }
            do { return try APIJSON.decode(UsageDocument.self, from: Data(body)) } catch { return nil }
        }
        guard let history = api.monitoring.history else { return UsageDocument(times: [], processors: [], memory: []) }
        let levels = await history.levels(
            of: question.machine?.id, in: question.repository?.id, since: period.start, step: period.step, at: now)
        // A repository has neither.
        let size: (Int, Int) = question.repository == nil ? (server.processors, server.memory) : (0, 0)
        let (processors, memory) = question.machine.map { ($0.virtualCPUs, $0.memory) } ?? size
        return UsageDocument(
            times: levels.map(\.start), processors: levels.map { Self.share($0.level.processors, of: 1_000 * processors) },
            memory: levels.map { Self.share($0.level.memory, of: memory) }, traffic: levels.map(\.level.traffic),
            strain: levels.map(\.level.strain))
    }

    /// A part from 0 to 1, with four digits.
    private static func share(_ part: Int, of whole: Int) -> Double? {
        whole > 0 ? (10_000 * min(1, Double(part) / Double(whole))).rounded() / 10_000 : nil
    }
}

/// The period of a request, and its steps.
struct UsagePeriod: Hashable, Sendable {
    /// The length in seconds, as the client sent it.
    let length: Int64
    let step: Int64
    /// The beginning of the first step, in seconds since 1970. All servers have the same steps.
    let start: Int64
    /// The beginnings of all steps.
    let times: [Int64]

    init(_ request: APIRequest, now: PoolTime) throws(APIRefusal) {
        length = try Self.seconds("from", request, 60...UsageHistory.year) ?? UsageHistory.day
        step = try Self.seconds("step", request, UsageHistory.shortStep...UsageHistory.year) ?? 300
        guard length <= UsageHistory.day || step >= UsageHistory.longStep else {
            throw APIRefusal(
                .badRequest, cause: "`step` cannot be \(step)s if the time range is longer than 24 hours.",
                remedy: "Set `step` to \(UsageHistory.longStep)s or more.")
        }
        let end = now.milliseconds / 1_000
        start = max(0, end - length) / step * step
        times = Array(stride(from: start, through: end, by: Int64.Stride(step)))
    }

    private static func seconds(
        _ name: String, _ request: APIRequest, _ range: ClosedRange<Int64>
    ) throws(APIRefusal) -> Int64? {
        guard let text = request.query[name] else { return nil }
        guard text.hasSuffix("s"), let seconds = Int64(text.dropLast()), range.contains(seconds) else {
            throw .badField(
                name, text, expected: "a duration in seconds (\(range.lowerBound)s to \(range.upperBound)s), such as 3600s")
        }
        return seconds
    }
}

/// The servers that know the answer, and the size of the thing in question.
private struct UsageQuestion: Sendable {
    struct Source: Sendable {
        let member: MemberDocument
        let processors: Int
        let memory: Int
        let isHere: Bool
        let isHeard: Bool
    }

    struct Machine: Sendable {
        let id: VirtualMachineID
        let name: String
        let virtualCPUs: Int
        let memory: Int
    }

    let servers: [Source]
    /// Nil for the load of servers.
    let machine: Machine?
    let repository: Repository?

    init(_ request: APIRequest, _ state: PoolView, answeredBy: ServerID) throws(APIRefusal) {
        machine = try request.query["vm"].map { (name) throws(APIRefusal) in
            let machine = try state.machine(atPath: name)
            let needs = machine.requirements
            return Machine(id: machine.id, name: machine.name.text, virtualCPUs: needs.virtualCPUs, memory: needs.memory.count)
        }
        repository = try request.query["repository"].map { (name) throws(APIRefusal) in try state.repository(atPath: name) }
        guard machine == nil || repository == nil else {
            throw APIRefusal(.badRequest, cause: "The request has both `vm` and `repository`.", remedy: "Leave one of them out.")
        }
        let wanted = try request.query["server"].map { (name) throws(APIRefusal) in [try state.server(atPath: name)] }
        servers = (wanted ?? state.activeServers).map { server in
            Source(
                member: MemberDocument(server), processors: server.facts?.processors ?? 0, memory: server.facts?.capacity.count ?? 0,
                isHere: server.id == answeredBy, isHeard: server.isSessionOpen && server.isReachable)
        }
    }
}

extension UsageDocument {
    fileprivate init(
        times: [Int64], processors: [Double?], memory: [Double?], traffic: [Traffic], strain: [Strain], missing: [String]? = nil
    ) {
        func rates(_ flow: Traffic.Flow) -> [Double?] { traffic.map { $0[flow]?.rounded() } }
        self.init(
            times: times, processors: processors, memory: memory, diskRead: rates(.diskRead), diskWritten: rates(.diskWritten),
            networkReceived: rates(.networkReceived), networkSent: rates(.networkSent), missing: missing)
        func figures(_ figure: (Strain) -> Double?) -> [Double?]? {
            let values: [Double?] = strain.map { figure($0)?.brief }
            return values.contains { $0 != nil } ? values : nil
        }
        waitingProcessors = figures { $0[.waitingProcessors] }
        guestMemoryMiB = figures { $0[.guestMemory] }
        diskOperations = figures { $0[.diskOperations] }
        diskLatencyMs = figures { $0.latencyMilliseconds }
        droppedPackets = figures { $0[.droppedPackets] }
        jobTraffic = figures { $0[.jobTraffic] }
        domain0Processors = figures { $0[.domain0Processors] }
        domain0Memory = figures { $0[.domain0Memory] }
    }

    fileprivate func strain(at position: Int) -> Strain {
        func figure(_ list: [Double?]?) -> Double? { list.flatMap { position < $0.count ? $0[position] : nil } }
        var strain: Strain = Strain(operations: figure(diskOperations), latencyMilliseconds: figure(diskLatencyMs))
        strain[.waitingProcessors] = figure(waitingProcessors)
        strain[.guestMemory] = figure(guestMemoryMiB)
        strain[.droppedPackets] = figure(droppedPackets)
        strain[.jobTraffic] = figure(jobTraffic)
        strain[.domain0Processors] = figure(domain0Processors)
        strain[.domain0Memory] = figure(domain0Memory)
        return strain
    }

    /// The traffic in one step. It is unknown if a list is absent or too short.
    fileprivate func traffic(at position: Int) -> Traffic {
        Traffic { flow in
            let rates: [Double?]? =
                switch flow {
                case .diskRead: diskRead
                case .diskWritten: diskWritten
                case .networkReceived: networkReceived
                case .networkSent: networkSent
                }
            guard let rates, position < rates.count else { return nil }
            return rates[position]
        }
    }
}

/// The figures of several servers together: the weighted average of shares, and the sum of traffic.
private struct UsageSum {
    private struct Mean {
        var sum = 0.0
        var weight = 0.0

        mutating func add(_ value: Double?, _ weight: Double) {
            guard let value else { return }
            sum += weight * value
            self.weight += weight
        }

        var value: Double? { weight > 0 ? (10_000 * sum / weight).rounded() / 10_000 : nil }
    }

    private let times: [Int64]
    private var means: [Int64: (processors: Mean, memory: Mean)] = [:]
    private var traffic: [Int64: [Traffic]] = [:]
    private var strain: [Int64: [Strain]] = [:]
    /// A machine that has migrated has an average on two servers in one step. Their sum would be twice its traffic.
    private let isOfMachine: Bool
    /// The figures of several Domain-0s have no sum.
    private let isOfOneServer: Bool

    init(_ period: UsagePeriod, isOfMachine: Bool, isOfOneServer: Bool) {
        self.isOfOneServer = isOfOneServer
        times = period.times
        self.isOfMachine = isOfMachine
    }

    /// - Parameter usage: may come from another server. Surplus values are ignored.
    mutating func add(_ usage: UsageDocument, weights: (processors: Double, memory: Double)) {
        for (time, (processors, memory)) in zip(usage.times, zip(usage.processors, usage.memory)) {
            means[time, default: (Mean(), Mean())].processors.add(processors, weights.processors)
            means[time, default: (Mean(), Mean())].memory.add(memory, weights.memory)
        }
        for (position, time) in usage.times.enumerated() {
            traffic[time, default: []].append(usage.traffic(at: position))
            var figures: Strain = usage.strain(at: position)
            for kind in [StrainKind.domain0Processors, .domain0Memory] where !isOfOneServer { figures[kind] = nil }
            strain[time, default: []].append(figures)
        }
    }

    private func combined<Kind: FigureKind>(_ parts: [Figures<Kind>]?) -> Figures<Kind> {
        guard isOfMachine else { return (parts ?? []).reduce(Figures<Kind>.unknown) { $0 + $1 } }
        return FigureMean(of: parts ?? []).value
    }

    func document(missing: [String]) -> UsageDocument {
        let rates: [Traffic] = times.map { combined(traffic[$0]) }
        return UsageDocument(
            times: times, processors: times.map { means[$0]?.processors.value }, memory: times.map { means[$0]?.memory.value },
            traffic: rates, strain: times.map { combined(strain[$0]) }, missing: missing.isEmpty ? nil : missing)
    }
}

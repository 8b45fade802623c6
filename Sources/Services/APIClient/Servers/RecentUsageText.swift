package import APIDocuments

/// The figures of the last minute and the diagnosis, as text for people.
package enum RecentUsageText {
    package static func text(of diagnosis: DiagnosisDocument) -> TextBlocks {
        var lines: [String] = diagnosis.findings.isEmpty ? [diagnosis.summary] : []
        for (place, finding) in diagnosis.findings.enumerated() {
            lines += ["\(place == 0 ? diagnosis.vm : "Also"): \(finding.finding) \(finding.evidence)", "  \(finding.remedy)"]
        }
        lines += diagnosis.unmeasured.map { "Not measured: \($0)" }
        var blocks: [any StyledText] = [lines.map { TextTable.printable($0) + "\n" }.joined()]
        guard let machine: RecentMachineDocument = diagnosis.figures else { return TextBlocks(blocks) }
        var figures: TextTable = TextTable(machineColumns)
        figures.add(cells(of: machine))
        blocks.append(figures)
        if !machine.disks.isEmpty { blocks.append(table(of: machine.disks)) }
        return TextBlocks(blocks)
    }

    /// The repositories with their largest users.
    static func repositories(of usage: RecentUsageDocument) -> TextTable {
        var table: TextTable = TextTable([
            .init("REPOSITORY"), .init("IOPS", .right), .init("TRAFFIC", .right), .init("LATENCY", .right), .init("LOADED BY"),
        ])
        for repository in usage.repositories {
            let users: [String] = repository.users.prefix(3).compactMap { part(of: $0, in: repository) }
            table.add([
                repository.name, whole(repository.operations), rate(repository.traffic), time(repository.latencyMs),
                users.isEmpty ? "-" : users.joined(separator: ", "),
            ])
        }
        return table
    }

    static let machineColumns: [TextTable.Column] = ["CPU%", "WAIT%", "GUEST MEM%", "IOPS", "DISK", "LATENCY", "DROPS"].map {
        TextTable.Column($0, .right)
    }

    static func cells(of machine: RecentMachineDocument?) -> [String] {
        [
            percent(machine?.figure(for: .use)), percent(machine?.figure(for: .wait)), percent(machine?.guestMemory),
            whole(machine?.sum(of: { $0.operations })), rate(machine?.figure(for: .disk)), time(machine?.figure(for: .latency)),
            whole(machine?.droppedPackets),
        ]
    }

    static let serverColumns: [TextTable.Column] = ["CPU%", "WAITING", "DOM0 CPU%", "DOM0 MEM%", "DISK", "LATENCY", "SMART"].map {
        TextTable.Column($0, .right)
    }

    static func cells(of figures: RecentServerDocument?, _ server: ServerDocument) -> [String] {
        let isFailing: Bool = server.failedChecks?.contains { $0.code == ServerFault.diskFailing.rawValue } ?? false
        return [
            percent(figures?.processors), tenths(figures?.waitingProcessors), percent(figures?.domain0Processors),
            percent(figures?.domain0Memory), rate(figures?.diskTraffic), time(figures?.diskLatencyMs), isFailing ? "failing" : "-",
        ]
    }

    private static func table(of disks: [RecentDiskDocument]) -> TextTable {
        var table: TextTable = TextTable([
            .init("DISK"), .init("REPOSITORY"), .init("IOPS", .right), .init("READ", .right), .init("WRITTEN", .right),
            .init("LATENCY", .right),
        ])
        for disk in disks {
            table.add([
                disk.name, disk.repository ?? "-", whole(disk.operations), rate(disk.read), rate(disk.written), time(disk.latencyMs),
            ])
        }
        return table
    }

    /// The user with its part of the traffic or of the requests, whichever is larger. Nil for an idle user.
    private static func part(of user: RepositoryUserDocument, in repository: RecentRepositoryDocument) -> String? {
        let requests: Double = user.operations ?? 0
        let ofRequests: Double = requests > 0 ? requests / max(requests, repository.operations ?? 0) : 0
        let ofTraffic: Double = user.traffic > 0 ? user.traffic / repository.traffic : 0
        if ofRequests > ofTraffic { return "\(name(of: user)) \(percent(ofRequests)) of requests" }
        return ofTraffic > 0 ? "\(name(of: user)) \(percent(ofTraffic)) of traffic" : nil
    }

    private static func name(of user: RepositoryUserDocument) -> String {
        switch RepositoryUserDocument.Kind(rawValue: user.kind) {
        case .machine?: user.name ?? "-"
        case .others?: "other machines"
        case .backup?: user.name.map { "backup of \($0)" } ?? "a backup"
        case .copy?, nil: user.name.map { "copy for \($0)" } ?? "a copy"
        }
    }

    private static func rounded(_ number: Double?) -> Int64? { number.flatMap { Int64(exactly: $0.rounded()) } }

    private static func whole(_ number: Double?) -> String { rounded(number).map { "\($0)" } ?? "-" }

    private static func tenths(_ number: Double?) -> String { rounded(number.map { 10 * $0 }).map { "\($0 / 10).\($0 % 10)" } ?? "-" }

    private static func percent(_ share: Double?) -> String { rounded(share.map { 100 * $0 }).map { "\($0) %" } ?? "-" }

    private static func rate(_ bytes: Double?) -> String { rounded(bytes).map { QuantityText.bytes($0) + "/s" } ?? "-" }

    private static func time(_ milliseconds: Double?) -> String { milliseconds == nil ? "-" : "\(tenths(milliseconds)) ms" }
}

extension RecentMachineDocument {
    /// The figure by which an order sorts. Nil if it is unknown, or if the order uses no measurement.
    func figure(for order: TopOrder) -> Double? {
        let count: Double = Double(max(1, virtualCPUs))
        switch order {
        case .use: return runningProcessors / count
        case .wait: return waitingProcessors.map { $0 / count }
        case .disk: return sum(of: { disk in disk.read.map { $0 + (disk.written ?? 0) } })
        case .latency: return disks.compactMap(\.latencyMs).max()
        case .memory, .cpu, .name: return nil
        }
    }

    fileprivate func sum(of figure: (RecentDiskDocument) -> Double?) -> Double? {
        let known: [Double] = disks.compactMap(figure)
        return known.isEmpty ? nil : known.reduce(0, +)
    }
}

extension RecentServerDocument {
    func figure(for order: TopOrder) -> Double? {
        switch order {
        case .use: processors
        case .wait: waitingProcessors
        case .disk: diskTraffic
        case .latency: diskLatencyMs
        case .memory, .cpu, .name: nil
        }
    }
}

extension DiagnosisDocument: NamedDocument {
    /// The codes of the causes.
    package var names: [String] { findings.map(\.cause) }
}

/// The tables of `ovm server top`.
package struct ServerTopText: StyledText {
    private let servers: TextTable
    private let usage: RecentUsageDocument?

    package init(servers: TextTable, usage: RecentUsageDocument?) {
        self.servers = servers
        self.usage = usage
    }

    /// Without headings, a script expects only the rows of servers.
    package func text(in style: TextStyle) -> String {
        guard style.hasHeadings, let usage, !usage.repositories.isEmpty else { return servers.text(in: style) }
        return TextBlocks([servers, RecentUsageText.repositories(of: usage)]).text(in: style)
    }
}

extension PoolClient {
    /// Nil if the answering server is of release 0.1.0.
    package func recentUsage() async throws(ClientError) -> RecentUsageDocument? {
        do throws(ClientError) { return try await call(DiagnosisAPI.showRecentUsage) } catch {
            guard case .problem(let problem) = error, problem.kind == .notFound else { throw error }
            return nil
        }
    }
}

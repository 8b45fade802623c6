import APIClient
import APIDocuments
import Foundation
import NIOPosix
import Testing

/// Clients that write different tags while agents are killed, each with its own connections. The result of each write is recorded.
actor KillLoad {
    /// The number of kills after which all tags are read back. The next tags then go to a new virtual machine.
    static let killsOfRound = 50
    /// The number of virtual machines whose tags are read back each time.
    private static let machinesKept = 4
    private static let timeout = Duration.seconds(60)

    /// The results of the writes.
    struct Counts: CustomStringConvertible {
        var acknowledged = 0
        var unknown = 0
        var refused = 0
        var description: String { "\(acknowledged) writes acknowledged, \(unknown) unknown, \(refused) refused" }
    }

    private(set) var counts = Counts()
    private let reader: PoolClient
    private var machines: [String] = []
    private var nextWrite = 0
    private var isEnding = false
    private var writing: Task<Void, any Error>?
    private var acknowledged: [String: [String: String]] = [:]
    private var refused: [String: Set<String>] = [:]
    private var unexpected: [String] = []
    private var acknowledgedBefore = 0

    private init(reader: PoolClient) { self.reader = reader }

    /// Starts the writers. Each one starts with a different server.
    static func begin(on pool: KilledPool, writers: Int) async throws -> KillLoad {
        let load = KillLoad(reader: try client(pool.file, 0))
        try await load.makeMachine()
        let clients = try (0..<writers).map { try client(pool.file, $0) }
        await load.write(with: clients)
        return load
    }

    private static func client(_ file: PoolFile, _ number: Int) throws -> PoolClient {
        var file = file
        let first = number % file.servers.count
        file.servers = Array(file.servers[first...] + file.servers[..<first])
        return try PoolClient(file: file, eventLoopGroup: MultiThreadedEventLoopGroup.singleton)
    }

    private func write(with clients: [PoolClient]) {
        writing = Task {
            await withDiscardingTaskGroup { group in
                for client in clients {
                    group.addTask { while await self.writeOnce(with: client) {} }
                }
            }
            for client in clients { await client.shutdown() }
        }
    }

    /// - Returns: whether to continue.
    private func writeOnce(with client: PoolClient) async -> Bool {
        guard !isEnding, let machine = machines.last else { return false }
        nextWrite += 1
        let (key, value) = ("load/\(nextWrite)", "v\(nextWrite)")
        do {
            _ = try await client.putTag(key, value, on: machine)
            counts.acknowledged += 1
            acknowledged[machine, default: [:]][key] = value
        } catch {
            switch error {
            case .outcomeUnknown, .taskOutOfReach, .cancelled: counts.unknown += 1
            case .unreachable:
                counts.refused += 1
                refused[machine, default: []].insert(key)
            case .problem, .badAnswer, .badRequest, .taskFailed: unexpected.append("\(key): \(error.message)")
            }
        }
        // The pause limits the number of tags per virtual machine, which has a maximum.
        do { try await Task.sleep(for: .milliseconds(10)) } catch { return false }
        return true
    }

    /// Stops the writers, and waits until all writes have ended.
    func end() async {
        isEnding = true
        // The task throws no error. The results of the writes are in the counts.
        _ = await writing?.result
        await reader.shutdown()
    }

    /// Waits until another write has been acknowledged since the last call.
    func awaitAcknowledgement() async throws {
        let deadline = ContinuousClock.now + Self.timeout
        while counts.acknowledged == acknowledgedBefore {
            guard ContinuousClock.now < deadline else {
                Issue.record("no write was acknowledged for \(Self.timeout); \(counts); \(unexpected.prefix(3))")
                throw ProgramScene.Impatience()
            }
            try await Task.sleep(for: .milliseconds(5))
        }
        acknowledgedBefore = counts.acknowledged
    }

    /// The master's name; nil if it is unknown.
    func master() async -> String? {
        do { return try await reader.master().document.master?.name } catch { return nil }
    }

    /// Reads all tags linearizably. The acknowledged ones must exist, the refused ones must not.
    func readBack(_ moment: String) async throws {
        for machine in machines {
            let (promised, never) = (acknowledged[machine, default: [:]], refused[machine, default: []])
            let reader = reader
            let list = try await patiently { () async throws(ClientError) in try await reader.tags(of: machine) }
            let tags = try #require(list).tags
            let found = Dictionary(uniqueKeysWithValues: tags.map { ($0.key, $0.value) })
            let lost = promised.filter { found[$0.key] != $0.value }.keys.sorted()
            #expect(lost.isEmpty, "\(moment): of \(promised.count) writes to \(machine) these are lost: \(lost.prefix(10))")
            let risen = never.filter { found[$0] != nil }.sorted()
            #expect(risen.isEmpty, "\(moment): these were said not to be carried out: \(risen.prefix(10))")
        }
        #expect(unexpected.isEmpty, "\(moment): \(unexpected.prefix(3))")
        if !isEnding { try await makeMachine() }
    }

    /// Creates a virtual machine for the next tags, and deletes the oldest one if there are enough.
    private func makeMachine() async throws {
        let name = "load-\(nextWrite)"
        let request = CreateMachineRequest(configuration: "name = '\(name)'\nmemory = 64\n", name: name)
        let reader = reader
        _ = try await patiently { () async throws(ClientError) in try await reader.createMachine(request) }
        machines.append(name)
        guard machines.count > Self.machinesKept else { return }
        let oldest = machines.removeFirst()
        _ = try await patiently { () async throws(ClientError) in try await reader.deleteMachine(oldest) }
        acknowledged[oldest] = nil
        refused[oldest] = nil
    }

    /// Repeats a request, because the reader also meets killed agents.
    ///
    /// - Returns: the answer; nil if an earlier attempt with an unknown outcome has already succeeded.
    private func patiently<Value: Sendable>(_ body: @Sendable () async throws(ClientError) -> Value) async throws -> Value? {
        let deadline = ContinuousClock.now + Self.timeout
        var isInDoubt = false
        while true {
            do {
                return try await body()
            } catch {
                if isInDoubt, case .problem = error { return nil }
                guard ContinuousClock.now < deadline, error.exitCode != 1 else { throw error }
                isInDoubt = isInDoubt || error.exitCode == 4
            }
            try await Task.sleep(for: .milliseconds(50))
        }
    }
}

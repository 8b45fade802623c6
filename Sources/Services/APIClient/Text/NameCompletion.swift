import APIDocuments
package import NIOCore
import PoolModel

/// The names that a shell offers after the Tab key. They are requested from the pool, with a short timeout.
///
/// After an error no names are offered and no message is printed, because it would appear in the line that is being typed.
package struct NameCompletion: Sendable {
    /// The kinds of names.
    package enum Noun: Sendable {
        case machine
        case server
        /// The key of a tag. Its virtual machine is the word before it.
        case tag
        case task
        /// A task that has not ended.
        case openTask
        case token
        case rule
        case network
        case device
        case account
        case group
        case repository
        case disk
        case iso
        case backup
        case backupTarget
        case backupPlan
        case threshold
        case snapshot
        case accessToken
        case sshKey
        case deletedDisk
        case listedAlert
        case template
        /// A machine's disk, an ISO file or another volume.
        case volume
    }

    /// The timeout for a completion: one second, or 1 to 3,600 seconds from `OVM_COMPLETION_SECONDS`.
    let timeout: Duration
    /// Waits for the end of the timeout. Tests replace it.
    var sleep: @Sendable (Duration) async throws -> Void = { try await Task.sleep(for: $0) }

    private let words: CommandWords
    private let environment: [String: String]
    private let group: any EventLoopGroup

    /// - Parameters:
    ///   - words: the words of the line.
    ///   - cursor: the position of the word that is being typed.
    package init(words: [String], cursor: Int, environment: [String: String], eventLoopGroup: any EventLoopGroup) {
        self.words = CommandWords(words, cursor: cursor)
        self.environment = environment
        group = eventLoopGroup
        let seconds = environment["OVM_COMPLETION_SECONDS"].flatMap { Int($0) } ?? 1
        timeout = .seconds(min(max(seconds, 1), 3_600))
    }

    /// Returns all names of a kind. The shell selects those that match the typed text.
    package func names(of noun: Noun) async -> [String] {
        await withTaskGroup(of: [String]?.self) { group in
            group.addTask { await ask(for: noun) }
            group.addTask {
                do { try await self.sleep(timeout) } catch { return nil }
                return nil
            }
            let first = await group.next()
            group.cancelAll()
            return (first ?? nil) ?? []
        }
    }

    /// Completes the last name of a list with commas. Names that are already in the list are not offered again.
    package func list(of noun: Noun, typed: String) async -> [String] {
        let parts = typed.split(separator: ",", omittingEmptySubsequences: false).dropLast().map(String.init)
        return await names(of: noun).filter { !parts.contains($0) }.map { (parts + [$0]).joined(separator: ",") }
    }

    private func ask(for noun: Noun) async -> [String]? {
        do {
            let store = PoolFileStore(path: try PoolFile.locate(option: words.value(of: "--pool"), environment: environment))
            var limits = ClientLimits()
            limits.connect = timeout
            limits.attempt = timeout
            limits.timeout = timeout
            let client = try PoolClient(file: store.read(), store: store, limits: limits, eventLoopGroup: group)
            let names = try await read(noun, client)
            await client.shutdown()
            // Names with other characters are not offered, because the shell interprets the line. The pool's names have only these
            // characters.
            return names.filter { $0.shellWord == $0 }
        } catch {
            return nil
        }
    }

    private func account(_ client: PoolClient) async throws -> String {
        if let name = words.value(of: "--account") { name } else { try await client.ownAccount().name }
    }

    private func read(_ noun: Noun, _ client: PoolClient) async throws -> [String] {
        switch noun {
        case .machine: return try await client.machines().names
        case .server: return try await client.servers().names
        case .task: return try await client.tasks().names
        case .openTask: return try await client.tasks().elements.filter { !$0.hasEnded }.flatMap(\.names)
        case .token: return try await client.tokens().names
        case .rule: return try await client.rules().names
        case .network: return try await client.readAll(NetworkAPI.listNetworks).names
        case .device: return try await client.readAll(PassthroughAPI.listPoolDevices).names
        case .account: return try await client.accounts().names
        case .group: return try await client.groups().names
        case .repository: return try await client.repositories().names
        case .disk: return try await client.volumes(kind: "disk").names
        case .iso: return try await client.volumes(kind: "iso").names
        case .backup: return try await client.readAll(BackupAPI.listBackups).backups.map { String($0.id.prefix(8)) }
        case .backupTarget: return try await client.readAll(BackupAPI.listBackupTargets).names
        case .backupPlan: return try await client.readAll(BackupAPI.listBackupPlans).names
        case .threshold: return try await client.readAll(AlertAPI.listThresholds).names
        case .snapshot:
            guard let machine = words.operandBeforeCursor else { return [] }
            return try await client.readAll(SnapshotAPI.listSnapshots, query: ["vm": machine]).elements.map(\.name)
        case .accessToken: return try await client.accessTokens(of: account(client)).names
        case .sshKey: return try await client.call(NetworkAPI.showAccountKeys, account(client)).keys.indices.map { String($0 + 1) }
        case .deletedDisk: return try await client.bin(of: nil).volumes.map(\.name)
        case .listedAlert: return try await client.call(AlertAPI.listAlerts).names
        case .volume: return try await client.volumes().names
        case .template: return try await client.templates().names
        case .tag:
            guard let machine = words.operandBeforeCursor else { return [] }
            return try await client.tags(of: machine).names
        }
    }
}

/// The words of a line that is being typed.
struct CommandWords: Hashable, Sendable {
    /// The words before the one that is being typed.
    private let before: [String]

    /// Options that are followed by a value. A test compares this list with the options of all commands that accept a tag's key.
    private static let optionsWithValue: Set<String> = [
        "--pool", "--output", "-o", "--color", "--reason", "--prefix", "--tag", "--status", "--server", "--address",
    ]

    init(_ words: [String], cursor: Int) { before = Array(words.prefix(max(cursor, 0))) }

    /// Returns the value of an option, after a blank or an equals sign; nil if the option is missing.
    func value(of option: String) -> String? {
        for (position, word) in before.enumerated().reversed() {
            if word.hasPrefix(option + "=") { return String(word.dropFirst(option.count + 1)) }
            if word == option, before.indices.contains(position + 1) { return before[position + 1] }
        }
        return nil
    }

    /// The last word that is neither an option nor an option's value.
    var operandBeforeCursor: String? {
        for (position, word) in before.enumerated().reversed() where !word.hasPrefix("-") {
            if position == 0 || !Self.optionsWithValue.contains(before[position - 1]) { return word }
        }
        return nil
    }
}

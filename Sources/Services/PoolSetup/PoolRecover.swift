package import AgentCore
package import AgentPorts
import APIClient
import APIDocuments
import FoundationEssentials
import Glibc
package import NIOCore
import PoolModel
import RaftCore
package import ServerEnvironment

/// Starts a pool again on this server alone, after a majority of its voting servers is gone for good (hazard B21).
///
/// The data directory stays locked while this value exists, so that no agent can start there.
package struct PoolRecover: Sendable {
    /// The name of the pool, which the operator must confirm.
    package var poolName: String { recovery.poolName }

    package let recovery: PoolRecovery
    private let directory: DataDirectory
    package let configuration: AgentConfiguration
    private let storage: any LogStore
    private let lock: DirectoryLock

    /// The time limit for a connection to a lost server.
    private static let timeout = Duration.seconds(3)

    /// Reads what is on this server's disk, and changes nothing.
    ///
    /// - Parameter open: opens the database with this path.
    /// - Throws: also if an agent runs on the data directory.
    package init(
        directory: DataDirectory, coder: any PoolCoding, open: (String) throws(LogStoreError) -> any LogStore
    ) throws(SetupError) {
        let configuration: AgentConfiguration
        let lock: DirectoryLock
        do throws(EnvironmentError) {
            configuration = try AgentConfiguration(directory)
            try directory.requirePrivacy()
            lock = try directory.lock()
        } catch {
            throw .environment(error)
        }
        let storage: any LogStore
        let stored: RaftStoredState
        do throws(LogStoreError) {
            storage = try open(directory.databaseFile)
            stored = try storage.load()
        } catch {
            throw .storage(error)
        }
        do throws(PoolRecoveryRefusal) {
            recovery = try PoolRecovery(of: stored, on: ServerID(configuration.server), coder: coder)
        } catch {
            throw .refused(error.message)
        }
        self.directory = directory
        self.configuration = configuration
        self.lock = lock
        self.storage = storage
    }

    /// Refuses to continue if another server answers, with or without a vote. Its virtual machines could then run twice.
    package func requireSilence(_ eventLoopGroup: any EventLoopGroup) async throws(SetupError) {
        for server in recovery.lostServers + recovery.lostVoters.filter(\.isRemoved) {
            // The log does not have the new address of a server that has moved while there was no master.
            var answering: NetworkAddress?
            for text in [server.peerAddress, configuration.movedPeers?[String(server.id.number)]] {
                if let address = text.flatMap({ NetworkAddress($0) }), await answers(address, eventLoopGroup) { answering = address }
            }
            guard let address = answering else { continue }
            throw .invalid(
                cause: "Server \(server.name) still answers at \(address). A recovery now could run its virtual machines twice.",
                remedy: """
                    If the pool still accepts changes, you do not need a recovery. If the pool refuses all changes, stop the agent on \
                    \(server.name) (`systemctl disable --now ovm-agent`), then repeat this command.
                    """)
        }
    }

    /// Only a certificate of this pool counts, because another computer may have got the address of a lost server.
    private func answers(_ address: NetworkAddress, _ group: any EventLoopGroup) async -> Bool {
        var limits = ClientLimits()
        limits.connect = Self.timeout
        return await FirstContact.isServer(of: configuration.pool, at: address, limits: limits, group: group)
    }

    /// Starts the pool again. The agent can run when this returns.
    ///
    /// - Parameter reason: the operator's reason, for the event.
    package func run(reason: String) async throws(SetupError) {
        var next = configuration
        next.generation = configuration.poolGeneration.following(UInt32.random(in: 0...UInt32.max)).number
        do throws(EnvironmentError) {
            try RunCounter(of: directory).beginRun(server: configuration.name)
            // The generation comes first. If the program ends before the second write, this server talks to no agent of the former pool,
            // and the command can be repeated.
            try next.write(to: directory)
        } catch {
            throw .environment(error)
        }
        let now = PoolTime(milliseconds: Int64(Date.now.timeIntervalSince1970 * 1_000))
        let write = recovery.write(at: now, reason: reason)
        let failure = await withCheckedContinuation { (continuation: CheckedContinuation<LogStoreError?, Never>) in
            storage.write(write) { continuation.resume(returning: $0) }
        }
        if let failure { throw .storage(failure) }
    }

    /// Closes the database. The agent cannot open it before that.
    package func close() { storage.close() }
}

// The texts of the command line.
extension PoolRecover {
    /// The facts for the operator's decision, one per line.
    package var facts: String {
        let others = recovery.lostServers.map(\.name.text).joined(separator: ", ")
        let time = QuantityText.time(APITime(milliseconds: recovery.lastChange.milliseconds))
        return """
            Recover the pool only if at least half of the voting servers are permanently lost.

            If several servers are left, run the recovery only on the server with the newest data.
              The data on this server has term \(recovery.lastTerm) and index \(recovery.lastIndex) (last change: \(time)).
              A higher term means newer data. If the terms are equal, a higher index means newer data.
              To see the numbers of another server, run `ovm pool recover` there, and press Enter at the prompt. That changes nothing.

            If you continue, pool "\(poolName)" will have \(recovery.server.name) as its only working server.
              Changes that are stored only on the other servers (\(others)) will be lost.
              The virtual machines on those servers (\(recovery.machinesElsewhere) in total) stay Unknown until you declare the \
            servers dead.
              Until then, the pool starts no virtual machine by itself.
              Switch those servers off before you continue. Otherwise a virtual machine could run on two servers and corrupt its disks.
              Never start the agents of those servers with their old data, even if the servers still work.


            """
    }

    /// The question on a terminal. The answer is the pool's name.
    package static let question =
        "To continue, type the name of the pool: "

    /// The advice after the operator has not confirmed, or if there is no terminal to ask on.
    package var unconfirmed: String {
        """
        Nothing was changed, because you did not confirm the recovery. Recover the pool only if at least half of the voting servers (the \
        servers that elect the master) are permanently lost. To confirm, repeat the command with `--yes \(poolName)`.
        """
    }

    /// The result, with the next steps.
    package var result: String {
        let names = recovery.lostServers.map(\.name.text)
        let steps = names.map { "  ovm server declare-dead \($0)\n  ovm server delete \($0)" }.joined(separator: "\n")
        return """
            Server \(recovery.server.name) is the only voting server of pool "\(poolName)" now.
            When its agent runs, declare the other servers dead, and remove them:
            \(steps)
            """
    }
}

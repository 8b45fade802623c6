import AgentCore
import AgentPorts
import AgentRuntime
import FoundationEssentials
import LeaseDevices
import Leases
import Logging
import OpenSSLTransport
import PeerNetworking
import PoolMessages
import PoolModel
import PoolStateMachine
import ServerEnvironment
import SimulatedHost
import UnixSignals

/// Connects an agent with its lease holder and with the slots, also after the agent has halted.
struct AgentLeases {
    /// All that a halted agent needs from the log. It lies in the holder's folder, which needs no disk and lasts for one boot.
    private struct Note: Codable, Equatable {
        let boot: String
        let peers: [AgentConfiguration.Peer]
    }

    let slots: SlotAccess
    private let configuration: AgentConfiguration
    private let directory: DataDirectory
    private let folder: HolderFolder
    private let log = Logger(label: "ovm.lease")
    private var noteFile: String { "\(folder.path)/peers.json" }

    /// The start of the agent waits for the slots for at most this time.
    private static let slotPatience: Duration = .seconds(1)

    init(_ configuration: AgentConfiguration, _ directory: DataDirectory) throws(AgentHalt) {
        self.configuration = configuration
        self.directory = directory
        folder = HolderFolder(directory, hypervisor: configuration.hypervisor)
        let (host, isSimulated) = (SimulatedHostFolder(directory.path), configuration.hypervisor == .simulated)
        let device = SlotDevice(secret: { directory.slotSecret }, isReachable: { !isSimulated || host.reachesStorage })
        slots = SlotAccess(device: device, pool: try UniqueIdentifier.required(configuration.pool))
    }

    func makeHolder() -> HolderLink { HolderLink(folder: folder) }

    /// Refuses a log that is shorter than the server's slot says (hazard B15). Slots that cannot be read prove nothing.
    func checkLog(_ stored: borrowing StoredPool, of identity: AgentIdentity) async throws(AgentHalt) {
        guard let place = stored.slotPlace else { return }
        let contents = await read(place, within: Self.slotPatience)
        if let refusal = stored.refusal(bySlots: contents ?? [], of: identity) { throw AgentHalt(message: refusal.words, isFinal: true) }
    }

    /// Reads all slots. Nil if the read fails or takes longer.
    func read(_ place: SlotPlace, within timeout: Duration) async -> [SlotContent]? {
        await Self.result(within: timeout) { [slots] in await slots.read(place, count: PoolLimits.servers) }
    }

    /// The status of the holder, for a command that runs instead of the agent. Nil if no holder answers.
    func holderStatus() async -> HolderStatus? {
        guard SystemFile.exists(folder.path) else { return nil }
        let holder = makeHolder()
        return await Self.result(within: LeaseTiming.interval * 3) { await holder.statuses().first { _ in true } }
    }

    private static func result<Value: Sendable>(within timeout: Duration, of work: @escaping @Sendable () async -> Value?) async -> Value? {
        await withTaskGroup(of: Value?.self) { group in
            defer { group.cancelAll() }
            group.addTask { await work() }
            group.addTask {
                do { try await Task.sleep(for: timeout) } catch { return nil }
                return nil
            }
            return await group.next() ?? nil
        }
    }

    /// Keeps the note up to date while the agent runs.
    func keepNote(boot: UniqueIdentifier, _ pool: any PoolGateway) async {
        var written: Note?
        var hasFailed = false
        while true {
            let read = await pool.read(.stale) { state, _ in
                state.activeServers.map {
                    AgentConfiguration.Peer(server: $0.id.number, name: $0.name.text, address: $0.peerAddress, key: $0.key.hexadecimal)
                }
            }
            if case .value(let peers, _) = read, !peers.isEmpty, case let note = Note(boot: boot.description, peers: peers),
                note != written || !SystemFile.exists(noteFile), SystemFile.exists(folder.path)
            {
                do {
                    try directory.write(Array(try JSONEncoder().encode(note)), to: noteFile)
                    (written, hasFailed) = (note, false)
                } catch {
                    if !hasFailed { log.warning("The agent cannot store the list of servers. \(Refusal.sentence(for: error))") }
                    hasFailed = true
                }
            }
            guard await Cadence.wait(.seconds(1)) else { return }
        }
    }

    /// Asks for the lease after `cause` has halted the agent. Returns on SIGTERM, or as soon as the holder guards no machine.
    ///
    /// - Parameter network: is not listening yet.
    func askWhileHalted(by cause: any Error, over network: PeerNetwork) async throws {
        let note = try JSONDecoder().decode(Note.self, from: Data(try directory.read(noteFile, limit: 1 << 20)))
        var known = configuration
        known.initialPeers = note.peers.filter { $0.server != configuration.server }
        let peers = known.peerDescriptions
        let core = HaltedAgent(
            server: ServerID(configuration.server), boot: try UniqueIdentifier.required(note.boot), peers: peers,
            seed: UniqueIdentifier.random().low)
        let signals = await UnixSignalsSequence(trapping: .sigterm, .sigint)
        try await withThrowingTaskGroup(of: Void.self) { group in
            defer { group.cancelAll() }
            group.addTask { for await _ in signals { return } }
            group.addTask {
                let loop = HaltedLoop()
                try await loop.run(core, holder: makeHolder(), peers: network, clock: SystemClock()) {
                    _ = try await network.listen(receiver: loop)
                    network.setPeers(peers)
                    log.error("\(Refusal.sentence(for: cause))")
                    log.error(
                        """
                        The agent has halted. It only renews the lease of this server, so that the protected machines keep running. \
                        Remove the cause, then run `systemctl restart ovm-agent`.
                        """)
                    ServiceManager.reportReady()
                }
            }
            try await group.next()
        }
    }

    /// Whether an agent has run beside a holder in this boot.
    var hasNote: Bool { SystemFile.exists(noteFile) }
}

extension DataDirectory {
    /// The secret from which the key of the slots is made. All servers have the authority's key, and the pool replaces it after a removal.
    var slotSecret: [UInt8]? {
        do { return try read(authorityKey, limit: 1 << 16) } catch { return nil }
    }
}

import AgentCore
import PoolModel
import PoolStateMachine
import RaftCore
import SimulatedHost

/// One server of the simulated pool, with its agent, disk, hypervisor and clocks.
final class SimulatedServer {
    let id: ServerID
    let introduction: NewServer
    /// The real server that a rehearsal copies.
    var original: Server?
    /// The agent; nil while it does not run. Reading it copies the whole value, so use `isRunning` or `examine` where time matters.
    private(set) var core: Agent?
    private(set) var isRunning = false
    /// The program that the next run of the agent uses.
    var coder = SimulatedCoding()
    var disk: SimulatedDisk
    var host: SimulatedHostModel
    var requests = HostRequests()
    var packages = SimulatedPackages()
    /// The storage operations in the agent's process. They end with it.
    var storageWork: [StorageAttempt: SimulatedStorageWork] = [:]
    /// The number of the agent's current run. Events for former runs are ignored.
    var run = 0
    /// The end of a pause of the agent's process. Its domains continue to run.
    var pausedUntil: Int64 = 0
    /// The end of a suspension of the whole server: agent, hypervisor and monotonic clock.
    var suspendedUntil: Int64 = 0
    /// The instant at which the disk completes its newest write.
    var diskFreeAt: Int64 = 0
    /// The end of a period in which each write is slow.
    var diskSlowUntil: Int64 = 0
    /// The end of a period in which no write completes.
    var diskStalledUntil: Int64 = 0
    /// The hypervisor answers no question before this instant, as after a boot.
    var hostReadyAt: Int64 = 0
    /// The run counter beside the data directory.
    var runs = 0
    /// An older copy of the disk, which may be restored.
    var diskCopy: SimulatedDisk?
    /// The disk before an older copy was restored. It has everything that this server has promised.
    var promisedDisk: SimulatedDisk?
    /// Whether the server is lost for ever. An operator has to remove it.
    var isLost = false
    var timerAt: Int64?
    var peers: [PeerDescription] = []
    /// The members in agent.json, as of the server's join. The founder's agent.json has no members.
    var initialPeers: [PeerDescription] = []
    var hasHalted = false
    var isStopping = false
    /// Whether the server boots again after its agent has stopped.
    var isGoingDown = false
    var clock: SimulatedClock

    // The state of the checks.
    var lastLook: AgentLook?
    var isLeading = false
    var checkedCommit = LogIndex.zero
    var configuration = RaftConfiguration.empty
    var lastApplied = LogIndex.zero
    var comparedDigests = 0

    init(id: ServerID, introduction: NewServer, disk: SimulatedDisk, host: SimulatedHostModel, clock: SimulatedClock) {
        self.id = id
        self.introduction = introduction
        self.disk = disk
        self.host = host
        self.clock = clock
    }

    func begin(_ agent: Agent) {
        core = agent
        lastLook = nil
        isRunning = true
    }

    func end() {
        core = nil
        isRunning = false
    }

    func step(_ input: AgentInput, at time: AgentTime) -> [AgentEffect] { core?.step(input, at: time) ?? [] }

    /// Gives the agent to `body`, without a copy. `body` must not use this server's agent in another way. Does nothing while it does not run.
    func examine(_ body: (Agent) -> Void) { core?.lend(to: body) }
    /// The part of the agent that the checks compare after each step. Nil while the agent does not run.
    func look() -> AgentLook? { core?.look() }
    /// When the agent wants `.timePassed`. Nil while the agent does not run.
    func nextDeadline() -> MonotonicInstant? { core?.deadline() }

    /// Whether this entry was durable on this server, even if the disk has been replaced since.
    func hasStored(_ index: LogIndex, _ term: Term) -> Bool { (promisedDisk ?? disk).holds(index, term) }

    /// The entry at this index of the agent's log. If it is not in the agent's memory, it is on the disk. The disk may also have a former
    /// entry there, which the agent has replaced. Nil if neither has the entry.
    func entry(at index: LogIndex, of raft: RaftNode) -> RaftEntry? {
        if let entry = raft.entry(at: index) { return entry }
        return disk.entry(at: index).flatMap { $0.term == raft.term(at: index) ? $0 : nil }
    }

    /// The domains with a running guest, ordered by number.
    var runningDomains: [DomainReport] { host.domainReports.filter { $0.state == .running } }
}

/// The part of an agent on which the checks depend. While it stays the same, they have nothing new to check.
struct AgentLook: Equatable {
    let status: RaftStatus
    let lastIndex: LogIndex
    let commitIndex: LogIndex
    let appliedIndex: LogIndex
    let comparedDigests: Int
    let configuration: RaftConfiguration
}

extension Agent {
    // These functions are mutating although they change nothing: a copy of the agent at each step would take most of the simulation's time.
    fileprivate mutating func deadline() -> MonotonicInstant { nextDeadline }

    fileprivate mutating func lend(to body: (Agent) -> Void) { body(self) }

    fileprivate mutating func look() -> AgentLook {
        AgentLook(
            status: raft.status, lastIndex: raft.lastIndex, commitIndex: raft.commitIndex, appliedIndex: state.appliedIndex,
            comparedDigests: comparedDigests, configuration: raft.configuration)
    }
}

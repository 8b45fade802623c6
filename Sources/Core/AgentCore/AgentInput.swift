package import Leases
package import PoolModel
package import PoolStateMachine
package import RaftCore

/// Identifies a request of a client of this agent.
package struct ClientRequestID: Hashable, Sendable {
    package let number: UInt64
    package init(_ number: UInt64) { self.number = number }
}

/// The required freshness of an answer to a read.
package enum ReadConsistency: Hashable, Sendable {
    /// The answer contains every write that was acknowledged before the read began (ReadIndex).
    case linearizable
    /// The answer shows the state that this server has applied, and the maximum age of that state.
    case stale
}

/// Both clocks of a server, read together.
package struct AgentTime: Hashable, Sendable {
    package let monotonic: MonotonicInstant
    /// The wall clock. It is used only as pool time.
    package let wall: PoolTime

    package init(monotonic: MonotonicInstant, wall: PoolTime) {
        self.monotonic = monotonic
        self.wall = wall
    }
}

/// An input of an agent.
package enum AgentInput: Sendable {
    /// A deadline may have passed.
    case timePassed
    case received(PeerMessage, from: ServerID)
    /// A connection to the peer is authenticated.
    case peerConnected(ServerID)
    /// A connection to the peer broke, or a message to it was dropped.
    case peerUnreachable(ServerID)
    /// The peer's connection to this server closed without a GOODBYE. It had carried the peer's latest message.
    case peerConnectionClosed(ServerID)
    /// The write with this sequence, and all earlier ones, are durable.
    case writeCompleted(sequence: UInt64)
    /// The answer to `.readEntries(from:through:)`: the first of these entries. Empty if the disk has none of them any more.
    case entriesRead(from: LogIndex, [RaftEntry])
    /// The state at this index was encoded for a snapshot.
    case stateSnapshotEncoded(index: LogIndex, data: [UInt8])
    /// The answer to `.computeDigest`.
    case digestComputed(index: LogIndex, digest: UInt64)
    /// The answer to `.decodeStateSnapshot`.
    indirect case stateSnapshotDecoded(index: LogIndex, Result<PoolState, PoolStateDecodingError>)
    /// A member has reported that this server is out of the pool for good.
    case dismissed(by: ServerID)
    /// A client's command. It gets exactly one `.answerWrite`.
    indirect case submit(
        ClientRequestID, PoolCommand, principal: Principal, reason: String, idempotency: IdempotencyKey?, expected: LogIndex? = nil)
    /// Requests of clients and of other members that arrived together. One write to the disk and one message to each peer carry all writes,
    /// and one round of heartbeats confirms all reads.
    case together([AgentInput])
    /// A client's read. It gets exactly one `.answerRead`.
    case read(ClientRequestID, ReadConsistency)
    /// A client's request for the progress of tasks. It gets exactly one `.answerProgress`.
    case readProgress(ClientRequestID)
    /// The client has disconnected, so its request needs no answer.
    case abandoned(ClientRequestID)
    /// The answer to `.listDomains(number)`. Nil if the hypervisor did not answer.
    case domainsListed([DomainReport]?, number: UInt64)
    /// Something has changed at the hypervisor. The agent lists the domains again.
    case domainsChanged
    case operationEnded(DomainOperationID, DomainOperationResult)
    /// The memory that an operation has sent or received so far, in MiB. It arrives about once a second, and is ignored after the end of
    /// the operation.
    case operationProgressed(DomainOperationID, mebibytes: Int)
    /// An operation has received a guest, which has paused for this long so far. It arrives before the end of the operation.
    case guestReceived(DomainOperationID, GuestPause)
    /// A storage operation has ended, also after `.cancelStorage`.
    indirect case storageEnded(StorageAttempt, StorageOperationResult)
    /// The finished part of a storage operation, 0 to 1,000. It arrives about once a second.
    case storageProgressed(StorageAttempt, permille: Int)
    /// The server's facts, after they were read again.
    indirect case factsRead(ServerFacts)
    /// The service that would start domains without the pool, after it was read again. Nil if no such service is switched on.
    case domainRestorerRead(DomainRestorer?)
    /// A status of this server's lease holder.
    indirect case holderReported(HolderStatus)
    /// The answer to `.readSlots`: the slots by their numbers. Nil if the read has failed.
    case slotsRead(number: UInt64, [SlotContent]?)
    /// The new certificate authority that `.makeAuthority` requested.
    indirect case authorityMade(PoolAuthority)
    /// Hand leadership over to `target`. If that is nil, the best follower takes over.
    case transferMastership(target: ServerID?)
    case power(PowerInput)
    /// Stop gracefully: hand leadership over, release the session, and leave the domains running.
    case stop
}

extension AgentInput {
    package var isRead: Bool { if case .read = self { true } else { false } }

    /// Whether the input may be part of `.together`.
    package var isRequest: Bool {
        switch self {
        case .submit, .received(.forward, _), .read(_, .linearizable): true
        default: false
        }
    }
}

/// The answer to a client's write.
package enum WriteAnswer: Hashable, Sendable {
    /// The outcome of the command. This server has applied the log up to `index`.
    case outcome(CommandOutcome, index: LogIndex)
    /// The command was not proposed, because no master was found in time or too many requests wait. It is safe to send the command again.
    case notTaken(cause: Message)
    /// The command was sent to the master. It may or may not be applied.
    case unknown(cause: Message)
}

/// The answer to a client's read.
package enum ReadAnswer: Hashable, Sendable {
    /// The client may read the present state. `age` is the maximum age of that state for a stale read, or nil if the age is unknown.
    case ready(age: Duration?)
    case refused(cause: Message)
}

/// Another agent to connect to.
package struct PeerDescription: Hashable, Sendable {
    package let server: ServerID
    package let name: ServerName
    /// `HOST:PORT`.
    package let address: String
    /// SHA-256 of the server's public key. A connection belongs to this server only if it shows this key.
    package let key: SHA256Digest

    package init(server: ServerID, name: ServerName, address: String, key: SHA256Digest) {
        self.server = server
        self.name = name
        self.address = address
        self.key = key
    }
}

/// The importance of a log message.
package enum NoticeLevel: Hashable, Sendable {
    case information
    case warning
    case error
}

/// A request of an agent to its runtime. The runtime performs the effects in their order.
///
/// Large cases are indirect, because each effect takes the space of the largest one.
package enum AgentEffect: Sendable {
    /// Store this durably, then give `.writeCompleted(sequence)`.
    indirect case write(RaftWrite)
    /// Read these entries of the log from the disk, or the first ones of them. Then give `.entriesRead`.
    case readEntries(from: LogIndex, through: LogIndex)
    case send(PeerMessage, to: ServerID)
    /// Encode this state, then give `.stateSnapshotEncoded`.
    indirect case encodeStateSnapshot(PoolState, index: LogIndex)
    /// Compute `PoolCoding.digest(of:)` outside the event loop, then give `.digestComputed`.
    indirect case computeDigest(ComparedState)
    /// Decode these bytes of the master's snapshot, then give `.stateSnapshotDecoded`.
    case decodeStateSnapshot([UInt8], index: LogIndex)
    case answerWrite(ClientRequestID, WriteAnswer)
    case answerRead(ClientRequestID, ReadAnswer)
    /// The progress of tasks, sorted by task number. Empty if the master did not answer.
    case answerProgress(ClientRequestID, [TaskProgress])
    /// List all domains, also those that the pool did not create. Then give `.domainsListed`.
    case listDomains(number: UInt64)
    /// Perform the operation, then give `.operationEnded`. Several operations may run at once. None of them may block the event loop.
    indirect case perform(DomainOperationID, DomainOperation)
    /// Cancel an operation, if that is possible. It still ends with `.operationEnded`.
    case cancel(DomainOperationID)
    /// Perform the operation on the pool's storage, then give `.storageEnded`.
    indirect case performStorage(StorageAttempt, StorageOperation)
    /// Cancel a storage operation. It still ends with `.storageEnded`.
    case cancelStorage(StorageAttempt)
    /// Send this to the server's lease holder. It may get lost, but must not overtake an earlier one.
    indirect case tellHolder(HolderCommand)
    /// Write the orders and read the slots outside the event loop, then give `.slotsRead`. That may take minutes.
    indirect case readSlots(SlotRead)
    /// The repositories of the pool. Read the facts now, with those repositories that this server sees, and use this list from now on.
    case repositoriesChanged([RepositoryPlace])
    /// The agents to connect to, sorted, without this one. No other server may connect.
    case peersChanged([PeerDescription])
    /// The servers that are out of the pool for good, sorted. Each of them is told so when it connects.
    case dismissedChanged([PeerDescription])
    /// Create a new certificate authority for the pool, then give `.authorityMade`.
    case makeAuthority
    /// Issue certificates with this authority from now on. It may be in use already.
    indirect case useAuthority(PoolAuthority)
    /// Show this certificate of the organisation on the query port from now on. Nil for none.
    indirect case useCertificate(WebCertificate?)
    /// All entries up to this index are applied. Clients that watch the state can now read it.
    case applied(LogIndex)
    /// The master, the term or this server's role has changed.
    case mastershipChanged(MastershipStatus)
    /// Begin an orderly reboot of this server. Give `.power(.rebootFailed)` if that fails.
    case rebootServer
    /// Give this order to the package manager, and answer with `.power(.updateAnswered)`. After an installation, give
    /// `.power(.rebootReasonsRead)` first.
    indirect case updateServer(UpdateOrder)
    /// Send GOODBYE to all peers. A connection that closes after that is no sign of a crash.
    case goodbye
    /// A message for the agent's log.
    case notice(NoticeLevel, Message)
    /// The agent must close its log now, and stay down until an operator acts. Only a `HaltedAgent` may go on.
    /// The text has the cause, and what to do.
    case halt(Message)
    /// The agent must end now, and never start with this data directory again. The text has the cause, and what to do.
    case retire(Message)
    /// The stop is complete. The process may end.
    case stopped
}

import AgentCore
import PoolModel
import RaftCore
import SimulatedHost

/// An event at an instant of true time. The enum is indirect because the queue moves its large events often.
indirect enum SimulationEvent {
    /// An input for one run of a server's agent. Other runs ignore it.
    case input(ServerID, run: Int, AgentInput)
    case timer(ServerID, run: Int, at: Int64)
    case message(PeerMessage, from: ServerID, to: ServerID)
    case diskWrite(ServerID, run: Int)
    /// A run of the agent reads entries of its log.
    case diskRead(ServerID, run: Int, from: LogIndex, through: LogIndex)
    /// A request from a run of the agent arrives at the host.
    case hostRequest(ServerID, boot: UniqueIdentifier, run: Int, DomainOperationID, DomainOperation)
    /// The host has a deadline. The event is ignored unless the host still waits for this instant.
    case hostWakes(ServerID, at: Int64)
    /// Operations that hang on this boot of the host continue.
    case hostReleases(ServerID, boot: UniqueIdentifier)
    /// A complete domain arrives from another host.
    case moveArrives(TravellingDomain, SimulatedMove, at: ServerID)
    /// The domain that this operation should receive did not arrive in time.
    case moveAbandoned(ServerID, boot: UniqueIdentifier, DomainOperationID)
    /// A run of the agent cancels one of its operations.
    case hostCancels(ServerID, boot: UniqueIdentifier, run: Int, DomainOperationID)
    case restart(ServerID)
    /// An operator removes a lost server.
    case replace(ServerID)
    /// An operator has seen that a server is off.
    case declareDead(ServerID)
    /// A run of the agent dies.
    case crash(ServerID, run: Int)
    /// A run of the agent carries out the next step of a storage operation.
    case storageStep(ServerID, run: Int, StorageAttempt)
    case clientRequest
    case fault(FaultKind)
    case healed(Int)
    /// A step of `SimulatedLeases`.
    case action(() -> Void)
}

/// The kinds of faults. Each has its own mean time between faults.
enum FaultKind: Int, CaseIterable {
    case crash
    case powerCut
    case pause
    case suspension
    case clockStep
    case partition
    case stop
    case transfer
    case membership
    case guestEnd
    case slowDisk
    case stalledDisk
    case restoredDisk
    case serverLoss
    case blackout
    case foreignDomain

    func meanMilliseconds(_ faults: SimulationFaults) -> Int {
        switch self {
        case .crash: faults.crashMilliseconds
        case .powerCut: faults.powerCutMilliseconds
        case .pause: faults.pauseMilliseconds
        case .suspension: faults.suspensionMilliseconds
        case .clockStep: faults.clockStepMilliseconds
        case .partition: faults.partitionMilliseconds
        case .stop: faults.stopMilliseconds
        case .transfer: faults.transferMilliseconds
        case .membership: faults.membershipMilliseconds
        case .guestEnd: faults.guestEndMilliseconds
        case .slowDisk: faults.slowDiskMilliseconds
        case .stalledDisk: faults.stalledDiskMilliseconds
        case .restoredDisk: faults.restoredDiskMilliseconds
        case .serverLoss: faults.serverLossMilliseconds
        case .blackout: faults.blackoutMilliseconds
        case .foreignDomain: faults.foreignDomainMilliseconds
        }
    }
}

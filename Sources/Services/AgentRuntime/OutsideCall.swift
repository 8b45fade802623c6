import AgentCore
import AgentPorts
import Leases
import PoolModel
import PoolStateMachine

/// An effect that takes time. It runs outside the loop, and its result returns as an input.
enum OutsideCall: Sendable {
    case listDomains(number: UInt64)
    case perform(DomainOperationID, DomainOperation)
    /// An operation that migrates a domain. It reports its progress, and the end of the sequence cancels it.
    case move(DomainOperationID, DomainOperation, cancellation: AsyncStream<Never>)
    /// An operation on the pool's storage. The end of the sequence cancels it.
    case store(StorageAttempt, StorageOperation, cancellation: AsyncStream<Never>)
    case encodeStateSnapshot(PoolState, index: LogIndex)
    case decodeStateSnapshot([UInt8], index: LogIndex, any PoolStateDecoding)
    case computeDigest(ComparedState, any PoolCoding)
    case readSlots(SlotRead)
    case makeAuthority
    case useAuthority(PoolAuthority)
    case rebootServer
    case updateServer(UpdateOrder)

    /// - Parameter tell: receives inputs before the result.
    /// - Returns: the result as an input; nil if there is none.
    func perform(through ports: AgentPortSet, _ diskGuard: DiskGuard?, tell: @escaping @Sendable (AgentInput) -> Void) async -> AgentInput?
    {
        switch self {
        case .listDomains(let number):
            do {
                return .domainsListed(try await ports.hypervisor.listDomains(), number: number)
            } catch {
                return .domainsListed(nil, number: number)
            }
        case .perform(let id, let operation):
            return .operationEnded(id, await ports.secretPort.perform(operation) { await ports.hypervisor.perform($0) })
        case .move(let id, let operation, let cancellation):
            let mover = DomainMover(
                hypervisor: ports.hypervisor, transfers: ports.transfers, disks: ports.volumes as? any DiskCarrier, diskGuard: diskGuard,
                onArrival: { tell(.guestReceived(id, $0)) })
            let result = await ports.secretPort.perform(operation) { plain in
                await mover.perform(plain, progress: { tell(.operationProgressed(id, mebibytes: $0)) }, cancellation: cancellation)
            }
            return .operationEnded(id, result)
        case .store(let attempt, let sealed, let cancellation):
            guard let operation = ports.secretPort.opened(sealed) else {
                return .storageEnded(attempt, .failed(cause: .secretsCannotBeOpened))
            }
            let worker = StorageWorker(volumes: ports.volumes, backups: ports.backups)
            let result = await worker.perform(
                operation, as: attempt, progress: { tell(.storageProgressed(attempt, permille: $0)) }, cancellation: cancellation)
            return .storageEnded(attempt, result)
        case .encodeStateSnapshot(let state, let index):
            return .stateSnapshotEncoded(index: index, data: ports.stateSnapshots.encode(state))
        case .decodeStateSnapshot(let data, let index, let decoder):
            return .stateSnapshotDecoded(index: index, Result { () throws(PoolStateDecodingError) in try decoder.decode(data) })
        case .computeDigest(let state, let coder): return .digestComputed(index: state.index, digest: coder.digest(of: state))
        case .rebootServer:
            guard let power = ports.power else { return .power(.rebootFailed(cause: "This agent cannot reboot its server.")) }
            return await power.reboot().map { .power(.rebootFailed(cause: $0)) }
        case .updateServer(let order):
            guard let power = ports.power else {
                return .power(.updateAnswered(order.task, .failed(.foreign("This agent cannot update its server."))))
            }
            let outcome = await power.update(order)
            if outcome != nil { tell(.power(.rebootReasonsRead(await power.rebootReasons()))) }
            return .power(.updateAnswered(order.task, outcome))
        case .readSlots(let read):
            for placed in read.orders {
                let isWritten = await ports.slots?.write(placed.order, at: read.place, slot: placed.slot) ?? false
                if placed.order.isIntent, !isWritten { return .slotsRead(number: read.number, nil) }
            }
            return .slotsRead(number: read.number, await ports.slots?.read(read.place, count: read.count))
        case .makeAuthority: return await ports.authority.makeAuthority().map { .authorityMade($0) }
        case .useAuthority(let authority):
            await ports.authority.useAuthority(authority)
            return nil
        }
    }
}

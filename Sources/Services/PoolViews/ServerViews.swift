import APIDocuments
import MachineLifecycle
import Placement
package import PoolModel
import PoolRequests
package import PoolStateMachine

/// The status of a server. The first case that applies is used.
package enum ServerStatusWord: String, CaseIterable {
    /// The agent waits for an operator before it opens a session.
    case blocked
    /// An operator declared the server dead, and it has not come back since.
    case dead
    /// The pool has freed its protected machines, and it has not come back since.
    case fenced
    /// The agent has not opened its first session yet.
    case joining
    /// The agent was stopped in good order.
    case stopped
    /// The master has no contact with the server, or the pool was started again without it.
    case unreachable
    case maintenance
    case active

    package init(_ server: Server) {
        if server.blockedReason != nil {
            self = .blocked
        } else if server.death != nil {
            self = .dead
        } else if server.mustJoinAgain {
            self = .unreachable
        } else if server.lease.fence != nil {
            self = .fenced
        } else if server.session == .none {
            self = .joining
        } else if !server.isSessionOpen {
            self = .stopped
        } else if !server.isReachable {
            self = .unreachable
        } else {
            self = server.isInMaintenance ? .maintenance : .active
        }
    }
}

extension PoolView {
    /// The reason why a server does not work, or what an operator must do then. Nil if it works.
    package func blockedReason(of server: Server) -> Message? {
        if server.blockedReason == nil, let obstacle = obstacleToRestart(from: server) { return obstacle }
        return switch ServerStatusWord(server) {
        case .blocked: server.blockedReason
        case .dead where server.mustJoinAgain: .excludedByRecovery(server: server.name)
        case .dead: .rebootOrRemove(server: server.name)
        case .fenced: .serverIsFenced(server: server.name, cause: server.lease.fence?.cause, bound: !machines(on: server.id).isEmpty)
        case _ where server.lease.order != nil: .fenceAwaited(server: server.name, cause: server.lease.order)
        case .unreachable where server.lease.renewal == .storage, .stopped where server.lease.renewal == .storage:
            server.mustJoinAgain ? directory[server.id].remedyOfSilence : .agentDownServerAlive(server: server.name)
        case .unreachable, .stopped: directory[server.id].remedyOfSilence
        case .joining, .maintenance, .active: nil
        }
    }
}

extension ServerDocument {
    /// - Parameters:
    ///   - master: the Server Pool Master, as far as the answering server knows.
    ///   - voters: the servers that vote. Nil for a former state.
    package init(_ server: Server, _ state: PoolView, master: ServerID?, voters: [ServerID]? = nil) {
        let missing = state.overcommittedMemory(on: server.id)
        let blocked = state.blockedReason(of: server)?.shown
        self.init(
            id: server.id.number, name: server.name.text, roles: server.roles.words, status: ServerStatusWord(server).rawValue,
            isMaster: server.id == master, isReachable: server.isSessionOpen && server.isReachable, inMaintenance: server.isInMaintenance,
            peerAddress: server.peerAddress, apiAddress: server.apiAddress, key: server.key.description,
            blockedReason: blocked?.sentence,
            session: server.boot.map { boot in
                SessionDocument(
                    number: server.session.number, boot: boot.description, agentVersion: server.agentVersion, isOpen: server.isSessionOpen)
            },
            facts: server.facts.map { ServerFactsDocument($0) },
            capacity: ResourcesDocument(capacityOf: server, overcommitRatio: state.overcommitRatio),
            free: ResourcesDocument(freeOn: server, state), overcommittedMiB: missing > .zero ? missing.count : nil,
            machineCount: state.reservations(on: server.id).machines, joinedAt: APITime(server.joinedAt),
            hardware: server.hardware?.description,
            unmanagedDomains: server.unmanagedDomains.isEmpty ? nil : Self.unmanagedDomains(of: server, state))
        (isVoter, remedy) = (voters?.contains(server.id), blocked?.remedy)
        lease = ServerLeaseDocument(server, state)
        if state.isComplete, let known = server.facts?.connections.initiator, !known.isEmpty { initiator = known }
        let failed = FailedCheckDocument.list(of: server, state)
        failedChecks = failed.isEmpty ? nil : failed
        let (reasons, away) = (server.maintenance.rebootReasons, state.machines(awayFrom: server))
        rebootReasons = reasons.isEmpty ? nil : reasons.map(\.rawValue)
        isGoingDown = server.maintenance.isGoingDown ? true : nil
        if server.isInMaintenance || server.maintenance.isGoingDown, let voters {
            majorityWarning = state.majorityWarning(without: server.id, voters: voters).map { FindingDocument($0) }
        }
        evacuated = away.isEmpty ? nil : away.map(\.name).sorted().map(\.text)
    }

    private static func unmanagedDomains(of server: Server, _ state: PoolView) -> [UnmanagedDomainDocument] {
        server.unmanagedDomains.compactMap { unmanagedDomain in
            state.machine(unmanagedDomain.machine).map { UnmanagedDomainDocument(vm: $0.name.text, domain: unmanagedDomain.domain) }
        }.sorted { $0.vm.utf8.lexicographicallyPrecedes($1.vm.utf8) }
    }
}

extension ServerFactsDocument {
    init(_ facts: ServerFacts) {
        self.init(
            totalMemoryMiB: facts.totalMemory.count, reservedMemoryMiB: facts.reservedMemory.count, processors: facts.processors,
            cards: facts.cards.map { CardDocument(name: $0.name, speedKbps: $0.speed.count) },
            bridges: facts.bridges.filter { !$0.name.isEmpty }.map { BridgeDocument(name: $0.name, cards: $0.cards) },
            storageRoots: facts.storageRoots.map {
                StorageRootDocument(path: $0.path, isShared: $0.isShared, capacityMiB: $0.capacity.count, identity: $0.identity)
            },
            domainTypes: facts.domainTypes.map(\.rawValue), hypervisor: facts.hypervisor,
            processor: facts.processor.map { ProcessorDocument($0) },
            slowWriteMilliseconds: facts.slowWriteTime.map { $0.wholeNanoseconds / 1_000_000 })
        migrationAddress = facts.migrationAddress?.description
    }
}

extension MemberDocument {
    package init(_ server: Server) {
        self.init(
            id: server.id.number, name: server.name.text, peerAddress: server.peerAddress, apiAddress: server.apiAddress,
            key: server.key.description)
    }
}

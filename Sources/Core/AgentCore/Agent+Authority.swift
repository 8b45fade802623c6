import PoolModel
import PoolStateMachine
import RaftCore

// The pool's certificate authority is replaced while the pool runs.
extension Agent {
    /// Requests a new authority, if this server is master and the log requires one. The master waits until no removed server receives the
    /// log any more, because the log contains the key of the new authority.
    mutating func keepAuthority(_ effects: inout [AgentEffect]) {
        guard isAuthorityDue else { return }
        if let asked = duties.askedAuthorityAt, now.monotonic - asked < settings.proposalRetry { return }
        duties.askedAuthorityAt = now.monotonic
        effects.append(.makeAuthority)
    }

    mutating func authorityMade(_ authority: PoolAuthority, _ effects: inout [AgentEffect]) {
        guard isAuthorityDue else { return }
        say(.replaceAuthority(authority, asOf: state.appliedIndex), as: .master(identity.server), &effects)
    }

    private var isAuthorityDue: Bool {
        guard mastershipStatus.isMaster, stopping == nil, state.authority.wantedSince != nil, !raft.configuration.isJoint else {
            return false
        }
        let members = raft.configuration.members + raft.committedConfiguration.members
        return !members.contains { state.servers[$0]?.isRemoved == true }
    }

    mutating func useCertificate(of state: PoolState, _ effects: inout [AgentEffect]) {
        guard state.authority.web != usedCertificate else { return }
        usedCertificate = state.authority.web
        effects.append(.useCertificate(usedCertificate))
    }

    /// Switches this server to the authority and the certificate in the applied state. During a replay, that state has replaced ones.
    mutating func useAuthority(_ effects: inout [AgentEffect]) {
        guard let index = session.startIndex, state.appliedIndex >= index else { return }
        useCertificate(of: state, &effects)
        guard let current = state.authority.current, current.key != usedAuthority else { return }
        usedAuthority = current.key
        effects.append(.useAuthority(current))
    }
}

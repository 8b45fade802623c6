import PoolMessages
package import APIDocuments
import Placement
package import PoolModel
package import PoolStateMachine

/// A server with its pool state. The document is built outside the agent's event loop, because placing each of its machines on other
/// servers takes long.
package struct ServerOutlook: Sendable {
    package let server: Server
    package let state: PoolView
    package let master: ServerID?
    package let voters: [ServerID]

    package init(server: Server, state: PoolView, master: ServerID?, voters: [ServerID]) {
        self.server = server
        self.state = state
        self.master = master
        self.voters = voters
    }

    /// The server with its machines, ordered by name.
    package var document: ServerDocument {
        var document = ServerDocument(server, state, master: master, voters: voters)
        let machines = state.machines(on: server.id).sorted { $0.name < $1.name }
        document.machines = machines.prefix(APILimits.machinesOfServer).map {
            PlacedMachineDocument(name: $0.name.text, status: $0.status.rawValue, blockedReason: blockedReason(to: $0))
        }
        document.processorGaps = state.processorGaps(from: server)
        document.hiddenFeatures = state.hiddenFeatures(of: server)
        return document
    }

    /// The reason why no other server could run a machine now; nil if one could. Each machine is checked alone, with the function that
    /// places starts. All machines together may need more resources than are free.
    private func blockedReason(to machine: VirtualMachine) -> String? {
        let decision = state.decidePlacement(for: machine, without: [server.id])
        guard decision.chosen == nil else { return nil }
        let reasons = decision.verdicts.filter { $0.server != server.id }.compactMap { verdict -> String? in
            guard case .refused(let refusal) = verdict.finding else { return nil }
            return "Server \(verdict.name) \(refusal.message.words)."
        }
        guard !reasons.isEmpty else { return "The pool has only one server." }
        let listed = reasons.prefix(3).joined(separator: " ")
        let rest = reasons.count - 3
        let others = rest == 1 ? "one other server" : "\(rest) other servers"
        return rest > 0 ? "\(listed) The reasons for \(others) are not shown." : listed
    }
}

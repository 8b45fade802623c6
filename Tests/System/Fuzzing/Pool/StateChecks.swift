import PoolMessages
package import PoolModel
package import PoolStateMachine
import RaftCore
import VMConfigFile
import WireFormat
import XenAdapter

/// Does with a state what agents do with it. Each step must end without a trap.
package enum StateChecks {
    /// Returns the entry as the other agents read it. An entry that they cannot read would end them.
    package static func transmitted(_ entry: PoolEntry) -> PoolEntry {
        let coding = WireEntryCoding()
        do {
            let sent = RaftEntry(index: LogIndex(1), term: Term(1), content: .command(entry), size: 0)
            guard case .command(let read) = try coding.decode(coding.encode(sent)).content else { preconditionFailure("it is no command") }
            return read
        } catch {
            preconditionFailure("the other agents cannot read this entry: \(error)")
        }
    }

    /// - Parameter since: the index before the entries of the input.
    package static func use(_ state: PoolState, changedSince since: LogIndex) {
        for event in state.events.since(since, most: 100) ?? [] { _ = event.message.words }
        for machine in state.machines.values where machine.changedAt > since { plan(machine) }
        _ = AlertCauses(state, at: state.poolTime).ofPool(lackOfRoom: state.roomForOneFailure().message, authorityEnd: state.poolTime)
        // An agent that cannot read its own snapshot never starts again.
        let coding = WireStateSnapshotCoding()
        do { _ = try coding.decode(coding.encode(state)) } catch { preconditionFailure("the snapshot cannot be read: \(error)") }
    }

    /// A refusal is a good answer here.
    private static func plan(_ machine: VirtualMachine) {
        do {
            let configuration = try DomainConfigurationText.parse(machine.configuration, file: "vm.cfg")
            _ = try XenDomainPlan(configuration, name: machine.name.text, uuid: machine.uuid, requirements: machine.requirements)
            guard let operation = machine.deviceChange?.operation else { return }
            if operation.kind == .attachInterface {
                _ = try InterfacePlan(element: operation.element)
            } else {
                _ = try DiskPlan(element: operation.element)
            }
        } catch {
            return
        }
    }
}

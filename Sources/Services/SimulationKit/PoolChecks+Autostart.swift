import PoolMessages
import PoolModel
import PoolStateMachine

// After the loss of a server's power, the pool must start the machines again that really ran there. These checks note them when the power
// is cut. So they find a machine that the pool has forgotten.
extension PoolChecks {
    /// Notes the machines whose guests ran when their server lost its power, if nobody had asked for anything else.
    mutating func lostPower(_ server: ServerID, running domains: [DomainReport]) {
        for owner in domains.compactMap(\.ownership) {
            guard let machine = reference.machines[owner.machine], let placement = machine.placement, placement.server == server,
                placement.epoch == owner.epoch, placement.domain == .running, placement.order == nil, machine.autostart.isOn
            else { continue }
            interrupted.insert(machine.id)
        }
    }

    /// Forgets a machine if a later entry of the log may have changed what its users want.
    mutating func noteRequest(in command: PoolCommand) {
        switch command {
        case .machine(_, .putTag), .machine(_, .deleteTag), .machine(_, .openConsole), .observed(_, _, _, _, .running): break
        case .observed(_, _, _, _, .arrived): break
        case .machine(.numbered(let machine), _), .observed(let machine, _, _, _, _): interrupted.remove(machine)
        default: break
        }
    }

    /// A sentence about a machine that should run again, but is off although a server could take it. Nil if there is none.
    var unstarted: String? {
        for machine in reference.machinesInOrder where machine.waitsForStart {
            guard reference.outlook(ofStarting: machine) != .impossible else { continue }
            // A host can refuse a start for ever, for example beside the domain of a deleted machine with the same name.
            if let awaited = machine.awaitedStart, !awaited.failures.isEmpty, awaited.doublings >= 3 { continue }
            return
                "Virtual machine \(machine.name) should run again, but is off: \(reference.blockedReason(toStarting: machine)?.words ?? "")"
        }
        for id in interrupted.sorted() {
            guard let machine = reference.machines[id], machine.placement == nil, machine.awaitedStart == nil else { continue }
            return "Virtual machine \(machine.name) ran when its server lost its power, and the pool does not start it again."
        }
        return nil
    }
}

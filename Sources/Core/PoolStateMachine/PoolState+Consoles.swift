import DequeModule
import MachineLifecycle
package import PoolModel

// Opening a console changes nothing in the pool, but it makes an event: a user of the console can do anything in the guest.
extension PoolState {
    /// The server that shows a console of a machine, and the placement to name in the request. Nil if there is no such console. The log
    /// outlives the domain, so only a machine that has never run has none.
    package func consolePlace(of machine: VirtualMachine, _ kind: ConsoleKind) -> (server: ServerID, epoch: PlacementEpoch)? {
        if let placement = machine.placement { return (placement.server, placement.epoch) }
        guard kind == .log, let server = machine.lastServer else { return nil }
        return (server, machine.epoch)
    }

    /// The deleted machines and the times of their deletion, as far back as the events go.
    package var machineDeletions: [VirtualMachineID: PoolTime] {
        var times: [VirtualMachineID: PoolTime] = [:]
        for event in events.events where event.kind == PoolEventKind.machineDeleted.rawValue {
            if let machine = event.subject?.machine { times[machine] = event.time }
        }
        return times
    }

    /// Adds the event that a console of the placement `epoch` was opened.
    mutating func openConsole(
        _ id: VirtualMachineID, _ epoch: PlacementEpoch, _ kind: ConsoleKind, _ entry: PoolEntry
    ) throws(Refused) -> CommandResult {
        let machine = try existing(id)
        guard let place = consolePlace(of: machine, kind), place.epoch == epoch else {
            throw Refused(.machineStateForbids, .consoleOfEndedDomain(vm: machine.name, kind: kind))
        }
        note(
            entry, .machine, machine.name.text, .machineConsoleOpened,
            .consoleOpened(kind: kind, vm: machine.name, server: directory[place.server].name))
        return .none
    }

}

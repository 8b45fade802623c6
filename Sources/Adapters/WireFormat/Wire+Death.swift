import PoolModel
import SwiftProtobuf

extension WireDeath {
    init(_ death: DeathDeclaration) {
        self.init()
        boot = WireUuid(death.boot)
        ended = death.ended.map { WireEndedPlacement($0) }
    }

    var model: DeathDeclaration { DeathDeclaration(boot: boot.model, ended: ended.map(\.model)) }
}

extension WireEndedPlacement {
    init(_ placement: EndedPlacement) {
        self.init()
        (machine, epoch) = (placement.machine.number, placement.epoch.number)
    }

    var model: EndedPlacement { EndedPlacement(machine: VirtualMachineID(machine), epoch: PlacementEpoch(epoch)) }
}

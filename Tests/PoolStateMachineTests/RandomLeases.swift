import PoolModel
import PoolStateMachine

extension RandomCommands {
    /// A command about protection, or the HELLO of a server with shared storage. Some reports are outdated.
    mutating func leaseCommand(in state: PoolState) -> (PoolCommand, Principal) {
        let id = ServerID(1 + number(below: 3))
        let server = state.servers[id]
        let session = SessionNumber((server?.session.number ?? 1) - (number(below: 8) == 0 ? 1 : 0))
        switch number(below: 16) {
        case 0, 1: return (.lease(server: id, session: session, .fenced(.leaseEnded)), .master(PoolScene.one))
        case 2: return (.server(.numbered(id), .fence(session)), PoolScene.root)
        case 3:
            let slots: [AvailabilityChange.Slots?] = [nil, .automatic, .withoutSlots, .device(PoolScene.slotDevice.path)]
            let change = AvailabilityChange(
                isOn: number(below: 6) > 0, leaseMilliseconds: 3_000 + 1_000 * Int(number(below: 2)), slots: slots[Int(number(below: 4))])
            return (.changeSettings(PoolSettingsChange(availability: change)), PoolScene.root)
        case 4:
            let change = MachineChange(protection: ProtectionWish.allCases[Int(number(below: 3))])
            return (.changeMachine(VirtualMachineID(1 + number(below: state.nextMachine)), change), PoolScene.root)
        case 5..<9:
            let hello = ServerHello(
                server: id, session: session.next,
                boot: UniqueIdentifier(high: id.number, low: server?.death == nil ? server?.boot?.low ?? 1 : 999),
                run: UniqueIdentifier(high: 5, low: state.appliedIndex.number), storage: UniqueIdentifier(high: 100, low: id.number),
                formatVersion: PoolCommand.newestFormat, agentVersion: "1.0", facts: PoolScene.sharedFacts())
            return (.hello(hello), .server(id))
        default:
            let report = HolderReport(
                state: number(below: 12) == 0 ? .missing : .ready, seesSlots: true,
                asOf: LogIndex(state.appliedIndex.number - number(below: 3)))
            return (.lease(server: id, session: session, .holder(report)), .server(id))
        }
    }
}

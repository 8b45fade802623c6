import PoolModel
import PoolStateMachine
import Testing
import WireFormat

@Suite("Automatic starts in snapshots")
struct AutostartRoundTripTests {
    @Test("a machine that should run again is kept in a snapshot, with its failed starts and its settings")
    func roundTripsAutostart() throws {
        var state = try WireRoundTripTests.busyState()
        let id = VirtualMachineID(1)
        let server = ServerID(1)
        let hello = ServerHello(
            server: server, session: SessionNumber(2), boot: UniqueIdentifier(high: 2, low: 2), run: UniqueIdentifier(high: 2, low: 3),
            storage: WireSamples.uuid, formatVersion: 1, agentVersion: "1", facts: WireSamples.facts)
        let settings = AutostartChange(order: 0, delay: .seconds(30))
        let commands: [(PoolCommand, Principal)] = [
            (.hello(hello), .server(server)),
            (.changeMachine(id, MachineChange(autostart: settings)), .operator(name: "admin", account: AccountID(2), token: nil)),
            (.startMachine(id), .master(server)),
            (
                .observed(
                    id, server: server, session: SessionNumber(2), epoch: PlacementEpoch(2),
                    .stopped(.startFailed, cause: .foreign("It failed."))),
                .server(server)
            ),
        ]
        for (command, principal) in commands {
            let entry = PoolEntry(command: command, principal: principal, proposedAt: PoolTime(milliseconds: 1_700_000_000_000))
            guard case .done = state.apply(entry, at: state.appliedIndex.next).outcome else {
                return #expect(Bool(false), "\(command) was refused")
            }
        }
        let coding = WireStateSnapshotCoding()

        let restored = try coding.decode(coding.record(state))

        let machine = try #require(restored.machines[id])
        #expect(
            machine.awaitedStart
                == AwaitedStart(sharedRoots: ["/OVS"], failures: [FailedStart(server: server, cause: .foreign("It failed."))]))
        #expect(machine.autostart == AutostartSettings().changed(by: settings))
        #expect(coding.encode(restored) == coding.encode(state))
    }
}

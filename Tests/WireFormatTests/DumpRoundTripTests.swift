import PoolModel
import PoolStateMachine
import Testing

@testable import WireFormat

@Suite("Core dumps and saved states in a snapshot") struct DumpRoundTripTests {
    @Test(
        "the result of a core dump is kept in a snapshot",
        arguments: [MachineDump.made(path: "/var/lib/xen/dump/web01.core"), .failed(cause: .foreign("The disk is full."))])
    func roundTrips(_ dump: MachineDump) throws {
        var state = try WireRoundTripTests.busyState()
        let machine = VirtualMachineID(1)
        let placement = try #require(state.machines[machine]?.placement)
        for observation in [MachineObservation.running, .ended(.crashed, isTooSoon: true), .dumped(dump)] {
            let command = PoolCommand.observed(
                machine, server: placement.server, session: placement.session, epoch: placement.epoch, observation)
            let entry = PoolEntry(
                command: command, principal: .server(placement.server), proposedAt: PoolTime(milliseconds: 1_700_000_000_000))
            #expect(state.apply(entry, at: state.appliedIndex.next).outcome == .done(.none))
        }
        let coding = WireStateSnapshotCoding()

        let restored = try coding.decode(coding.record(state))

        #expect(restored.machines[machine]?.placement?.end == MachineEnd(reason: .crashed, isTooSoon: true, dump: dump))
        #expect(restored.parts == state.parts && coding.encode(restored) == coding.encode(state))
    }

    @Test("a saved state is kept in a snapshot, with its machine and with the placement that made it")
    func roundTripsSavedState() throws {
        var state = try WireRoundTripTests.busyState()
        let machine = VirtualMachineID(1)
        let admin = Principal.operator(name: "admin", account: AccountID(2), token: nil)
        let coding = WireStateSnapshotCoding()
        func word(_ observation: MachineObservation) throws -> (PoolCommand, Principal) {
            let placement = try #require(state.machines[machine]?.placement)
            return (
                .observed(machine, server: placement.server, session: placement.session, epoch: placement.epoch, observation),
                .server(placement.server)
            )
        }
        func apply(_ command: (PoolCommand, Principal)) throws -> PoolState {
            let entry = PoolEntry(
                command: command.0, principal: command.1, proposedAt: PoolTime(milliseconds: 1_700_000_000_000))
            guard case .done = state.apply(entry, at: state.appliedIndex.next).outcome else { throw DumpMissing() }
            let restored = try coding.decode(coding.record(state))
            #expect(restored.machines[machine]?.savedState == state.machines[machine]?.savedState)
            #expect(restored.machines[machine]?.placement == state.machines[machine]?.placement)
            #expect(restored.parts == state.parts && restored.inconsistency == nil)
            return restored
        }

        _ = try apply(try word(.running))
        let writing = try apply((.suspendMachine(machine), admin))
        let whole = try apply(try word(.suspended))
        _ = try apply(try word(.stopped(.requested, cause: .empty)))
        let taken = try apply((.resumeMachine(machine), admin))

        let savedState = try #require(whole.machines[machine]?.savedState)
        #expect(writing.machines[machine]?.placement?.order?.action == .suspend(savedState, isWhole: false))
        #expect(whole.machines[machine]?.placement?.order?.action == .suspend(savedState, isWhole: true))
        #expect(
            taken.machines[machine]?.placement?.domain == .notStarted(.savedState(savedState)) && taken.machines[machine]?.savedState == nil
        )
    }

    @Test("a migration and its leftover are kept in a snapshot")
    func roundTripsMigration() throws {
        var state = try WireRoundTripTests.busyState()
        let machine = VirtualMachineID(1)
        var parts = state.parts
        let position = try #require(parts.machines.firstIndex { $0.id == machine })
        let target = try #require(parts.servers.last?.id)
        let migration = MachineMigration(
            target: target, session: SessionNumber(4), epoch: PlacementEpoch(9), isLive: true, bandwidth: 50)
        parts.machines[position].placement?.order = PendingOperation(.migrate(migration), task: TaskID(5))
        parts.machines[position].leftovers = [
            MachineLeftover(server: target, epoch: PlacementEpoch(8), memory: Mebibytes(512)),
            MachineLeftover(server: target, epoch: PlacementEpoch(7), memory: Mebibytes(256)),
        ]
        state = try PoolState(restoring: parts)

        let coding = WireStateSnapshotCoding()
        let restored = try coding.decode(coding.record(state))

        #expect(restored.machines[machine] == state.machines[machine] && restored.parts == state.parts)
        #expect(restored.inconsistency == nil && restored.reservations(on: target) == state.reservations(on: target))
    }

    private struct DumpMissing: Error {}
}

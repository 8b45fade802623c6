import PoolModel
import PoolStateMachine
import SwiftProtobuf
import Testing

@testable import WireFormat

@Suite("Protection in the log and in a snapshot")
struct ProtectionWireTests {
    @Test("each command is decoded as it was")
    func roundTripsCommands() throws {
        let reports: [LeaseReport] = [
            .holder(HolderReport(state: .noWatchdog, seesSlots: true, asOf: LogIndex(7), isFrozen: true, freezeCount: 2)), .renewal(.none),
            .ordered(.networkLost),
            .fenced(.leaseEnded),
        ]
        let places: [AvailabilityChange.Slots?] = [
            nil, .automatic, .withoutSlots, .device("/dev/a"), .repository(.numbered(RepositoryID(4))),
        ]
        var commands = reports.map { PoolCommand.lease(server: ServerID(2), session: SessionNumber(3), $0) }
        commands += places.map {
            .changeSettings(PoolSettingsChange(availability: AvailabilityChange(isOn: false, leaseMilliseconds: 3_000, slots: $0)))
        }
        commands += ProtectionWish.allCases.map { .changeMachine(VirtualMachineID(1), MachineChange(protection: $0)) }
        commands.append(.server(.numbered(ServerID(2)), .fence(SessionNumber(3))))

        for command in commands {
            #expect(try WireCommand(serializedBytes: try WireCommand(command).serializedBytes() as [UInt8]).model() == command)
        }
    }

    @Test("a snapshot keeps the settings, the leases and the protection of machines", arguments: [false, true])
    func roundTripsState(isConfirmed: Bool) throws {
        var parts = try WireRoundTripTests.busyState().parts
        let place = RepositoryPlace(kind: .folder, location: "/OVS", identity: WireSamples.uuid)
        parts.settings.availability.slots = isConfirmed ? .repository(place) : .device(path: "/dev/a", identity: "wwn")
        (parts.settings.availability.slotChoice, parts.settings.availability.termsChangedAt) = (.named, LogIndex(4))
        var lease = ServerLease()
        lease.slot = 0
        lease.renewal = LeaseRenewal.none
        lease.order = .requested
        lease.holder = HolderReport(state: .ready, seesSlots: true, asOf: LogIndex(5), isFrozen: true, freezeCount: 3)
        let ended = [EndedPlacement(machine: VirtualMachineID(9), epoch: PlacementEpoch(2))]
        lease.fence = ServerFence(boot: WireSamples.uuid, session: SessionNumber(1), cause: .shutDown, ended: ended)
        parts.servers[0].lease = lease
        parts.machines[0].protection = .on
        parts.machines[0].placement?.protection = isConfirmed ? .on : .wanted(since: LogIndex(4))
        parts.machines[0].placement?.isFrozen = true
        parts.machines[0].awaitedStart = AwaitedStart()
        parts.machines[0].awaitedStart?.isFailover = true
        parts.machines[0].awaitedStart?.isRestart = true
        parts.machines[0].awaitedStart?.isOverdue = true
        parts.machines[0].awaitedStart?.doublings = 3
        parts.machines[0].placement?.rebootedDomain = 7
        parts.machines[0].requirements.endActions.onWatchdog = .preserve
        parts.machines[0].lastCrash = GuestCrash(epoch: PlacementEpoch(1), time: PoolTime(milliseconds: 5), repeats: 2)
        let (state, coding) = (try PoolState(restoring: parts), WireStateSnapshotCoding())

        let restored = try coding.decode(coding.record(state))

        #expect(restored.settings == state.settings && restored.servers == state.servers && restored.machines == state.machines)
    }
}

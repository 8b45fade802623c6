import PoolModel
import Testing

@testable import WireFormat

@Suite("The pause of a migration on the wire")
struct PauseRoundTripTests {
    private static let pause: GuestPause = GuestPause(.milliseconds(240), slowedFor: .seconds(9), toPercent: 7)

    @Test("a request and a migration keep their limit", arguments: [nil, PauseLimit.automatic, PauseLimit.requested(milliseconds: 500)])
    func keepsLimit(limit: PauseLimit?) throws {
        var wish: MigrationRequest = MigrationRequest()
        wish.pauseLimit = limit
        let migration: MachineMigration = MachineMigration(
            target: ServerID(2), session: SessionNumber(3), epoch: PlacementEpoch(4), isLive: true, bandwidth: nil, pauseLimit: limit)

        #expect(try WireMigrateMachine(wish).model() == wish)
        #expect(try WireMigration(migration).model() == migration)
    }

    @Test("a report and a frame keep the pause, and impossible values are refused")
    func keepsPause() throws {
        let report: WireObserved = WireObserved(VirtualMachineID(1), ServerID(2), SessionNumber(3), PlacementEpoch(4), .arrived(Self.pause))
        let frame: PeerFrame = .transferPause(Self.pause, sentAfter: .seconds(70))
        var impossible: WireGuestPause = WireGuestPause(Self.pause)
        impossible.milliseconds = .max

        #expect(try report.observationModel() == .arrived(Self.pause))
        #expect(try PeerFrameCoding.decode(PeerFrameCoding.encode(frame)) == frame)
        #expect(throws: WireError.self) { try impossible.model() }
    }
}

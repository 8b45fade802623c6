import PoolModel
import Testing

@testable import WireFormat

@Suite("Moves of disks on the wire")
struct DiskMoveRoundTripTests {
    @Test("the requests keep their repository")
    func requests() throws {
        let repository = RepositoryReference.named(try #require(RepositoryName("fast")))
        let wish = MigrationRequest(to: nil, bandwidth: 5, repository: repository)

        #expect(try WireMigrateMachine(wish).model() == wish)
        #expect(try WireVolumeRequest(.numbered(VolumeID(3)), .move(to: repository)).model() == .move(to: repository))
    }

    @Test("the call of a connection keeps its lane")
    func lane() throws {
        let call = PeerTransferCall(
            pool: UniqueIdentifier(high: 1, low: 2), server: ServerID(1), machine: VirtualMachineID(2), epoch: PlacementEpoch(3), lane: 4)

        #expect(try WireTransferCall(call).model() == call)
    }
}

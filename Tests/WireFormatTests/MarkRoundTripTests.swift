import PoolModel
import PoolStateMachine
import Testing

@testable import WireFormat

@Suite("Marks and old copies on the wire") struct MarkRoundTripTests {
    private static let mark = RepositoryMark(server: ServerID(2), serial: 3, index: LogIndex(4), time: PoolTime(milliseconds: 5))

    @Test("requests keep each field, and need format 2")
    func requests() throws {
        let findings: [MarkReport.Finding] = [.current, .old(writtenAt: nil), .old(writtenAt: .zero), .renewed(Self.mark)]
        let reports = findings.flatMap { finding in
            [nil, Self.mark].map { MarkReport(server: ServerID(6), session: SessionNumber(7), recorded: $0, finding) }
        }
        let limits: [RepositoryRequest] = [.limitCopies(mebibytesPerSecond: 0), .limitCopies(mebibytesPerSecond: 200)]
        for request in reports.map(RepositoryRequest.marked) + [.accept(nil), .accept(.numbered(ServerID(2)))] + limits {
            #expect(try WireRepositoryRequest(.numbered(RepositoryID(4)), request).model() == request)
            #expect(PoolCommand.repository(.numbered(RepositoryID(4)), request).minimumFormat == 2)
        }
    }

    @Test("a repository and a server keep each field")
    func state() throws {
        let state = try SourceRoundTripTests.lockedState()
        var repository = try #require(state.repositories.values.first)
        repository.mark = Self.mark
        repository.copyLimit = 200
        repository.strayMachines = [VirtualMachineID(8)]
        var server = try #require(state.activeServers.first)
        server.oldCopies = [nil, PoolTime.zero].map { OldCopy(repository: WireSamples.uuid, writtenAt: $0, foundAt: Self.mark.time) }
        server.oldCopies[1].acceptedIn = SessionNumber(9)

        #expect(try WireRepositoryState(repository).model() == repository)
        #expect(try WireServerState(server).model() == server)
    }
}

import AgentPorts
import Foundation
import Glibc
import PoolModel
import Testing

@testable import VolumeStorage

/// `era_restore` 0.9.0 has made this metadata of 3,000 blocks. Its array has the eras 1 and 2, and its tree the eras 3 and 4.
private let packedMetadata = """
    H4sIAAAAAAACA+3dsWpTURgH8JOY5KamQl/BoZuQVQrtGwhS6OKUSejQsZNS8hSCm+DUPEHpIIo6dGuhW5cSBEfRdpASwRx6bnvI4BBIY25/P7j57uVu33T+9zuc1H5s
    HIZ/eFV82ou1dvMTwqP0Lj2GergjKyG0x+WgE0Jz4lUj1WYAAAAAJvVeNtbyLP8g1Yss5wMAAACLbfNb73Oc3+cz/Oe123k6AAAAsPhOW++fxlrO/QeDQV1XAAAAoFr2
    W8+2YuAv5/3x/mh8Lafn8ruA/QAATCOe2bKU3Xe0BABgLh7/3F2Nmb+Z5f1RuD5nL3fnZ/0BADPTSrVIta0lAFB5b3aerF+NQ3+8Gtl6oKY1AAAAUAlxlv9i8K6b5/8i
    ewcAAABUw9th62vM/l9S/rf/DwCmZ/8cAPC/qhfHv+Osfylbt4x8BwCASnuoBQBw7xTD7fM/49DfTZl/Yj3QN8cAAACAxff95PJjnP+X/8dk/g8A1besBQBw77w++/Ar
    n/+X64G+1syBrgMAADAbfwFHdKH2ANAAAA==
    """

/// `make test-all SUITES=backup-xen` has the real `dm-era`.
@Suite("The record of written pieces (hazard B22)")
struct RecordingTests {
    /// A disk of three pieces. Each call has a new agent.
    private struct Guest {
        let scene: Scene
        let run: TemporaryFolder
        let turn = DiskTurn(machine: VirtualMachineID(1), epoch: PlacementEpoch(2), server: ServerID(1))

        init() async throws {
            let folder = try TemporaryFolder()
            run = folder
            scene = try await Scene(PretendedImages(), at: nil) { $0.runFolder = folder.path }
            await scene.perform(.create(disk, size: Mebibytes(12)), attempt(2))
        }

        var disk: VolumePlace { scene.volume("disks/web.img") }
        var agent: WriteRecording { WriteRecording(scene.storage) { _ in } }
        var journal: JournalName { JournalName(volume: VolumeID(1), turn: turn) }

        func pass(_ events: [TurnEvent]) async { for event in events { await agent.note(event, of: disk, in: turn) } }

        /// The time of a file advances in steps.
        func change(piece: Int64) throws {
            let file = OpenFile(descriptor: open(disk.path, O_RDWR), path: disk.path)
            let before = try file.changeTime()
            repeat { try file.write([1, 2, 3], at: piece << 22) } while try file.changeTime() == before
        }
    }

    @Test("the array, the former sets and the present set all count, and damaged metadata gives no answer")
    func readsMetadata() throws {
        let folder = try TemporaryFolder()
        defer { withExtendedLifetime(folder) {} }
        let path = folder.path + "/metadata"
        try SmallXFS.run("/bin/sh", "-c", "echo '\(packedMetadata)' | base64 -d | gunzip > \(path)")
        let file = OpenFile(descriptor: open(path, O_RDWR), path: path)
        func blocks(since era: UInt32) throws -> [Int]? { try EraMetadata(file).finalBlocks(since: era)?.sorted() }

        #expect(try blocks(since: 0) == [0, 7, 63, 64, 1_017, 1_018, 2_500, 2_999])
        #expect(try blocks(since: 2) == [7, 63, 64, 1_017, 1_018, 2_999])
        #expect(try blocks(since: 4) == [7, 2_999])
        #expect(try blocks(since: 5) == [])
        // The set of era 3 also becomes the present one.
        try file.write([9], at: 192)
        #expect(try blocks(since: 5) == [63, 64])
        try file.write([UInt8](repeating: 0, count: 4_096), at: 7 * 4_096)
        #expect(throws: StorageStop.self) { try blocks(since: 5) }
    }

    @Test("a discard that begins in the second half of a piece may reach the next piece")
    func coversDiscards() { #expect(EraRecorders.pieces(of: [9, 0]).runs == [0..<1, 4..<6]) }

    @Test("two targets get the writes since their own backups, also after the stop")
    func recordsTurn() async throws {
        let guest = try await Guest()
        let resting = try #require(await guest.agent.position(of: guest.disk, in: nil))

        await guest.pass([.willStart, .built])
        try guest.change(piece: 0)
        let running = try #require(await guest.agent.position(of: guest.disk, in: guest.turn))
        try guest.change(piece: 2)
        let meanwhile = await guest.agent.writes(to: guest.disk, in: guest.turn, since: running)
        await guest.pass([.willDestroy, .destroyed])

        let end = try #require(await guest.agent.position(of: guest.disk, in: nil))
        #expect(meanwhile.pieces.runs == [2..<3])
        #expect(await guest.agent.finalWrites(in: guest.journal, since: resting) == WriteSpan(PieceRuns([0..<1, 2..<3]), end: end))
        #expect(await guest.agent.finalWrites(in: guest.journal, since: running) == WriteSpan(PieceRuns([2..<3]), end: end))
        guest.agent.void(guest.journal)
        #expect(await guest.agent.finalWrites(in: guest.journal, since: running)?.end == .lost)
        guest.agent.discard(guest.journal)
        #expect(try FileManager.default.contentsOfDirectory(atPath: guest.run.path + "/writes") == [])
    }

    @Test("each step that is missing leaves a gap", arguments: 0..<4)
    func missesStep(index: Int) async throws {
        let guest = try await Guest()
        let resting = try #require(await guest.agent.position(of: guest.disk, in: nil))
        var events: [TurnEvent] = [.willStart, .built, .willDestroy, .destroyed]
        events.remove(at: index)

        await guest.pass(events)

        #expect(await guest.agent.finalWrites(in: guest.journal, since: resting)?.end == .lost)
    }

    @Test("a file that replaces the disk of a running guest ends the record")
    func findsOtherFile() async throws {
        let guest = try await Guest()
        let running = try #require(await guest.agent.position(of: guest.disk, in: guest.turn))

        try SmallXFS.run("/bin/sh", "-c", "cp \"$0\" \"$0.new\" && mv \"$0.new\" \"$0\"", guest.disk.path)

        #expect(await guest.agent.writes(to: guest.disk, in: guest.turn, since: running).end == .foreign)
        await guest.pass([.willDestroy, .destroyed])
        #expect(await guest.agent.finalWrites(in: guest.journal, since: running)?.end == .lost)
    }

    @Test("a write to the file of a stopped machine is found, also after the next start")
    func findsOtherWriter() async throws {
        let guest = try await Guest()
        let resting = try #require(await guest.agent.position(of: guest.disk, in: nil))

        try guest.change(piece: 1)

        #expect(await guest.agent.writes(to: guest.disk, in: nil, since: resting).end == .foreign)
        await guest.pass([.willStart, .built])
        #expect(await guest.agent.writes(to: guest.disk, in: guest.turn, since: resting).end == .foreign)
    }
}

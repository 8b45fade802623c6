import PoolModel
import PoolStateMachine
import Testing

@Suite("The records of written pieces (hazard B22)") struct WriteRecordTests {
    private static let path = "/repo/disks/data.img"

    /// The stopped machine `web` has the disk `data`, and the backup `a`.
    private struct Pool {
        var scene: PoolScene
        let volume: VolumeID
        var web = VirtualMachineID(0)

        init() throws {
            var storage = try StorageScene()
            volume = try storage.makeVolume("data").id
            scene = storage.scene
            web = try create("web", .write)
            let name = try #require(BackupName("nas"))
            let access = BackupAccess(address: "/mnt/nas", key: "very-secret")
            scene.apply(.backup(.putTarget(.init(name: name, access: access, identity: "a"), isNew: true)))
            let outcome = scene.apply(.backup(.backUp(.numbered(web), target: nil, freezes: false)))
            var findings = StorageFindings()
            findings.backup = BackupFindings()
            findings.backup?.backup = "a"
            findings.backup?.origins = [WriteOrigin(volume: volume, device: "xvda", position: .resting(seal: 1))]
            let task = try scene.task(outcome)
            scene.report(task, .done(findings), attempt: 1)
        }

        var record: WriteRecord? { scene.state.volumes[volume]?.writeRecords.first }

        mutating func create(_ name: String, _ access: DiskAccess) throws -> VirtualMachineID {
            let outcome = scene.apply(.createMachine(try StorageScene.machine(name, disks: [MachineDisk(WriteRecordTests.path, access)])))
            guard case .done(.machine(let id)) = outcome else { throw SceneError(outcome: outcome) }
            return id
        }

        mutating func startAndStop(_ id: VirtualMachineID) throws -> DiskTurn {
            _ = try scene.start(id)
            scene.observe(id, .running)
            let turn = scene.state.machines[id].flatMap { DiskTurn(of: $0) }
            _ = try scene.stop(id, force: true)
            scene.observe(id, .stopped(.requested, cause: .empty))
            return try #require(turn)
        }

        mutating func report(_ piece: UInt32, in turn: DiskTurn, since backup: String = "a") {
            let span = WriteSpan(PieceRuns([piece..<piece + 1]), end: .resting(seal: UInt64(piece)))
            scene.apply(.backup(.wrote(volume, since: backup, turn, span)), by: .server(turn.server))
        }
    }

    @Test("each start of any writer needs its report, in order")
    func addsTurns() throws {
        var pool = try Pool()
        let first = try pool.startAndStop(pool.web)
        let other = try pool.create("other", .write)
        let second = try pool.startAndStop(other)

        pool.report(1, in: second)
        pool.report(2, in: first, since: "b")
        #expect(pool.record?.turns == [first, second])
        pool.report(5, in: first)
        pool.report(7, in: second)

        #expect(pool.record?.turns == [])
        #expect(pool.record?.span == WriteSpan(PieceRuns([5..<6, 7..<8]), end: .resting(seal: 7)))
    }

    @Test("a shared writer and an unmanaged domain end the record, and a reader does not")
    func findsOtherUses() throws {
        var pools = [try Pool(), try Pool(), try Pool()]

        for (index, access) in [DiskAccess.read, .sharedWrite].enumerated() {
            let other = try pools[index].create("other", access)
            _ = try pools[index].startAndStop(other)
        }
        let domain = UnmanagedDomain(machine: pools[2].web, domain: 9)
        _ = pools[2].scene.see([domain], by: PoolScene.one)

        #expect(pools.compactMap { $0.record?.span.end } == [.resting(seal: 1), .foreign, .foreign])
    }

    @Test("too many runs are joined, and no piece is lost")
    func boundsRuns() {
        let starts: [UInt32] = (0..<UInt32(5_000)).map { $0 * $0 }
        let all = PieceRuns(starts.map { $0..<$0 + 1 })

        #expect(all.bounded.runs.count == PieceRuns.mostRuns)
        #expect(all.bounded.union(all) == all.bounded)
    }
}

import AgentPorts
import PoolModel
import Testing

@testable import Backups

@Suite("Time zones and the expiry of backups") struct BackupRulesTests {
    @Test("the offset of a zone follows summer time, and an unknown zone has none")
    func readsZones() async {
        let zones = TimeZones()
        let (winter, summer) = (PoolTime(milliseconds: 1_706_500_000_000), PoolTime(milliseconds: 1_720_000_000_000))

        #expect(await zones.offset(of: "Europe/Berlin", at: winter) == 60)
        #expect(await zones.offset(of: "Europe/Berlin", at: summer) == 120)
        #expect(await zones.offset(of: "America/St_Johns", at: winter) == -210)
        for zone in ["Europe/Berln", "Europe", "zone.tab", "../../../etc/localtime"] {
            #expect(await zones.offset(of: zone, at: winter) == nil)
        }
    }

    @Test("only the planned backups of this pool expire, each machine by itself, and none while a clock is wrong")
    func expires() throws {
        let (name, uuid) = (try #require(BackupName("nas")), UniqueIdentifier(high: 1, low: 1))
        var target = BackupTarget(
            .init(name: name, access: BackupAccess(address: "/a", key: ""), identity: ""), home: nil, changedAt: .zero, checkedAt: .zero)
        target.rejected = ["rejected"]
        let authority = try #require(SHA256Digest(bytes: Array(repeating: 0, count: 32)))
        var operation = BackupOperation(work: .expire, target: target, pool: PoolSummary(pool: uuid, name: "p", authority: authority))
        operation.retention = [name: BackupRetention(last: 1)]
        operation.planNumbers = [name: LogIndex(7)]
        let own = ["pool": uuid.description, "machine": "1", "plan": "nas", "planNumber": "7", "slot": "5"]
        let changes: [(String, [String: String])] = [
            ("old", [:]), ("manual", ["plan": ""]), ("former-plan", ["plan": "gone"]), ("other-pool", ["pool": ""]),
            ("same-name", ["planNumber": "3"]), ("same-uuid", ["machine": "2"]), ("new", [:]), ("rejected", [:]),
        ]
        let day = PoolTime.zero + .seconds(86_400 * 2)
        let stored = changes.enumerated().map { position, change in
            let subject = BackupSubject(kind: .machine, identifier: uuid, name: "web", labels: own.merging(change.1) { $1 })
            return StoredBackup(id: change.0, subject: subject, time: day, sequence: Int64(position), disks: [])
        }

        #expect(try operation.expired(among: stored, at: day) == ["old", "rejected"])
        #expect(throws: Refused.self) { try operation.expired(among: stored, at: .zero) }

        let files: [[String]] = [["lost", "deleted"], ["lost", "sound"], ["sound"], ["sound"]]
        let ofPool = files.enumerated().map { position, names in
            StoredBackup(
                id: String(position), subject: BackupSubject(kind: .pool, identifier: uuid, name: "p", labels: own), time: day,
                sequence: Int64(position), disks: names.map { StoredBackup.Disk(name: $0, bytes: 1) })
        }
        #expect(try operation.expired(among: ofPool, at: day, keeping: HeldData(images: ["lost", "sound"])) == ["0", "2"])

        // The machine has given up its second disk, and only the oldest backup of that disk was read.
        let detached = UniqueIdentifier(high: 7, low: 7)
        func series(_ lineage: UniqueIdentifier?) -> [StoredBackup] {
            (1...5).map { number in
                var second = StoredBackup.Disk(name: "xvdb", bytes: 1)
                second.lineage = lineage
                return StoredBackup(
                    id: String(number), subject: BackupSubject(kind: .machine, identifier: uuid, name: "web", labels: own), time: day,
                    sequence: Int64(number), disks: number <= 3 ? [second] : [])
            }
        }
        for number in 1...5 { target.ledger.add(BackupKey(UInt64(number)), at: .zero) }
        for number: UInt64 in [1, 4] { target.ledger.pass(BackupKey(number), .all, at: day) }
        operation = operation.with(target)
        var held = HeldData()
        #expect(try operation.expired(among: series(detached), at: day, keeping: held) == ["1", "2", "3"])
        held.disks = [detached]
        #expect(try operation.expired(among: series(detached), at: day, keeping: held) == ["2"])
        held.formerUsers = [VirtualMachineID(1)]
        #expect(try operation.expired(among: series(nil), at: day, keeping: held) == ["2"])
        #expect(operation.unread(among: series(nil)) == [UnreadBackup(id: "5", base: "4")])

        var doubted = series(nil)
        doubted[3].isDoubtful = true
        #expect(try operation.expired(among: doubted, at: day) == ["2", "3", "4"])
    }
}

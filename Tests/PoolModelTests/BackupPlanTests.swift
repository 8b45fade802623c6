import PoolModel
import Testing

@Suite("Schedules and retention of backups") struct BackupPlanTests {
    /// Monday, 2024-01-29, as a day since 1970.
    private static let monday: Int64 = 19_751
    private static func slot(day: Int64, hour: Int64 = 2) -> Int64 { (monday + day) * 1_440 + hour * 60 }

    @Test("a schedule has slots only on its days, and knows its longest pause")
    func findsSlots() {
        let daily = BackupSchedule(minuteOfDay: 120)
        let weekend = BackupSchedule(minuteOfDay: 120, everyHours: 12, days: 0b110_0000)

        #expect(daily.slot(atOrBefore: Self.slot(day: 0)) == Self.slot(day: 0))
        #expect(daily.slot(atOrBefore: Self.slot(day: 0) - 1) == Self.slot(day: -1))
        #expect(weekend.slot(atOrBefore: Self.slot(day: 3)) == Self.slot(day: -1, hour: 14))
        #expect(weekend.slot(after: Self.slot(day: 0)) == Self.slot(day: 5))
        #expect(daily.longestPause == 24 && weekend.longestPause == 132)
    }

    @Test("a name of a zone cannot leave the folder of the zones")
    func checksZones() {
        #expect(["UTC", "Europe/Berlin", "Etc/GMT+3", "America/Argentina/Buenos_Aires"].allSatisfy(BackupSchedule.isZoneName))
        #expect(!["", "/etc/shadow", "../x", "Europe/../../x", "Europe/", "a b"].contains(where: BackupSchedule.isZoneName))
    }

    @Test("the retention keeps the newest backup of each day, week and month")
    func counts() {
        // Friday, 9 February, back to Saturday, 27 January.
        let slots = (-2...11).reversed().map { Self.slot(day: $0) }
        func kept(_ retention: BackupRetention) -> [Int] { slots.indices.filter { !retention.expired(among: slots).contains($0) } }

        #expect(kept(BackupRetention(last: 2)) == [0, 1])
        #expect(kept(BackupRetention(daily: 3, weekly: 3)) == [0, 1, 2, 5, 12])
        #expect(kept(BackupRetention(monthly: 5)) == [0, 9])
        #expect(BackupRetention(daily: 2).expired(among: [Self.slot(day: 1, hour: 9), Self.slot(day: 1), Self.slot(day: 0)]) == [1])
    }

    @Test("a clock that jumps by years expires no more than a good one", arguments: [-9_000, 9_000] as [Int64])
    func survivesWrongClock(jump: Int64) {
        let slots = [jump, 6, 5, 4, 3, 2, 1, 0].map { Self.slot(day: $0) }

        #expect(BackupRetention(daily: 7).expired(among: slots) == [7])
    }

    @Test("a target inside a repository or on a server's own disk has a warning, also behind a link")
    func warnsAboutPlace() throws {
        let place = RepositoryPlace(kind: .folder, location: "/OVS", identity: UniqueIdentifier(high: 1, low: 1))
        let repository = Repository(id: RepositoryID(1), name: try #require(RepositoryName("main")), place: place)
        let name = try #require(BackupName("nas"))
        func codes(_ path: String, isShared: Bool) -> [String] {
            var target = BackupTargetDefinition(name: name, access: BackupAccess(address: "/mnt/link", key: ""), identity: "a")
            target.folder = BackupFolder(path: path, isShared: isShared)
            return target.warnings(beside: [repository]).map(\.code)
        }

        #expect(codes("/OVS/backup", isShared: true) == ["backup-target-in-repository"])
        #expect(codes("/var/backup", isShared: false) == ["backup-target-on-own-disk"])
        #expect(codes("/OVS2", isShared: true).isEmpty)
    }
}

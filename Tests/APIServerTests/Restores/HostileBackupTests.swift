import AgentPorts
import Backups
import PoolModel
import PoolStateMachine
import Testing

@testable import APIServer
@testable import MachineDrafts
@testable import PoolRequests
@testable import Restores

@Suite("A backup is hostile input")
struct HostileBackupTests {
    private let pool: StorageScene
    private let web: VirtualMachine

    init() async throws {
        pool = try await StorageScene()
        _ = try await pool.createMachine(#"{"name": "web", "memoryMiB": 64, "disks": [{"sizeMiB": 8}], "networks": ["xenbr0"]}"#)
        web = try #require(await pool.scene.gateway.state.machinesInOrder.first)
    }

    /// A backup of `web` with the disk `xvda`, and with this text after the name in its vm.cfg.
    private func restore(_ settings: String, bytes: Int64 = 8 << 20) async throws -> MachineRestore {
        let state = PoolView(await pool.scene.gateway.state, seenBy: .everything)
        var saved = SavedMachine(web, state)
        saved.configuration = "name = 'web'\ntype = 'hvm'\nmemory = 64\n\(settings)\n"
        let stored = StoredBackup(
            id: String(repeating: "b", count: 64), subject: BackupSubject(kind: .machine, identifier: web.uuid, name: "web"), time: .zero,
            sequence: 1, disks: [StoredBackup.Disk(name: "xvda", bytes: bytes, dataBytes: 4 << 20)])
        let source = RestoreSource(ListedBackup(stored, at: try #require(BackupName("vault"))))
        return try MachineRestore(source, saved, repository: "main", state, .none)
    }

    private static let hostile = """
        disk = ['/etc/shadow,raw,xvda,w', '/dev/sda,raw,xvdb,w', '/etc/ssh/ssh_host_rsa_key,raw,hdc,r,devtype=cdrom']
        vif = ['bridge=xenbr0,mac=00:16:3e:00:00:01']
        pci = ['01:00.0']
        """

    @Test("a new machine gets none of the backup's paths, and the pool learns of its settings")
    func createsMachine() async throws {
        var restore = try await restore(Self.hostile)

        let command = try restore.newMachine(named: nil, group: nil, by: .server(ServerID(1)))

        guard case .restore(.create(.createMachine(let machine), _)) = command else { throw Scene.Unexpected.stream }
        #expect(machine.requirements.diskPaths == ["/OVS/disks/web-restored-disk1.img"] && machine.hostSettings == [.key("pci")])
        #expect(machine.uuid != web.uuid && machine.requirements.interfaces.map(\.address) == [nil] && restore.notes.count == 3)
        let review = try ReturnReview(command, PoolView(await pool.scene.gateway.state, seenBy: .everything), .none)
        #expect(review.refusal(unlessAmong: []) != nil && review.refusal(unlessAmong: review.confirmation.map { [$0] }) == nil)
    }

    @Test("a restore in place keeps the machine's MAC address, and gets none of the backup's paths")
    func replacesMachine() async throws {
        var restore = try await restore(Self.hostile)

        let command = try restore.replace(web, keepsDisks: false)

        guard case .restore(.replace(_, let change, let volumes, _)) = command, case .backup(let source)? = volumes.first?.origin else {
            throw Scene.Unexpected.stream
        }
        #expect(source.space == Mebibytes(4))
        #expect(change.requirements.diskPaths == ["/OVS/disks/web-disk2.img"] && change.hostSettings == [.key("pci")])
        #expect(change.requirements.interfaces.map(\.address) == web.requirements.interfaces.map(\.address))
    }

    @Test("a restore in place keeps a disk that the backup has left out, also after its move", arguments: ["w", "r,devtype=cdrom"])
    func keepsSkippedDisk(former: String) async throws {
        _ = try await pool.createMachine(
            #"{"name": "db", "memoryMiB": 64, "disks": [{"sizeMiB": 8}, {"sizeMiB": 8}], "networks": ["xenbr0"]}"#)
        let state = PoolView(await pool.scene.gateway.state, seenBy: .everything)
        var machine = try #require(state.machines.first { $0.name.text == "db" })
        let key = try #require(TagKey("no-backup.db-disk2"))
        machine.tags[key] = ""
        var restore = try await restore("disk = ['/a,raw,xvda,w', '/former,raw,xvdb,\(former)']")

        let command = try restore.replace(machine, keepsDisks: false)

        guard case .restore(.replace(_, let change, _, _)) = command else { throw Scene.Unexpected.stream }
        #expect(SkippedDisks(of: machine, in: state).devices == ["xvdb"])
        #expect(change.requirements.diskPaths == ["/OVS/disks/db-disk3.img", "/OVS/disks/db-disk2.img"] && restore.notes.count == 1)
    }

    @Test("the audit log learns the disks of each kind of restore")
    func namesDisks() async throws {
        let restore = try await restore("disk = ['/a,raw,xvda,w']")
        var each = Array(repeating: restore, count: 4)

        let commands = [
            try each[0].newMachine(named: nil, group: nil, by: .server(ServerID(1))), try each[1].replace(web, keepsDisks: false),
            try each[2].attach(nil, to: web), try each[3].test(of: web, RestoreProbe(), group: nil),
        ]

        #expect(commands.map { $0.machineDisks.count } == [1, 1, 2, 1])
    }

    @Test("a restored disk gets no name that the backups of its machine leave out")
    func avoidsSkippedName() async throws {
        var machine = web
        let key = try #require(TagKey("no-backup.web-disk2"))
        machine.tags[key] = ""
        var restore = try await restore("disk = ['/a,raw,xvda,w']")

        let command = try restore.replace(machine, keepsDisks: false)

        guard case .restore(.replace(_, let change, _, _)) = command else { throw Scene.Unexpected.stream }
        #expect(change.requirements.diskPaths == ["/OVS/disks/web-disk3.img"])
    }

    @Test("a machine gets no shared disk and no private ISO file of other owners by its name")
    func getsOnlyOwnVolumes() async throws {
        try await pool.make(#"{"name": "data", "sizeMiB": 8, "repository": "main"}"#, as: "ulla")
        let text = #"name = 'db'\nmemory = 64\ntype = 'hvm'\ndisk = ['/OVS/disks/data.img,raw,xvda,r']"#
        _ = try await pool.createMachine(#"{"configuration": "\#(text)"}"#)
        let state = PoolView(await pool.scene.gateway.state, seenBy: .everything)
        let disk = try #require(state.volumes.first { $0.name.text == "data" })
        var iso = disk
        iso.kind = .iso

        var all = ["ulla", "admin", "vera"].map { VolumeAccess(group: nil, owner: state.account(named: $0)?.id, state: state) }
        all.append(VolumeAccess(group: GroupID(99), owner: disk.owner, state: state))

        #expect(all.map { $0.mayShare(disk, isWritten: false) } == [true, true, false, false])
        #expect(all.map { $0.mayShare(disk, isWritten: true) } == [true, false, false, false])
        #expect(all.map { $0.mayInsert(iso) } == [true, false, false, false])
    }

    @Test("the copy of a test has no network and no device of a server, and a foreign kernel needs an administrator")
    func isolatesTest() async throws {
        var restore = try await restore(Self.hostile + "\nkernel = '/etc/shadow'")

        let command = try restore.test(of: web, RestoreProbe(), group: nil)

        guard case .restore(.test(_, let copy, _)) = command else { throw Scene.Unexpected.stream }
        #expect(copy.requirements.interfaces.isEmpty && copy.requirements.disks.count == 1 && copy.hostSettings == [.key("kernel")])
        #expect(restore.notes.count { $0.contains("/etc/shadow") } == 1)
        guard case .backup(let content)? = copy.volumes.first?.origin else { throw Scene.Unexpected.stream }
        #expect(content.isTest)
    }

    @Test("a pool gets the machines from its own backups, and the later of two machines keeps their name")
    func choosesBackups() async throws {
        let (lost, drill) = (UniqueIdentifier(high: 1, low: 1), UniqueIdentifier(high: 2, low: 2))
        let target = try #require(BackupName("vault"))
        func backup(_ number: Int64, of kind: BackupSubject.Kind, _ uuid: UniqueIdentifier, by pool: UniqueIdentifier) -> RestoreSource {
            let subject = BackupSubject(kind: kind, identifier: uuid, name: "web", labels: ["pool": pool.description])
            let stored = StoredBackup(id: "\(number)", subject: subject, time: PoolTime(milliseconds: number), sequence: number, disks: [])
            return RestoreSource(ListedBackup(stored, at: target))
        }
        let backups = [backup(1, of: .machine, web.uuid, by: lost), backup(3, of: .machine, drill, by: lost)]
        let description = (SavedPool(await pool.scene.gateway.state), backup(2, of: .pool, lost, by: lost))

        let objects = LostObject.all(of: description, backups + [backup(4, of: .machine, web.uuid, by: drill)], into: nil)

        #expect(objects.compactMap { if case .machine(let source) = $0 { source.backup.id } else { nil } } == ["3", "1"])
    }

    @Test("a pool as of a time gets no later backup, also after a second disaster, and each other machine is named")
    func choosesBackupsByTime() async throws {
        let first = UniqueIdentifier(high: 1, low: 1)
        let second = UniqueIdentifier(high: 2, low: 2)
        let target = try #require(BackupName("vault"))
        func backup(_ number: Int64, _ name: String, _ uuid: UniqueIdentifier, by pool: UniqueIdentifier) -> RestoreSource {
            let subject = BackupSubject(kind: uuid == pool ? .pool : .machine, identifier: uuid, name: name, labels: ["pool": "\(pool)"])
            let stored = StoredBackup(id: "\(number)", subject: subject, time: PoolTime(milliseconds: number), sequence: number, disks: [])
            return RestoreSource(ListedBackup(stored, at: target))
        }
        let backups = [
            backup(1, "web", web.uuid, by: first), backup(2, "early", UniqueIdentifier(high: 3, low: 3), by: first),
            backup(4, "web", web.uuid, by: second), backup(5, "web", web.uuid, by: second),
            backup(6, "late", UniqueIdentifier(high: 4, low: 4), by: second),
        ]
        let description = (SavedPool(await pool.scene.gateway.state), backup(3, "pool", second, by: second))
        func outcome(asOf time: Int64) -> [String] {
            LostObject.all(of: description, backups, into: nil, asOf: PoolTime(milliseconds: time)).compactMap { object -> String? in
                switch object {
                case .machine(let source): source.backup.id
                case .absent("vm", let name, _): name
                default: nil
                }
            }
        }

        // The newest backup goes first, because the first machine fills a shared disk.
        #expect(outcome(asOf: 3) == ["late", "early", "1"])
        #expect(outcome(asOf: 4) == ["late", "4", "early"])
        #expect(outcome(asOf: 6) == ["6", "5", "early"])
    }

    @Test("the UUID of a deleted machine neither brings it back nor gives it to a user", arguments: [false, true])
    func doubtsUUID(isSameMachine: Bool) async throws {
        let lost = UniqueIdentifier(high: 1, low: 1)
        let target = try #require(BackupName("vault"))
        let labels = ["pool": lost.description, "ownerName": "admin", "machine": "\(web.id.number + (isSameMachine ? 0 : 1))"]
        func backup(of kind: BackupSubject.Kind, _ uuid: UniqueIdentifier) -> RestoreSource {
            let subject = BackupSubject(kind: kind, identifier: uuid, name: "hr", labels: labels)
            return RestoreSource(ListedBackup(StoredBackup(id: "1", subject: subject, time: .zero, sequence: 1, disks: []), at: target))
        }
        let state = PoolView(await pool.scene.gateway.state, seenBy: .everything)
        var saved = SavedPool(await pool.scene.gateway.state)
        saved.machines[0].owner = "ulla"
        let backups = [backup(of: .machine, web.uuid)]

        let objects = LostObject.all(of: (saved, backup(of: .pool, lost)), backups, into: nil)
        let described = DescribedMachines(saved, from: backup(of: .pool, lost)).undisputed(among: backups)

        let isRestored = objects.contains { $0.source != nil }
        let isAssigned = objects.contains { $0.completion(in: state, by: .server(ServerID(1)), described: described) != nil }
        #expect(isRestored == isSameMachine && isAssigned == isSameMachine)
    }

    @Test("the newest backup of each disk is named, although no description has the disk", arguments: [false, true])
    func namesLooseDisks(hasDescription: Bool) async throws {
        let lost = UniqueIdentifier(high: 1, low: 1)
        let target = try #require(BackupName("vault"))
        func backup(_ number: Int64, _ name: String, _ uuid: UniqueIdentifier) -> RestoreSource {
            let subject = BackupSubject(kind: uuid == lost ? .pool : .disk, identifier: uuid, name: name, labels: ["pool": "\(lost)"])
            let stored = StoredBackup(id: "\(number)", subject: subject, time: PoolTime(milliseconds: number), sequence: number, disks: [])
            return RestoreSource(ListedBackup(stored, at: target))
        }
        let backups = [backup(1, "first", web.uuid), backup(2, "renamed", web.uuid), backup(4, "late", StorageScene.main)]
        let description = (saved: SavedPool(await pool.scene.gateway.state), source: backup(3, "pool", lost))

        let objects = LostObject.all(of: hasDescription ? description : nil, backups, into: nil)

        #expect(objects.compactMap { if case .absent("disk", let name, _) = $0 { name } else { nil } } == ["late", "renamed"])
    }

    @Test("only damage leads to an older backup, and only to one of the same machine")
    func skipsDamagedBackups() async throws {
        let target = try #require(BackupName("vault"))
        let backups = (Int64(1)...5).map { number -> RestoreSource in
            let subject = BackupSubject(kind: .machine, identifier: web.uuid, name: "web", labels: ["machine": number == 3 ? "9" : "1"])
            let stored = StoredBackup(id: "\(number)", subject: subject, time: .zero, sequence: number, disks: [])
            return RestoreSource(ListedBackup(stored, at: target))
        }
        func chosen(damaged: ClosedRange<Int64>, faultOfFourth fault: Message) async throws -> String {
            let choice = BackupChoice(backups[4], among: backups) { damaged.contains($0.backup.sequence) }
            let found = try await choice.read { (source) async throws(APIRefusal) -> Bool in
                guard source.backup.id == "4" else { return true }
                throw APIRefusal(PoolRefusal(.backupTargetFailed, fault))
            }
            return found.source.backup.id
        }

        #expect(try await chosen(damaged: 5...5, faultOfFourth: .backupTargetDamaged) == "2")
        #expect(try await chosen(damaged: 1...5, faultOfFourth: .backupTargetDamaged) == "5")
        await #expect(throws: APIRefusal.self) { try await chosen(damaged: 5...5, faultOfFourth: .backupTargetUnreachable) }
    }

    @Test("a vm.cfg that is not valid, or lacks a disk of the backup, is refused", arguments: ["disk = [", "disk = ['/a,raw,xvdz,w']"])
    func refusesMismatch(settings: String) async throws {
        await #expect(throws: APIRefusal.self) {
            var restore = try await restore(settings, bytes: .max)
            _ = try restore.newMachine(named: nil, group: nil, by: .server(ServerID(1)))
        }
    }
}

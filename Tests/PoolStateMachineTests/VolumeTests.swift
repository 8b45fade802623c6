import PoolMessages
import PoolModel
import PoolStateMachine
import Testing

@Suite("Volumes")
struct VolumeTests {
    private static func message(_ outcome: CommandOutcome) -> Message {
        if case .refused(let refusal) = outcome { refusal.message } else { .empty }
    }

    @Test("a new volume is being made until its server reports it complete")
    func creates() throws {
        var pool = try StorageScene()

        let task = try pool.scene.task(pool.scene.apply(.createVolume(try StorageScene.volume("data"))))
        let before = try pool.volume("data")
        pool.scene.report(task, .done(StorageFindings(size: Mebibytes(1_000))))

        let after = try pool.volume("data")
        #expect(before.state == .making(task) && before.reserved == Mebibytes(1) && before.file == "disks/data.img")
        #expect(after.state == .ready && after.size == Mebibytes(1_000) && after.reserved == .zero)
        #expect(pool.scene.state.volumes.at("/repo//disks/./data.img") == after)
        #expect(try pool.task(task).state == .done && pool.task(task).subject == .volume(after.id))
        #expect(pool.scene.state.inconsistency == nil)
    }

    @Test("a volume that could not be made stays with its cause, and can only be deleted")
    func keepsFailures() throws {
        var pool = try StorageScene()
        let task = try pool.scene.task(pool.scene.apply(.createVolume(try StorageScene.volume("data"))))
        let data = try StorageScene.reference("data")

        pool.scene.report(task, .failed(cause: .foreign("The disk is full. Delete something.")))
        #expect(try pool.volume("data").state == .failed(cause: .foreign("The disk is full. Delete something.")))
        let resized = pool.scene.apply(.volume(data, .resize(Mebibytes(2_000))))
        let deletion = try pool.scene.task(pool.scene.apply(.volume(data, .delete)))
        pool.scene.report(deletion, .done(StorageFindings()))

        expectRefused(resized, .volumeStateForbids)
        #expect(Self.message(resized).includes(.volumeIsUnusable(volume: "data")))
        #expect(try pool.task(task).state == .failed && pool.task(deletion).state == .done)
        #expect(pool.scene.state.volumes.isEmpty && pool.scene.state.inconsistency == nil)
    }

    @Test("names and paths are unique, also beside the disks of machines that the pool did not make")
    func keepsNamesUnique() throws {
        var pool = try StorageScene()
        try pool.makeVolume("data")
        pool.scene.apply(.createMachine(try PoolScene.definition(disks: [MachineDisk("/repo/disks/old.img")])))

        expectRefused(pool.scene.apply(.createVolume(try StorageScene.volume("data"))), .volumeNameTaken)
        expectRefused(pool.scene.apply(.createVolume(try StorageScene.volume("old"))), .volumeNameTaken)
        _ = try pool.scene.task(pool.scene.apply(.createVolume(try StorageScene.volume("old", .adopted(file: "disks/old.img")))))
    }

    // MARK: Space and quota

    @Test("unfinished uploads reserve their space, and a clone needs none")
    func reservesSpace() throws {
        var pool = try StorageScene(free: 2_500)
        try pool.makeVolume("small", .empty(Mebibytes(2_000)), size: 2_000)

        let first = try pool.scene.task(pool.scene.apply(.createVolume(try StorageScene.volume("first", .upload(bytes: 2_000 << 20, nil)))))
        let upload = try StorageScene.volume("second", .upload(bytes: 1_000 << 20, nil))
        let second = pool.scene.apply(.createVolume(upload))
        let clone = VolumeOrigin.copy(of: try StorageScene.reference("small"), size: nil)
        _ = try pool.scene.task(pool.scene.apply(.createVolume(try StorageScene.volume("clone", clone))))
        pool.scene.report(first, .failed(cause: .foreign("It failed. Try again.")))

        expectRefused(second, .storageFull)
        let shortage = Message.repositoryTooFull(available: Mebibytes(500), free: Mebibytes(2_500), held: Mebibytes(2_000))
        #expect(Self.message(second).includes(shortage))
        _ = try pool.scene.task(pool.scene.apply(.createVolume(upload)))
        #expect(pool.scene.state.inconsistency == nil)
    }

    @Test("the volumes of a group have a quota together, and a larger size counts at once")
    func limitsGroups() throws {
        var pool = try StorageScene()
        let shop = try pool.scene.createGroup("shop", quota: GroupQuota(disk: Mebibytes(3_000)))
        let sara = try pool.scene.createAccount("sara", groups: [shop]).principal
        try pool.makeVolume("one", by: sara)
        try pool.makeVolume("two", by: sara)

        let growth = try pool.scene.task(
            pool.scene.apply(.volume(try StorageScene.reference("one"), .resize(Mebibytes(1_500))), by: sara))
        let third = pool.scene.apply(.createVolume(try StorageScene.volume("three")), by: sara)
        pool.scene.report(growth, .done(StorageFindings(size: Mebibytes(1_500))))
        let grown = pool.scene.apply(.volume(try StorageScene.reference("two"), .resize(Mebibytes(1_501))), by: sara)

        expectRefused(third, .quotaExceeded)
        #expect(Self.message(third).includes(.diskQuotaExceeded(group: "shop", mebibytes: 3_500)))
        expectRefused(grown, .quotaExceeded)
        #expect(pool.scene.state.volumes.size(of: shop) == Mebibytes(2_500))
        expectRefused(pool.scene.apply(.group(.numbered(shop), .delete)), .groupInUse)
        #expect(pool.scene.state.inconsistency == nil)
    }

    // MARK: Origins

    @Test("a copy can be larger than its original, but not smaller, and its original stays until the copy is complete")
    func copies() throws {
        var pool = try StorageScene()
        let original = try pool.makeVolume("data")
        let data = try StorageScene.reference("data")

        let small = pool.scene.apply(.createVolume(try StorageScene.volume("copy", .copy(of: data, size: Mebibytes(999)))))
        let task = try pool.scene.task(
            pool.scene.apply(.createVolume(try StorageScene.volume("copy", .copy(of: data, size: Mebibytes(2_000))))))
        let job = try #require(pool.scene.state.storageJobs[task])
        let copy = try pool.volume("copy")
        let deletion = pool.scene.apply(.volume(data, .delete))
        pool.scene.report(task, .done(StorageFindings(size: Mebibytes(2_000))))

        expectRefused(small, .invalidValue)
        #expect(job.subject == .make(copy.id, .copy(of: .numbered(original.id), size: Mebibytes(2_000))))
        expectRefused(deletion, .volumeInUse)
        _ = try pool.scene.task(pool.scene.apply(.volume(data, .delete)))
    }

    @Test("a disk is imported from a package by the name of its image")
    func imports() throws {
        var pool = try StorageScene()
        let member = PackageMember(name: "m.vmdk", format: .vmdk, offset: 512, length: 1_024, size: Mebibytes(700))
        let package = try pool.makeVolume(
            "ova", .upload(bytes: 3, nil), kind: .package, size: 1, contents: PackageContents(members: [member]))

        func origin(_ name: String) throws -> VolumeOrigin { .imported(from: try StorageScene.reference("ova"), member: name) }
        let wrong = pool.scene.apply(.createVolume(try StorageScene.volume("disk", try origin("other"))))
        let task = try pool.scene.task(pool.scene.apply(.createVolume(try StorageScene.volume("disk", try origin("m.vmdk")))))

        expectRefused(wrong, .invalidValue)
        #expect(Self.message(wrong).includes(.packageLacksImage(images: ["m.vmdk"])))
        let disk = try pool.volume("disk")
        #expect(disk.size == Mebibytes(700))
        #expect(pool.scene.state.storageJobs[task]?.subject == .make(disk.id, .imported(from: .numbered(package.id), member: "m.vmdk")))
    }

    @Test("a failed import deletes its machine unless that is locked, and keeps its package", arguments: [false, true])
    func undoesImport(isLocked: Bool) throws {
        var pool = try StorageScene()
        let member = PackageMember(name: "m", format: .raw, length: 1, size: Mebibytes(1))
        try pool.makeVolume("ova", .upload(bytes: 3, nil), kind: .package, size: 1, contents: PackageContents(members: [member]))
        let first = try StorageScene.volume("first", .imported(from: try StorageScene.reference("ova"), member: "m"))
        let definition = try StorageScene.machine("erp", new: [first, try StorageScene.volume("empty")])
        pool.scene.apply(.createMachine(definition))
        let task = try #require(pool.scene.state.storageJobs.keys.first)
        pool.scene.apply(.machine(.named(definition.name), .lock(isOn: isLocked)))

        pool.scene.report(task, .done(StorageFindings()))
        pool.scene.report(task, .failed(cause: .foreign("full")))

        #expect((pool.scene.state.machine(named: definition.name) != nil) == isLocked)
        #expect(try (pool.volume("first").state == .ready) == isLocked)
        #expect(try pool.volume("ova").state == .ready && pool.task(task).state == .failed)
    }

    @Test("a failed import deletes no disk that another machine has had")
    func keepsUsedDiskOfImport() throws {
        var pool = try StorageScene()
        let member = PackageMember(name: "m", format: .raw, length: 1, size: Mebibytes(1))
        try pool.makeVolume("ova", .upload(bytes: 3, nil), kind: .package, size: 1, contents: PackageContents(members: [member]))
        let first = try StorageScene.volume("first", .imported(from: try StorageScene.reference("ova"), member: "m"))
        let definition = try StorageScene.machine("erp", new: [first, try StorageScene.volume("empty")])
        pool.scene.apply(.createMachine(definition))
        let task = try #require(pool.scene.state.storageJobs.keys.first)
        pool.scene.report(task, .done(StorageFindings()))
        let other = try StorageScene.machine("other", disks: [definition.requirements.disks[0]])
        pool.scene.apply(.createMachine(other))
        pool.scene.apply(.machine(.named(other.name), .delete(withDisks: false)))

        pool.scene.report(task, .failed(cause: .foreign("full")))

        #expect(try pool.volume("first").state == .ready)
    }

    @Test("a failed import deletes its template, and keeps its package")
    func undoesTemplateImport() throws {
        var pool = try StorageScene()
        let member = PackageMember(name: "m", format: .raw, length: 1, size: Mebibytes(1))
        try pool.makeVolume("ova", .upload(bytes: 3, nil), kind: .package, size: 1, contents: PackageContents(members: [member]))
        let disk = try StorageScene.volume("first", .imported(from: try StorageScene.reference("ova"), member: "m"), kind: .templateDisk)
        let plain = try PoolScene.definition("erp", disks: [])
        let definition = TemplateDefinition(
            name: plain.name, configuration: "", requirements: plain.requirements, volumes: [disk], hostSettings: [])
        let task = try pool.scene.task(pool.scene.apply(.createTemplate(definition)))

        pool.scene.report(task, .failed(cause: .foreign("full")))

        #expect(pool.scene.state.template(.named(plain.name)) == nil)
        #expect(try pool.volume("ova").state == .ready && pool.task(task).state == .failed)
    }

    @Test("a package with too many or too long names is refused, whatever its server reports")
    func limitsContents() throws {
        var pool = try StorageScene()
        func member(_ name: String) -> PackageMember { PackageMember(name: name, format: .raw, length: 1, size: Mebibytes(1)) }

        for (number, members) in [Array(repeating: member("a"), count: 65), [member(String(repeating: "x", count: 256))]].enumerated() {
            let definition = try StorageScene.volume("p\(number)", .upload(bytes: 3, nil), kind: .package)
            let task = try pool.scene.task(pool.scene.apply(.createVolume(definition)))
            pool.scene.report(task, .done(StorageFindings(size: Mebibytes(1), contents: PackageContents(members: members))))

            #expect(try pool.task(task).state == .failed)
            #expect(try pool.volume("p\(number)").contents == nil)
        }
    }

    @Test("sizes and URLs have limits, and no secret gets into the log")
    func checksOrigins() throws {
        var pool = try StorageScene()
        let refused: [(VolumeOrigin, VolumeKind)] = [
            (.empty(.zero), .disk), (.empty(Mebibytes(PoolLimits.volumeMebibytes + 1)), .disk), (.empty(Mebibytes(1)), .iso),
            (.upload(bytes: 0, nil), .iso), (.upload(bytes: -1, nil), .iso), (.upload(bytes: .max, nil), .iso),
            (.download(url: "file:///etc/shadow", nil), .iso), (.download(url: "https://", nil), .iso),
            (.download(url: "https://me:secret@host/a.iso", nil), .iso), (.download(url: "https://host/a b", nil), .iso),
            (.adopted(file: "../etc/shadow"), .disk), (.adopted(file: "/etc/shadow"), .disk), (.adopted(file: ".bin/a"), .disk),
        ]

        for (origin, kind) in refused {
            expectRefused(pool.scene.apply(.createVolume(try StorageScene.volume("v", origin, kind: kind))), .invalidValue)
        }
        let accepted = try StorageScene.volume("a", .download(url: "https://host/a.iso", nil), kind: .iso)
        _ = try pool.scene.task(pool.scene.apply(.createVolume(accepted)))
    }

    // MARK: Requests

    @Test("a disk only grows, and stays usable meanwhile")
    func resizes() throws {
        var pool = try StorageScene()
        try pool.makeVolume("data")
        let data = try StorageScene.reference("data")

        let smaller = pool.scene.apply(.volume(data, .resize(Mebibytes(999))))
        let task = try pool.scene.task(pool.scene.apply(.volume(data, .resize(Mebibytes(1_500)))))
        let meanwhile = try pool.volume("data")
        let again = pool.scene.apply(.volume(data, .resize(Mebibytes(2_000))))
        pool.scene.report(task, .done(StorageFindings(size: Mebibytes(1_500))))

        expectRefused(smaller, .invalidValue)
        expectRefused(again, .volumeStateForbids)
        #expect(meanwhile.state == .resizing(task) && meanwhile.state.isComplete && meanwhile.reserved == Mebibytes(500))
        #expect(try pool.volume("data").state == .ready && pool.volume("data").size == Mebibytes(1_500))
        #expect(pool.scene.apply(.volume(data, .resize(Mebibytes(1_500)))) == .done(.none))
    }

    @Test("the event log names the account that asked for a resize")
    func recordsResize() throws {
        var pool = try StorageScene()
        try pool.makeVolume("data")

        pool.scene.apply(.volume(try StorageScene.reference("data"), .resize(Mebibytes(1_500))))

        let event = try #require(pool.scene.state.events.events.last)
        #expect(event.message == .volumeBeingResized(kind: VolumeKind.disk, volume: "data", size: Mebibytes(1_500)))
        #expect(event.principal == PoolScene.root)
    }

    @Test("a volume is not deleted while a machine has it, running or not")
    func keepsUsedVolumes() throws {
        var pool = try StorageScene()
        try pool.makeVolume("data")
        let data = try StorageScene.reference("data")
        let web = try StorageScene.machine("web", disks: [MachineDisk("/repo/disks/data.img", .sharedWrite)])
        guard case .done(.machine(let machine)) = pool.scene.apply(.createMachine(web)) else { return #expect(Bool(false)) }

        let used = pool.scene.apply(.volume(data, .delete))
        let shop = try StorageScene.machine("shop", disks: [MachineDisk("/repo/disks/data.img", .sharedWrite)])
        guard case .done(.machine(let second)) = pool.scene.apply(.createMachine(shop)) else { return #expect(Bool(false)) }
        let shared = pool.scene.apply(.volume(data, .delete))
        pool.scene.apply(.deleteMachine(machine))
        pool.scene.apply(.deleteMachine(second))

        expectRefused(used, .volumeInUse)
        #expect(Self.message(used).includes(.usedByMachine(vm: "web")))
        #expect(Self.message(shared).includes(.usedByMachines(count: 2, vms: ["web", "shop"])))
        _ = try pool.scene.task(pool.scene.apply(.volume(data, .delete)))
    }

    @Test("the advice to detach names the disk, unless a device could have that name", arguments: [("data", "data"), ("xvda", "DEVICE")])
    func advisesDetach(name: String, argument: String) throws {
        var pool = try StorageScene()
        try pool.makeVolume(name)
        pool.scene.apply(.createMachine(try StorageScene.machine("web", disks: [MachineDisk("/repo/disks/\(name).img", .sharedWrite)])))

        let used = pool.scene.apply(.volume(try StorageScene.reference(name), .delete))

        #expect(Self.message(used).wording.remedy?.commandLine.hasSuffix("`ovm vm disk detach web \(argument)`.") == true)
    }

    @Test("a caller that has not seen the newest change of a volume is refused")
    func checksVersions() throws {
        var pool = try StorageScene()
        let former = try pool.makeVolume("debian", .upload(bytes: 9, nil), kind: .iso, size: 1)
        let entry = PoolEntry(
            command: .volume(try StorageScene.reference("debian"), .approve(false)), principal: PoolScene.root,
            proposedAt: PoolTime(milliseconds: pool.scene.clock), expected: former.changedAt)

        #expect(pool.scene.apply(entry) == .done(.none))
        expectRefused(pool.scene.apply(entry), .changedMeanwhile)
    }
}

import PoolModel
import PoolStateMachine
import Testing

@Suite("Templates")
struct TemplateTests {
    private static func definition(
        _ name: String, _ origins: [VolumeOrigin], kind: VolumeKind = .templateDisk
    ) throws -> TemplateDefinition {
        let machine = try PoolScene.definition(name, disks: [])
        return TemplateDefinition(
            name: machine.name, configuration: machine.configuration, requirements: machine.requirements,
            volumes: try origins.enumerated().map { try StorageScene.volume("\(name)-\($0.offset)", $0.element, kind: kind) },
            hostSettings: [])
    }

    private static func reference(_ name: String) throws -> TemplateReference { .named(try #require(TemplateName(name))) }

    /// A template whose disk is a copy of a machine's disk.
    private func template(in pool: inout StorageScene, by principal: Principal = PoolScene.root) throws -> Template {
        try pool.makeVolume("data", by: principal)
        let copy = VolumeOrigin.copy(of: try StorageScene.reference("data"), size: nil)
        let task = try pool.scene.task(pool.scene.apply(.createTemplate(try Self.definition("debian", [copy])), by: principal))
        pool.scene.report(task, .done(StorageFindings(size: Mebibytes(1_000))))
        return try #require(pool.scene.state.template(try Self.reference("debian")))
    }

    @Test("a template is created and deleted with its disks")
    func createsAndDeletes() throws {
        var pool = try StorageScene()
        let template = try template(in: &pool)
        let disk = try pool.volume("debian-0")

        let alone = pool.scene.apply(.volume(.numbered(disk.id), .delete))
        let task = try pool.scene.task(pool.scene.apply(.template(.numbered(template.id), .delete)))
        pool.scene.report(task, .done(StorageFindings()))

        #expect(template.volumes == [disk.id] && disk.file == "templates/debian-0.img")
        expectRefused(alone, .volumeInUse)
        #expect(pool.scene.state.templates.isEmpty && pool.scene.state.volumes.count == 1 && pool.scene.state.inconsistency == nil)
    }

    @Test("a template needs disks of its own kind, and its name is unique")
    func checksDefinitions() throws {
        var pool = try StorageScene()
        _ = try template(in: &pool)
        let empty = VolumeOrigin.empty(Mebibytes(1))
        let copy = VolumeOrigin.copy(of: try StorageScene.reference("data"), size: nil)

        expectRefused(pool.scene.apply(.createTemplate(try Self.definition("a", []))), .invalidValue)
        expectRefused(pool.scene.apply(.createTemplate(try Self.definition("a", [empty], kind: .disk))), .invalidValue)
        expectRefused(pool.scene.apply(.createTemplate(try Self.definition("debian", [copy]))), .templateNameTaken)
        expectRefused(pool.scene.apply(.createVolume(try StorageScene.volume("a", copy, kind: .templateDisk))), .invalidValue)
        expectRefused(pool.scene.apply(.template(try Self.reference("none"), .delete)), .templateNotFound)
    }

    private func change(
        _ template: Template, name: String = "debian", hostSettings: [HostSetting] = [],
        _ edit: (inout MachineRequirements) -> Void = { _ in }
    ) throws -> PoolCommand {
        var requirements = template.requirements
        edit(&requirements)
        let configuration = ConfigurationChange(
            basis: template.changedAt.number, configuration: "# new", requirements: requirements, keepsDomain: false,
            hostSettings: hostSettings)
        let change = TemplateChange(name: try #require(TemplateName(name)), description: "new", configuration: configuration)
        return .template(.numbered(template.id), .change(change))
    }

    @Test("a change gives a template new values and keeps its disks, and a second change of the same version is refused")
    func changes() throws {
        var pool = try StorageScene()
        let template = try template(in: &pool)

        let first = pool.scene.apply(try change(template, name: "bookworm") { $0.memory = Mebibytes(64) })
        let second = pool.scene.apply(try change(template))

        let changed = try #require(pool.scene.state.template(try Self.reference("bookworm")))
        #expect(first == .done(.none) && pool.scene.state.inconsistency == nil)
        #expect(changed.description == "new" && changed.configuration == "# new" && changed.requirements.memory == Mebibytes(64))
        #expect(changed.id == template.id && changed.volumes == template.volumes)
        expectRefused(second, .changedMeanwhile)
    }

    @Test("a change cannot take the name of another template, or other disks")
    func checksChanges() throws {
        var pool = try StorageScene()
        let template = try template(in: &pool)
        let copy = VolumeOrigin.copy(of: try StorageScene.reference("data"), size: nil)
        _ = try pool.scene.task(pool.scene.apply(.createTemplate(try Self.definition("other", [copy]))))

        expectRefused(pool.scene.apply(try change(template, name: "other")), .templateNameTaken)
        expectRefused(pool.scene.apply(try change(template) { $0.disks = [MachineDisk("/dev/sda", .write)] }), .changedMeanwhile)
    }

    @Test("users change their own templates until these are approved, and add no settings that reach the server")
    func limitsChanges() throws {
        let groups = try TwoGroups()
        var pool = try StorageScene(in: groups.scene)
        let id = try template(in: &pool, by: groups.sara).id
        func present(_ pool: StorageScene) throws -> Template { try #require(pool.scene.state.template(.numbered(id))) }

        expectRefused(pool.scene.apply(try change(try present(pool)), by: groups.leo), .templateNotFound)
        #expect(pool.scene.apply(try change(try present(pool), hostSettings: [.key("pci")]), by: groups.sara) != .done(.none))
        #expect(pool.scene.apply(try change(try present(pool)), by: groups.sara) == .done(.none))
        #expect(pool.scene.apply(.template(.numbered(id), .approve(true))) == .done(.none))
        expectRefused(pool.scene.apply(try change(try present(pool), name: "mine"), by: groups.sara), .notAllowed)
    }

    @Test("other users see a template, and clone its disk, only after a manager has approved it")
    func approves() throws {
        let groups = try TwoGroups()
        var pool = try StorageScene(in: groups.scene)
        let template = try template(in: &pool, by: groups.sara)
        let clone = try StorageScene.volume("clone", .copy(of: try StorageScene.reference("debian-0"), size: nil))
        func seen(_ pool: StorageScene) -> Int {
            PoolView(pool.scene.state, seenBy: pool.scene.state.visibility(of: groups.leo)).templates.count
        }

        let early = pool.scene.apply(.createVolume(clone), by: groups.leo)
        let hidden = seen(pool)
        expectRefused(pool.scene.apply(.template(.numbered(template.id), .approve(true)), by: groups.sara), .notAllowed)
        #expect(pool.scene.apply(.template(.numbered(template.id), .approve(true))) == .done(.none))

        expectRefused(early, .volumeNotFound)
        #expect(!template.isApproved && hidden == 0 && seen(pool) == 1)
        _ = try pool.scene.task(pool.scene.apply(.createVolume(clone), by: groups.leo))
        expectRefused(pool.scene.apply(.template(.numbered(template.id), .delete), by: groups.leo), .notAllowed)
    }

    @Test("a template leaves the pool with its repository, and no job deletes its files")
    func leavesWithRepository() throws {
        var pool = try StorageScene()
        _ = try template(in: &pool)

        let result = pool.scene.apply(.repository(.numbered(pool.main), .remove))

        #expect(result == .done(.none))
        #expect(pool.scene.state.templates.isEmpty && pool.scene.state.storageJobs.isEmpty && pool.scene.state.inconsistency == nil)
    }
}

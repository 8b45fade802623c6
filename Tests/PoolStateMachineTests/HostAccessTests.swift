import PoolModel
import PoolStateMachine
import Testing

@Suite("Who may choose settings and disks that reach the server")
struct HostAccessTests {
    /// A pool with released storage and a user.
    private func users(_ released: [String] = ["/OVS/users"]) throws -> (scene: PoolScene, user: Principal) {
        var scene = try PoolScene()
        try #require(scene.apply(.changeSettings(PoolSettingsChange(allowedDiskPaths: released))) == .done(.none))
        let user = try scene.createAccount("ulla").principal
        return (scene, user)
    }

    private func isDone(_ outcome: CommandOutcome) -> Bool { if case .done = outcome { true } else { false } }

    @Test(
        "a user may name a disk only at or below a released path, whatever its spelling",
        arguments: [
            ("/OVS/users/a.img", true), ("/OVS//users/./b/a.img", true), ("/OVS/users", true), ("/OVS/users2/a.img", false),
            ("/OVS/a.img", false), ("/OVS/users/../a.img", false), ("/OVS/other/../users/a.img", false), ("/", false),
            ("rbd:pool/image", false), ("OVS/users/a.img", false), ("/ovs/users/a.img", false), ("", false),
            // The memory of suspended machines is there.
            ("/OVS/users/suspended/x/web-1-1.state", false), ("/OVS/users/./suspended//x", false),
        ])
    func comparesPaths(path: String, isAllowed: Bool) throws {
        var (scene, user) = try users()
        let definition = try PoolScene.definition(disks: [MachineDisk("/OVS/users/first.img"), MachineDisk(path, .read)])

        let outcome = scene.apply(.createMachine(definition), by: user)

        if isAllowed { #expect(isDone(outcome)) } else { expectRefused(outcome, .administratorNeeded) }
        #expect(isDone(scene.apply(.createMachine(try PoolScene.definition("other", disks: definition.requirements.disks)))))
    }

    @Test("a user may create no machine with settings that reach the server, nor one that nobody has checked")
    func refusesSettings() throws {
        var (scene, user) = try users()

        let named: [HostSetting] = [.key("bootloader"), .interface("0", parameters: ["script"])]
        let listed: [Message] = [.hostSettingKey(key: "bootloader"), .hostSettingOfInterface(device: "0", parameters: ["script"])]
        for settings in [named, nil] {
            let definition = try PoolScene.definition(disks: [], hostSettings: settings)
            let outcome = scene.apply(.createMachine(definition), by: user)

            expectRefused(outcome, .administratorNeeded)
            guard case .refused(let refusal) = outcome else { return }
            #expect(
                refusal.message.includes(settings == nil ? .agentCannotCheckConfiguration : .settingsNeedAdministrator(settings: listed)))
        }
        let definition = try PoolScene.definition(hostSettings: [.key("bootloader")])
        #expect(isDone(scene.apply(.createMachine(definition), by: .root(PoolScene.one))))
    }

    @Test("a new pool has released no storage, and the refusal says how to release some")
    func releasesNothing() throws {
        var (scene, user) = try users([])

        let outcome = scene.apply(.createMachine(try PoolScene.definition()), by: user)

        expectRefused(outcome, .administratorNeeded)
        guard case .refused(let refusal) = outcome else { return }
        #expect(
            refusal.message.includes(.pathList(paths: ["/OVS/running_pool/web/System.img"]))
                && refusal.message.includes(.askAdministratorForDisk))
        #expect(isDone(scene.apply(.createMachine(try PoolScene.definition(disks: [])), by: user)))
    }

    @Test("a machine keeps the disks that an administrator has chosen, and a user can add only others")
    func checksOnlyNewDisks() throws {
        var (scene, user) = try users()
        let own = [MachineDisk("/dev/sda"), MachineDisk("/dev/sdb", .read)]
        scene.apply(.createMachine(try PoolScene.definition(disks: own)))
        let id = VirtualMachineID(1)
        scene.apply(.machine(.numbered(id), .assign(owner: .named("ulla"), group: nil)))
        func change(to disks: [MachineDisk], settings: [HostSetting]? = []) -> CommandOutcome {
            let text = scene.state.machines[id]?.configuration ?? ""
            let change = DeviceChange(
                DeviceOperation(.attachDisk, device: "xvdc", element: "x"), basis: PoolState.digest(ofConfiguration: text),
                configuration: text + "#", interfaces: [], disks: disks, hostSettings: settings)
            return scene.apply(.changeDevice(id, change), by: user)
        }

        expectRefused(change(to: own + [MachineDisk("/dev/sda")]), .administratorNeeded)
        expectRefused(change(to: [own[0], MachineDisk("/dev/sdb")]), .administratorNeeded)
        expectRefused(
            change(to: own + [MachineDisk("/OVS/users/a")], settings: [.disk("xvdc", parameters: ["script"])]), .administratorNeeded)
        expectRefused(change(to: own, settings: nil), .administratorNeeded)
        #expect(change(to: own + [MachineDisk("/OVS/users/a")]) == .done(.none))
        #expect(change(to: [own[1]]) == .done(.none))
        #expect(scene.apply(.changeMachine(id, MachineChange(memory: Mebibytes(500))), by: user) == .done(.none))
    }

    @Test("a new configuration text is checked like a new machine, and only for what it adds")
    func checksNewTexts() throws {
        var (scene, user) = try users()
        let own = [MachineDisk("/dev/sda")]
        scene.apply(.createMachine(try PoolScene.definition(disks: own)))
        let id = VirtualMachineID(1)
        scene.apply(.machine(.numbered(id), .assign(owner: .named("ulla"), group: nil)))
        func change(to disks: [MachineDisk], settings: [HostSetting]? = []) throws -> CommandOutcome {
            let machine = try #require(scene.state.machines[id])
            let text = ConfigurationChange(
                basis: PoolState.digest(ofConfigurationOf: machine), configuration: machine.configuration + "#",
                requirements: try PoolScene.definition(disks: disks).requirements, keepsDomain: false, hostSettings: settings)
            return scene.apply(.changeMachine(id, MachineChange(configuration: text)), by: user)
        }

        expectRefused(try change(to: own, settings: [.key("bootloader")]), .administratorNeeded)
        expectRefused(try change(to: own, settings: nil), .administratorNeeded)
        expectRefused(try change(to: own + [MachineDisk("/dev/sdb")]), .administratorNeeded)
        #expect(try change(to: own + [MachineDisk("/OVS/users/a")]) == .done(.none))
    }

    @Test("a manager counts as a user, and so does the token of an administrator with a lower scope")
    func countsRoles() throws {
        var (scene, _) = try users()
        let definition = try PoolScene.definition(disks: [], hostSettings: [.key("bootloader")])
        let manager = try scene.createAccount("mona", .manager).principal
        let (id, administrator) = try scene.createAccount("ada", .administrator)
        let digest = PoolScene.digest(77)
        scene.apply(.account(.numbered(id), .addToken(NewAccountToken(digest: digest, scope: .manager))))
        let token = try #require(scene.state.accounts[id]?.tokens.first { $0.digest == digest }?.number)

        expectRefused(scene.apply(.createMachine(definition), by: manager), .administratorNeeded)
        expectRefused(scene.apply(.createMachine(definition), by: .operator(name: "ada", account: id, token: token)), .administratorNeeded)
        #expect(isDone(scene.apply(.createMachine(definition), by: administrator)))
    }

    @Test("a user cannot take a disk of another group's machine, and the refusal does not name the machine", arguments: DiskAccess.allCases)
    func protectsDisks(access: DiskAccess) throws {
        var pool = try TwoGroups()
        for (name, own) in [("secret", DiskAccess.write), ("agreed", .sharedWrite)] {
            let disk = MachineDisk("/OVS/\(name == "secret" ? "one" : "two").img", own)
            #expect(isDone(pool.scene.apply(.createMachine(try PoolScene.definition(name, disks: [disk])), by: pool.leo)))

            let wanted = try PoolScene.definition("thief", disks: [MachineDisk(disk.path, access)])
            let outcome = pool.scene.apply(.createMachine(wanted), by: pool.sara)

            expectRefused(outcome, .administratorNeeded)
            if case .refused(let refusal) = outcome { #expect(!refusal.message.description.contains(name)) }
        }
    }

    @Test(
        "only a released path can be withdrawn, so that a wrong path does not look like success",
        arguments: [("/OVS/usres", Message.pathIsNotAllowed), ("/OVS/users/anna", Message.pathInsideAllowedFolder(folder: "/OVS/users"))])
    func refusesOtherPath(path: String, advice: Message) throws {
        var (scene, _) = try users()

        let outcome = scene.apply(.changeSettings(PoolSettingsChange(disallowedDiskPaths: [path])))

        expectRefused(outcome, .invalidValue)
        if case .refused(let refusal) = outcome { #expect(refusal.message.includes(advice)) }
    }

    @Test(
        "the refusal of a disk format names the import, because an image without its format would be read as raw",
        arguments: [
            ([HostSetting.disk("xvdb", parameters: ["format"])], true, false),
            ([.disk("xvdb", parameters: ["format", "backend"])], true, true),
            ([.disk("xvdb", parameters: ["script", "format"])], true, true),
            ([.key("kernel"), .disk("xvdb", parameters: ["format"])], true, true),
            ([.disk("xvdb", parameters: ["script"])], false, true), ([.disk("format", parameters: ["vdev"])], false, true),
        ])
    func namesImport(settings: [HostSetting], isImported: Bool, isRemoved: Bool) throws {
        var (scene, user) = try users()
        let definition = try PoolScene.definition(disks: [], hostSettings: settings)

        guard case .refused(let refusal) = scene.apply(.createMachine(definition), by: user) else { return #expect(Bool(false)) }

        #expect(refusal.message.includes(.convertDisk) == isImported)
        #expect(refusal.message.includes(isImported ? .convertDisk(otherSettings: true) : .removeHostSettings) == isRemoved)
    }

    @Test("the event of a withdrawal says if another released folder keeps the path open")
    func reportsOpenPath() throws {
        var (scene, _) = try users(["/OVS/users", "/OVS/users/anna"])

        scene.apply(.changeSettings(PoolSettingsChange(disallowedDiskPaths: ["/OVS/users/anna"])))

        #expect(scene.state.settings.allowedDiskPaths == ["/OVS/users"])
        #expect(scene.state.events.events.last?.message.includes(.diskPathStillCovered) == true)
    }

    @Test("released paths are stored in their shortest spelling, and each change is an event")
    func storesPaths() throws {
        var (scene, _) = try users(["/OVS//users/", "/dev/./mapper"])
        #expect(scene.state.settings.allowedDiskPaths == ["/OVS/users", "/dev/mapper"])

        scene.apply(.changeSettings(PoolSettingsChange(disallowedDiskPaths: ["/OVS/users//"])))

        #expect(scene.state.settings.allowedDiskPaths == ["/dev/mapper"])
        let withdrawal = Message.diskPathDisallowed(path: "/OVS/users")
        #expect(scene.state.events.events.last?.message == withdrawal)
    }

    @Test(
        "a path that is unclear, or a folder of the system, cannot be released",
        arguments: [
            "users", "", "/OVS/../etc", "/", "//", "/dev", "/etc/", "/./proc", "/var/lib", "/var/lib/ovm",
            "/" + String(repeating: "a", count: 5_000),
        ])
    func refusesPaths(path: String) throws {
        var scene = try PoolScene()

        expectRefused(scene.apply(.changeSettings(PoolSettingsChange(allowedDiskPaths: [path]))), .invalidValue)

        let many = (0...PoolLimits.allowedDiskPaths).map { "/OVS/\($0)" }
        expectRefused(scene.apply(.changeSettings(PoolSettingsChange(allowedDiskPaths: many))), .invalidValue)
        #expect(scene.state.settings == PoolSettings())
    }
}

import Placement
import PoolModel
import PoolStateMachine
import Testing

extension PoolScene {
    /// Three servers with a card each. Those of the given servers have the name `card`.
    fileprivate static func withCard(on servers: [ServerID]) throws -> PoolScene {
        var scene = try PoolScene.protected()
        for server in [one, two, three] { try scene.plug(into: server) }
        scene.apply(.device(name: "card", .create(card(on: servers))))
        return scene
    }

    fileprivate static func card(on servers: [ServerID], at address: String = "03:00.0") -> PoolDeviceChange {
        var change = PoolDeviceChange()
        change.locations = servers.map { PoolDeviceChange.Location(server: .numbered($0), address: DeviceAddress(address)) }
        return change
    }

    fileprivate mutating func plug(into id: ServerID, product: UInt16 = 1, obstacle: DeviceObstacle? = nil, isStorage: Bool = false) throws
    {
        let server = try #require(state.servers[id])
        let address = try #require(DeviceAddress("0000:03:00.0"))
        var facts = try #require(server.facts)
        facts.devices = [HostDevice(address: address, product: DeviceProduct(vendor: 1, product: product), label: "", obstacle: obstacle)]
        facts.devices[0].isStorage = isStorage
        apply(.serverFacts(server: id, session: server.session, facts), by: .server(id))
    }

    fileprivate mutating func askingForCard(_ name: String) throws -> VirtualMachineID {
        var definition = try Self.definition(name)
        definition.requirements.devices = ["card"]
        apply(.createMachine(definition))
        let created = state.machine(named: definition.name)
        return try #require(created).id
    }

    fileprivate mutating func runningWithCard(_ name: String) throws -> VirtualMachineID {
        let id = try askingForCard(name)
        try start(id)
        observe(id, .running)
        return id
    }

    fileprivate mutating func refuses(
        _ command: PoolCommand, with part: Message, by principal: Principal = PoolScene.root, at place: SourceLocation = #_sourceLocation
    ) {
        let outcome = apply(command, by: principal)
        let message: Message = if case .refused(let refusal) = outcome { refusal.message } else { .empty }
        #expect(message.includes(part), "\(outcome)", sourceLocation: place)
    }
}

@Suite("PCI and USB devices")
struct PassthroughTests {
    @Test("an address has one spelling, and is no path")
    func readsAddresses() {
        #expect(DeviceAddress("0A:1f.7")?.text == "0000:0a:1f.7")
        #expect(DeviceAddress("1-2.4")?.bus == .usb)
        for text in ["", "1-02", "1-+2", "1-2.", "1-2/..", "03:20.0", "03:00.8", "1-2:1.0"] { #expect(DeviceAddress(text) == nil) }
    }

    @Test("an imagined machine gets only the devices of its reader's groups", arguments: [true, false])
    func explainsOwnDevices(isMember: Bool) throws {
        var scene = try PoolScene.withCard(on: [PoolScene.two])
        let lab = try scene.createGroup("lab")
        var change = PoolDeviceChange()
        change.groups.added = [.numbered(lab)]
        scene.apply(.device(name: "card", .change(change)))
        let view = PoolView(scene.state, seenBy: .some(account: AccountID(0), groups: isMember ? [lab] : []))

        let group = view.group(askingForDevices: ["card"])

        #expect(scene.state.devices["card"]?.admits(group) == isMember)
    }

    @Test("each server gives its device to one machine, until that domain is gone")
    func givesOnce() throws {
        var scene = try PoolScene.withCard(on: [PoolScene.two])
        let first = try scene.runningWithCard("a")
        let second = try scene.askingForCard("b")

        try scene.stop(first, force: true)
        scene.refuses(.startMachine(second), with: .becauseDeviceTaken)
        scene.observe(first, .stopped(.requested, cause: .empty))
        var lingering = scene
        lingering.see([UnmanagedDomain(machine: first, domain: 3, epoch: PlacementEpoch(1))], by: PoolScene.two)
        lingering.refuses(.startMachine(second), with: .becauseDeviceTaken)
        try scene.start(second)

        let machine = try #require(scene.state.machines[second])
        #expect(machine.placement?.server == PoolScene.two)
        #expect(scene.state.devices.assigned(to: machine).map(\.address.text) == ["0000:03:00.0"])
        #expect(scene.state.inconsistency == nil)
    }

    @Test("another product, or a use by Domain-0, prevents the start")
    func checksEachStart() throws {
        var scene = try PoolScene.withCard(on: [PoolScene.two])
        let machine = try scene.askingForCard("a")

        try scene.plug(into: PoolScene.two, product: 2)
        scene.refuses(.startMachine(machine), with: .becauseDeviceDiffers(product: "0001:0002"))
        try scene.plug(into: PoolScene.two, obstacle: .usedByDomain0)
        scene.refuses(.startMachine(machine), with: .becauseDeviceInDomain0)
        scene.refuses(.device(name: "card", .change(PoolScene.card(on: [PoolScene.two]))), with: .becauseDeviceInDomain0)
    }

    @Test("another device of the same model prevents the start, until an administrator names it")
    func checksSerialNumber() throws {
        var scene = try PoolScene.withCard(on: [PoolScene.two])
        let machine = try scene.askingForCard("a")
        let server = try #require(scene.state.servers[PoolScene.two])
        var facts = try #require(server.facts)
        let twin = DeviceProduct(vendor: 1, product: 1, serial: "B\n")
        facts.devices = [HostDevice(address: facts.devices[0].address, product: twin, label: "")]
        scene.apply(.serverFacts(server: server.id, session: server.session, facts), by: .server(server.id))

        scene.refuses(.startMachine(machine), with: .becauseDeviceDiffers(product: "0001:0001/B"))
        scene.apply(.device(name: "card", .change(PoolScene.card(on: [server.id]))))
        try scene.start(machine)

        #expect(scene.state.machines[machine]?.placement?.server == server.id)
    }

    @Test("a USB controller and a device at its port do not get two names")
    func linksController() throws {
        var scene = try PoolScene.withCard(on: [PoolScene.two])
        let server = try #require(scene.state.servers[PoolScene.two])
        var facts = try #require(server.facts)
        var dongle = HostDevice(address: try #require(DeviceAddress("1-2")), product: facts.devices[0].product, label: "")
        dongle.controller = facts.devices[0].address
        facts.devices.append(dongle)
        scene.apply(.serverFacts(server: server.id, session: server.session, facts), by: .server(server.id))
        let naming = PoolCommand.device(name: "dongle", .create(PoolScene.card(on: [server.id], at: "1-2")))

        scene.refuses(naming, with: .deviceAddressNamed(device: "card"))
        scene.apply(.device(name: "card", .delete))
        scene.apply(naming)
        scene.refuses(.device(name: "card", .create(PoolScene.card(on: [server.id]))), with: .deviceAddressNamed(device: "dongle"))
    }

    @Test("a guest and its device stay together, and an evacuation says so")
    func bindsGuest() throws {
        var scene = try PoolScene.withCard(on: [PoolScene.two])
        let machine = try scene.runningWithCard("a")

        scene.refuses(.migrateMachine(machine, MigrationRequest()), with: .deviceBindsGuest)
        scene.refuses(.suspendMachine(machine), with: .deviceBindsGuest)
        scene.refuses(.device(name: "card", .change(PoolScene.card(on: [PoolScene.two], at: ""))), with: .deviceHeld)
        scene.refuses(.device(name: "card", .delete), with: .deviceAskedFor)
        scene.refuses(.device(name: "twin", .create(PoolScene.card(on: [PoolScene.two]))), with: .deviceAddressNamed)

        let server = try #require(scene.state.servers[PoolScene.two])
        let plan = PoolView(scene.state, seenBy: .everything).evacuationPlan(of: server)
        #expect(plan?.staying.map(\.cause.code) == [Message.deviceBindsGuest.code])
    }

    @Test("a second device protects the machine, and is room only while it is free")
    func protects() throws {
        var scene = try PoolScene.withCard(on: [PoolScene.two])
        let machine = try scene.runningWithCard("a")
        #expect(scene.protection(of: machine) == .off)

        scene.apply(.device(name: "card", .change(PoolScene.card(on: [PoolScene.three]))))
        scene.confirm(PoolScene.two)
        #expect(scene.protection(of: machine) == .on && scene.state.roomForOneFailure().hasRoom)

        var fragile = try #require(scene.state.machines[machine])
        fragile.phase = .off(.stopped)
        fragile.requirements.endActions.onCrash = .destroy
        #expect(scene.state.protection.obstacle(to: fragile)?.code == Message.deviceNeedsRestart.code)

        var replaced = scene
        try replaced.plug(into: PoolScene.three, product: 2)
        let findings = AlertCauses(replaced.state, at: replaced.state.poolTime).ofPool(lackOfRoom: nil, authorityEnd: .zero)
        #expect(replaced.protection(of: machine) == .on && !replaced.state.roomForOneFailure().hasRoom)
        replaced.protect(machine, .off)
        replaced.protect(machine, .auto)
        #expect(replaced.protection(of: machine) == .off)
        #expect(findings.map(\.cause.message.code).contains(Message.alertDevicesUnavailable.code))

        var full = scene
        _ = try full.runningWithCard("b")
        let refusals = full.state.roomForOneFailure().servers.flatMap(\.misfits).compactMap(\.refusal)
        #expect(refusals == [.device("card", .taken), .device("card", .taken)])
        #expect(full.state.roomForOneFailure().message?.includes(.capacityIsLacking(device: true)) == true)

        scene.apply(.device(name: "card", .change(PoolScene.card(on: [PoolScene.three], at: ""))))
        #expect(scene.protection(of: machine) == .off)
    }

    @Test("no choice of servers or addresses ends a demanded protection", arguments: [true, false])
    func keepsDemandedProtection(isRunning: Bool) throws {
        var scene = try PoolScene.withCard(on: [PoolScene.two])
        let machine = try isRunning ? scene.runningWithCard("a") : scene.askingForCard("a")
        scene.apply(.device(name: "card", .change(PoolScene.card(on: [PoolScene.one, PoolScene.three]))))
        scene.confirm(PoolScene.two)
        func preferring(_ servers: [ServerID], _ wish: ProtectionWish? = nil) -> PoolCommand {
            .changeMachine(machine, MachineChange(preferredServers: servers.map { MemberReference.numbered($0) }, protection: wish))
        }

        scene.refuses(preferring([PoolScene.two], .on), with: .preferredServersLackDevices)
        scene.apply(preferring([PoolScene.two, PoolScene.three], .on))
        scene.refuses(preferring([PoolScene.two]), with: .preferredServersLackDevices)
        scene.refuses(preferring([PoolScene.three]), with: .preferredServersLackDevices)
        scene.refuses(.device(name: "card", .change(PoolScene.card(on: [PoolScene.three], at: ""))), with: .deviceProtectsMachine)
        scene.apply(preferring([PoolScene.two], .auto))

        #expect(scene.state.machines[machine]?.preferredServers == [PoolScene.two])
    }

    @Test("a machine without its spare is not shown as protected, and fails over when the spare is back")
    func awaitsSpare() throws {
        var scene = try PoolScene.withCard(on: [PoolScene.two])
        let id = try scene.runningWithCard("a")
        scene.apply(.device(name: "card", .change(PoolScene.card(on: [PoolScene.three]))))
        scene.confirm(PoolScene.two)
        let machine = try #require(scene.state.machines[id])
        let session = try #require(scene.state.servers[PoolScene.two]).session
        #expect(PoolView(scene.state, seenBy: .everything).countSafe(on: PoolScene.two) == 1)

        try scene.plug(into: PoolScene.three, product: 2)
        let view = PoolView(scene.state, seenBy: .everything)
        scene.apply(.lease(server: PoolScene.two, session: session, .fenced(.leaseEnded)), by: .master(PoolScene.one))
        try scene.plug(into: PoolScene.three)

        #expect(view.awaitsSpare(machine) && view.countSafe(on: PoolScene.two) == 0)
        #expect(view.obstacleToProtection(of: machine)?.code == Message.spareDeviceMissing.code)
        let freed = try #require(scene.state.machines[id])
        #expect(freed.waitsForStart && scene.state.outlook(ofStarting: freed) == .ready(on: PoolScene.three))
    }

    @Test("a rolling reboot starts a guest on no server whose turn is still to come, while its own server may return")
    func stopsOnce() throws {
        var scene = try PoolScene.withCard(on: [PoolScene.two])
        let id = try scene.runningWithCard("a")
        scene.apply(.device(name: "card", .change(PoolScene.card(on: [PoolScene.three]))))
        let wish = PoolReboot(servers: [.numbered(PoolScene.two), .numbered(PoolScene.three)], mayShutDown: true)
        let begun = scene.apply(.maintain(.rebootPool(wish)))
        let task = try scene.task(begun)

        scene.apply(.maintain(.advance(task, step: 0, next: PoolScene.two)), by: .master(PoolScene.one))
        scene.observe(id, .stopped(.requested, cause: .empty))

        let machine = try #require(scene.state.machines[id])
        #expect(scene.state.outlook(ofStarting: machine) == .impossible)
        #expect(scene.state.blockedReason(toStarting: machine)?.code == Message.waitsForRebootedServer.code)
        scene.refuses(.startMachine(id), with: .waitsForRebootedServer, by: .master(PoolScene.one))
        let findings = AlertCauses(scene.state, at: scene.state.poolTime).ofPool(lackOfRoom: nil, authorityEnd: .zero)
        #expect(!findings.map(\.cause.message.code).contains(Message.alertMachinesDown.code))
        var spared = scene
        spared.apply(.device(name: "card", .change(PoolScene.card(on: [PoolScene.one]))))
        #expect(spared.state.outlook(ofStarting: machine) == .ready(on: PoolScene.one))
        var unplugged = scene
        try unplugged.plug(into: PoolScene.two, product: 2)
        #expect(unplugged.state.outlook(ofStarting: machine) == .ready(on: PoolScene.three))
        scene.apply(.maintain(.giveUp(task, step: 1, cause: .foreign("late"))), by: .master(PoolScene.one))
        #expect(scene.state.outlook(ofStarting: machine) == .ready(on: PoolScene.three))
    }

    @Test("two disks get one name only with consent")
    func guardsData() throws {
        var scene = try PoolScene.protected()
        for server in [PoolScene.one, PoolScene.two] { try scene.plug(into: server, isStorage: true) }
        var second = PoolScene.card(on: [PoolScene.two])

        scene.refuses(.device(name: "disk", .create(PoolScene.card(on: [PoolScene.one, PoolScene.two]))), with: .deviceHoldsData)
        scene.apply(.device(name: "disk", .create(PoolScene.card(on: [PoolScene.one]))))
        scene.refuses(.device(name: "disk", .change(second)), with: .deviceHoldsData)
        try scene.plug(into: PoolScene.three)
        scene.refuses(.device(name: "disk", .change(PoolScene.card(on: [PoolScene.three]))), with: .deviceHoldsData)
        second.allowsDifferentData = true
        scene.apply(.device(name: "disk", .change(second)))

        #expect(scene.state.devices["disk"]?.locations.count == 2)
    }

    @Test("a group needs the grant at each start, and only an administrator needs none")
    func checksGrants() throws {
        var scene = try PoolScene.withCard(on: [PoolScene.two])
        let machine = try scene.askingForCard("a")
        let lab = try PoolScene.group("lab")
        scene.apply(.createGroup(GroupDefinition(name: lab, quota: GroupQuota())))
        scene.apply(.createAccount(AccountDefinition(name: "mark", role: .manager, token: PoolScene.digest(77))))
        let account = try #require(scene.state.account(named: "mark"))
        let manager = Principal.operator(name: "mark", account: account.id, token: nil)
        var own = try PoolScene.definition("b", disks: [])
        own.requirements.devices = ["card"]
        let entry = PoolCommand.machine(.numbered(machine), .assign(owner: nil, group: .named(lab)))
        var change = PoolDeviceChange()
        change.groups.added = [.named(lab)]

        scene.refuses(.createMachine(own), with: .becauseDeviceNotGranted, by: manager)
        expectRefused(scene.apply(.device(name: "card", .change(change)), by: manager), .notAllowed)
        scene.refuses(entry, with: .becauseDeviceNotGranted)
        scene.apply(.device(name: "card", .change(change)))
        scene.apply(entry)
        change.groups = ListChange(removed: [.named(lab)])
        var running = scene
        try running.start(machine)
        running.refuses(.device(name: "card", .change(change)), with: .deviceHeld)
        scene.apply(.device(name: "card", .change(change)))
        scene.refuses(.startMachine(machine), with: .becauseDeviceNotGranted)
        #expect(PoolView(scene.state, seenBy: .some(account: account.id, groups: [])).devices.isEmpty)
    }

    @Test("a saved change does not take the device of another machine at a reboot")
    func checksSavedChange() throws {
        var scene = try PoolScene.withCard(on: [PoolScene.two])
        _ = try scene.runningWithCard("a")
        let id = try scene.runMachine("b", on: PoolScene.two)
        var machine = try #require(scene.state.machines[id])
        var needs = machine.requirements
        needs.devices = ["card"]
        machine.configuration = "name = 'b'\nmemory = 1000\n"
        machine.nextStart = NextStart(configuration: machine.configuration, requirements: needs, epoch: machine.epoch)

        let obstacle = PoolView(scene.state, seenBy: .everything).obstacleToNextStart(of: machine)

        #expect(obstacle?.includes(.becauseDeviceTaken) == true)
    }

    @Test("an hvm machine needs the consent to root and all its memory, and a pvh machine gets no device")
    func checksType() throws {
        let scene = try PoolScene.withCard(on: [PoolScene.two])
        var device = try #require(scene.state.devices["card"])
        var needs = MachineRequirements(domainType: .hvm, memory: Mebibytes(64), virtualCPUs: 1, maximumMemory: Mebibytes(128))

        #expect(device.refusal(of: needs) == .needsRoot)
        device.allowsRoot = true
        #expect(device.refusal(of: needs) == .needsWholeMemory)
        needs.domainType = .pvh
        #expect(device.refusal(of: needs) == .needsOtherType)
    }
}

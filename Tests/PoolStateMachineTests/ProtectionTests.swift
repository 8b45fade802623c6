import PoolModel
import PoolStateMachine
import Testing

@Suite("A machine is protected only while its server keeps it under a lease")
struct ProtectionTests {
    private static let beta = PoolScene.two

    private static func reason(_ scene: PoolScene, _ machine: VirtualMachineID) -> String? {
        scene.state.machines[machine].flatMap(scene.state.protection.obstacle(to:))?.code
    }

    @Test("the pool chooses a shared repository for the slots, and a machine with shared disks is protected from its start")
    func protectsByDefault() throws {
        var scene = try PoolScene.protected()
        let machine = try scene.createMachine()
        try scene.start(machine)

        #expect(scene.state.leaseTerms?.slots?.path == "/repo/.ovm-leases")
        #expect(scene.state.activeServers.map(\.lease.slot) == [0, 1, 2])
        #expect(scene.protection(of: machine) == .on)
    }

    @Test("without holders nothing changes; a running machine is protected when its server has confirmed that")
    func countsAfterConfirmation() throws {
        var scene = try PoolScene.protected(hasHolders: false)
        let machine = try scene.runMachine(on: Self.beta)
        #expect(scene.state.settings == PoolSettings() && scene.protection(of: machine) == .off)
        #expect(scene.state.holderReport(of: Self.beta, HolderReport(asOf: scene.state.appliedIndex)) == nil)

        let before = scene.state.appliedIndex
        scene.confirm(Self.beta)
        let since = scene.state.appliedIndex
        scene.confirm(Self.beta, asOf: before)
        #expect(scene.protection(of: machine) == .wanted(since: since))

        let report = HolderReport(state: .ready, seesSlots: true, asOf: since)
        scene.apply(try #require(scene.state.holderReport(of: Self.beta, report)), by: .server(Self.beta))
        #expect(scene.protection(of: machine) == .on && scene.state.holderReport(of: Self.beta, report) == nil)
    }

    @Test("off counts at once, and a confirmation from before does not switch the protection on again")
    func ignoresOldConfirmation() throws {
        var scene = try PoolScene.protected()
        let machine = try scene.runMachine(on: Self.beta)

        scene.protect(machine, .off)
        let whileOff = scene.state.appliedIndex
        #expect(scene.protection(of: machine) == .off)
        scene.protect(machine, .on)
        scene.confirm(Self.beta, asOf: whileOff)
        scene.fence(Self.beta)

        #expect(scene.state.machines[machine]?.placement?.server == Self.beta)
    }

    @Test("the loss of the storage or of the holder leaves a running machine protected")
    func survivesFaults() throws {
        var scene = try PoolScene.protected()
        let machine = try scene.runMachine(on: Self.beta)
        let terms = scene.state.leaseTerms

        for server in scene.state.activeServers {
            scene.apply(
                .serverFacts(server: server.id, session: server.session, PoolScene.sharedFacts(seesStorage: false)), by: .server(server.id))
        }
        scene.confirm(Self.beta, .missing)
        scene.apply(.changeMachine(machine, MachineChange(autostart: AutostartChange(order: 2))))

        #expect(scene.protection(of: machine) == .on && scene.state.leaseTerms == terms)
    }

    @Test("a machine that no other server can take is shown as unprotected", arguments: ["preference", "folder", "volume", "network"])
    func needsSpare(lost: String) throws {
        var pool = try StorageScene(servers: 3)
        try pool.makeVolume("data")
        var scene = pool.scene
        let members = [PoolScene.one, Self.beta, PoolScene.three]
        for server in members { scene.open(server, facts: PoolScene.sharedFacts()) }
        for server in members + members { scene.confirm(server) }
        let disk = MachineDisk(lost == "volume" ? "/repo/disks/data.img" : "/OVS/web.img")
        let interface = InterfaceRequirement(bridge: "xenbr0", rate: KilobitsPerSecond(1))
        let definition = try PoolScene.definition(preferred: [Self.beta], interfaces: [interface], disks: [disk])
        scene.apply(.createMachine(definition))
        let created = scene.state.machine(named: definition.name)
        let id = try #require(created).id
        try scene.start(id)
        scene.observe(id, .running)

        if lost != "preference" {
            scene.apply(.changeMachine(id, MachineChange(preferredServers: [])))
            let facts = lost == "network" ? PoolScene.sharedFacts().offering([], except: []) : PoolScene.sharedFacts(seesStorage: false)
            for server in [PoolScene.one, PoolScene.three] {
                #expect(PoolView(scene.state, seenBy: .everything).countSafe(on: Self.beta) == 1)
                scene.apply(.serverFacts(server: server, session: scene.session(of: server), facts), by: .server(server))
            }
        }

        #expect(PoolView(scene.state, seenBy: .everything).countSafe(on: Self.beta) == 0)
        #expect(Self.reason(scene, id) == Message.spareServerMissing.code)
        #expect(scene.protection(of: id) == .on)
    }

    @Test("the third voter or the only spare of a machine that must be protected is removed only when it is dead", arguments: [3, 4])
    func keepsNeededServer(servers: Int) throws {
        var scene = try PoolScene.protected(servers: servers)
        let leaving = PoolScene.three
        let session = scene.session(of: leaving)
        let machine = try scene.runFreely(on: Self.beta)
        scene.protect(machine, .on)
        if servers == 4 {
            var free = scene
            #expect(free.apply(.removeServer(leaving)) == .done(.none))
            scene.apply(.changeMachine(machine, MachineChange(preferredServers: [.numbered(Self.beta), .numbered(leaving)])))
        }

        expectRefused(scene.apply(.removeServer(leaving)), .protectionUnavailable)
        var relaxed = scene
        relaxed.protect(machine, .auto)
        scene.apply(.reachability(server: leaving, session: session, isReachable: false), by: .master(PoolScene.one))
        scene.apply(.declareDead(server: leaving, session: session))

        #expect(relaxed.apply(.removeServer(leaving)) == .done(.none))
        #expect(scene.apply(.removeServer(leaving)) == .done(.none))
    }

    @Test("a machine that must be protected keeps a second preferred server")
    func keepsSecondServer() throws {
        var scene = try PoolScene.protected()
        let machine = try scene.runFreely(on: Self.beta)
        scene.protect(machine, .on)
        let single = MachineChange(preferredServers: [.numbered(Self.beta)])
        let pair = MachineChange(preferredServers: [.numbered(Self.beta), .numbered(PoolScene.three)])

        expectRefused(scene.apply(.changeMachine(machine, single)), .protectionUnavailable)
        #expect(scene.apply(.changeMachine(machine, pair)) == .done(.none))
        scene.protect(machine, .auto)
        #expect(scene.apply(.changeMachine(machine, single)) == .done(.none))
    }

    @Test("`on` is refused with the missing condition")
    func namesWhatIsMissing() throws {
        var small = try PoolScene.protected(servers: 2)
        var unheld = try PoolScene.protected(hasHolders: false)
        var scene = try PoolScene.protected()
        scene.confirm(Self.beta, .noWatchdog)
        let first = try small.createMachine()
        let second = try unheld.createMachine()
        let third = try scene.runMachine(on: Self.beta)
        scene.apply(.createMachine(try PoolScene.definition("local", disks: [MachineDisk("/local/a.img")])))
        let local = VirtualMachineID(third.number + 1)

        for outcome in [small.protect(first, .on), unheld.protect(second, .on), scene.protect(third, .on), scene.protect(local, .on)] {
            expectRefused(outcome, .protectionUnavailable)
        }
        #expect(Self.reason(small, first) == Message.protectionNeedsVoters.code)
        #expect(Self.reason(unheld, second) == Message.protectionNeedsSlots.code)
        #expect(Self.reason(scene, third) == Message.holderWithoutWatchdog.code)
        #expect(Self.reason(scene, local) == Message.diskPreventsProtection.code)
    }

    @Test("a machine that must be protected starts on no server without a watchdog")
    func avoidsServers() throws {
        var scene = try PoolScene.protected()
        let machine = try scene.createMachine(preferred: [Self.beta])
        scene.protect(machine, .on)
        scene.confirm(Self.beta, .noWatchdog)

        expectRefused(scene.apply(.startMachine(machine)), .noServerFits)
    }

    @Test("a local disk ends the default protection, and is refused for a machine that must be protected", arguments: [false, true])
    func followsDisks(isRequired: Bool) throws {
        var scene = try PoolScene.protected()
        let machine = try scene.runMachine(on: Self.beta)
        if isRequired { scene.protect(machine, .on) }
        let former = try #require(scene.state.machines[machine])
        let change = DeviceChange(
            DeviceOperation(.attachDisk, device: "xvdb", element: "vdev=xvdb", isForced: false),
            basis: PoolState.digest(ofConfiguration: former.configuration), configuration: "name = 'web' # 2", interfaces: [],
            disks: former.requirements.disks + [MachineDisk("/local/b.img")])

        let outcome = scene.apply(.changeDevice(machine, change))

        if isRequired { expectRefused(outcome, .protectionUnavailable) }
        #expect(scene.protection(of: machine) == (isRequired ? .on : .off))
    }

    @Test("after a change of the terms, no machine of a server counts as protected before that server has confirmed them")
    func changesTerms() throws {
        var scene = try PoolScene.protected()
        let old = try scene.runMachine("old", on: Self.beta)
        let before = scene.state.appliedIndex

        #expect(scene.change(AvailabilityChange(leaseMilliseconds: 3_000)) == .done(.none))
        let new = try scene.runMachine("new", on: Self.beta)
        scene.confirm(Self.beta, asOf: before)
        #expect(scene.state.protectedMachines(on: Self.beta).isEmpty)
        scene.confirm(Self.beta)
        #expect(scene.state.protectedMachines(on: Self.beta) == [old, new])

        scene.reach(Self.beta, false)
        expectRefused(scene.change(AvailabilityChange(slots: .withoutSlots)), .protectionUnavailable)
        expectRefused(scene.change(AvailabilityChange(leaseMilliseconds: 2_999)), .invalidValue)
        #expect(scene.change(AvailabilityChange(isOn: false)) == .done(.none))
        #expect(scene.protection(of: old) == .off && scene.state.leaseTerms == nil)
    }

    @Test("a device holds the slots only if servers share it and no machine has it")
    func checksDevice() throws {
        var scene = try PoolScene.protected()
        let path = PoolScene.slotDevice.path
        let user = PoolCommand.createMachine(try PoolScene.definition(disks: [MachineDisk(path, .read)]))

        expectRefused(scene.change(AvailabilityChange(slots: .device("/dev/sdb"))), .protectionUnavailable)
        scene.apply(user)
        expectRefused(scene.change(AvailabilityChange(slots: .device(path))), .protectionUnavailable)
        scene.apply(.deleteMachine(VirtualMachineID(1)))
        scene.change(AvailabilityChange(slots: .device(path)))

        #expect(scene.state.leaseTerms?.slots == .device(path: path, identity: "wwn-1"))
        expectRefused(scene.apply(user), .invalidValue)
    }

    @Test("the slots' device cannot be released to users afterwards, or be used by a path below it")
    func guardsDevice() throws {
        var scene = try PoolScene.protected()
        scene.change(AvailabilityChange(slots: .device(PoolScene.slotDevice.path)))

        expectRefused(scene.apply(.changeSettings(PoolSettingsChange(allowedDiskPaths: ["/dev/mapper"]))), .invalidValue)
        let user = try PoolScene.definition(disks: [MachineDisk(PoolScene.slotDevice.path + "/part1", .read)])
        expectRefused(scene.apply(.createMachine(user)), .invalidValue)
    }

    @Test("the slots' repository stays while a protected machine runs, and its removal ends the protection")
    func losesSlots() throws {
        var scene = try PoolScene.protected()
        let machine = try scene.runMachine(on: Self.beta)

        let removal = PoolCommand.repository(.named(try #require(RepositoryName("main"))), .remove)

        expectRefused(scene.apply(removal), .repositoryInUse)
        scene.protect(machine, .off)
        scene.apply(removal)

        #expect(scene.state.leaseTerms == nil && scene.protection(of: machine) == .off)
        #expect(scene.state.events.events.last?.message.includes(.protectionOfPoolEnded) == true)
    }

    @Test("a stopped agent keeps the protection only if its holder has slots", arguments: [false, true])
    func releases(hasSlots: Bool) throws {
        var scene = try PoolScene.protected()
        if !hasSlots { scene.change(AvailabilityChange(slots: .withoutSlots)) }
        scene.confirm(Self.beta)
        let machine = try scene.runMachine(on: Self.beta)

        scene.apply(.released(server: Self.beta, session: scene.session(of: Self.beta)), by: .server(Self.beta))
        scene.fence(Self.beta)

        #expect(scene.state.machines[machine]?.waitsForStart == hasSlots)
    }

    @Test("a frozen machine runs again with the thaw, and the freeze is one event")
    func followsFreeze() throws {
        var scene = try PoolScene.protected()
        let machine = try scene.runMachine(on: Self.beta)

        scene.reportFreeze(of: Self.beta, isOver: false)
        #expect(scene.state.machines[machine]?.status == .frozen)
        scene.reportFreeze(of: Self.beta, isOver: true)

        #expect(scene.state.machines[machine]?.status == .running)
        #expect(scene.state.events.events.count { $0.kind == PoolEventKind.serverFrozen.rawValue } == 1)
    }

    @Test("a setting that ends the protection leaves an event of the machine, and an alert")
    func announcesEnd() throws {
        var scene = try PoolScene.protected()
        _ = try scene.runMachine(on: Self.beta)

        scene.apply(.changeSettings(PoolSettingsChange(voterLimit: 1)))

        let causes = AlertCauses(scene.state, at: scene.state.poolTime)
        let findings = causes.ofPool(lackOfRoom: nil, authorityEnd: PoolTime(milliseconds: 1 << 50))
        #expect(scene.state.events.events.last?.kind == PoolEventKind.machineUnprotected.rawValue)
        #expect(findings.contains { $0.cause.message.code == Message.alertProtectionEnded.code })
    }

    @Test("the pool names a server that fell silent before it confirmed new terms")
    func namesPendingServer() throws {
        var scene = try PoolScene.protected()
        _ = try scene.runMachine(on: Self.beta)

        scene.change(AvailabilityChange(leaseMilliseconds: 3_000))
        scene.reach(Self.beta, false)

        let server = try #require(scene.state.servers[Self.beta])
        #expect(scene.state.protection.obstacleToRestart(from: server)?.code == Message.restartNeedsConfirmation.code)
    }

    @Test("FENCED moves a job only if its server has confirmed a lease", arguments: [false, true])
    func movesGuardedJobs(isConfirmed: Bool) throws {
        var scene = try PoolScene.protected()
        let outcome = scene.apply(.createVolume(try StorageScene.volume("data")))
        let task = try scene.task(outcome)
        let server = try #require(scene.state.storageJobs[task]?.server)
        _ = try scene.runMachine(on: server)

        if isConfirmed { scene.confirm(server) }
        scene.fence(server)

        #expect((scene.state.storageJobs[task]?.server != server) == isConfirmed)
    }

    @Test("the slots follow the writable disks, but not while a silent server has protected machines")
    func movesSlots() throws {
        var scene = try PoolScene.protected()
        let second = try StorageScene.repository("disks", at: "/disks")
        let outcome = scene.apply(.addRepository(second))
        scene.report(try scene.task(outcome), .done(StorageFindings(identity: second.place.identity)))
        var facts = PoolScene.sharedFacts()
        facts.repositories.append(
            RepositorySighting(identity: second.place.identity, capacity: Mebibytes(100_000), free: Mebibytes(100_000), canClone: true))
        for server in scene.state.activeServers {
            scene.apply(.serverFacts(server: server.id, session: server.session, facts), by: .server(server.id))
        }
        let master = Principal.master(PoolScene.one)
        expectRefused(scene.apply(SlotCensus.move, by: master), .notAllowed)
        let disks = [MachineDisk("/disks/a.img"), MachineDisk("/repo/a.iso", .read)]
        scene.apply(.createMachine(try PoolScene.definition(preferred: [Self.beta], disks: disks)))
        try scene.start(VirtualMachineID(1))

        scene.reach(Self.beta, false)
        expectRefused(scene.apply(SlotCensus.move, by: master), .notAllowed)
        scene.reach(Self.beta, true)
        scene.apply(SlotCensus.move, by: master)

        #expect(scene.state.leaseTerms?.slots?.path == "/disks/.ovm-leases")

        // More machines on other storage do not take the slots from this one.
        for number in 2...4 {
            scene.apply(.createMachine(try PoolScene.definition("other\(number)", disks: [MachineDisk("/repo/\(number).img")])))
            try scene.start(VirtualMachineID(.init(number)))
        }
        expectRefused(scene.apply(SlotCensus.move, by: master), .notAllowed)
    }

    @Test("the second of three voters gets a warning before its maintenance")
    func warnsOfMajority() throws {
        var scene = try PoolScene.protected()
        let voters = scene.state.activeServers.map(\.id)
        #expect(scene.state.majorityWarning(without: Self.beta, voters: voters) == nil)

        scene.apply(.server(.numbered(PoolScene.one), .maintenance(isOn: true)))

        #expect(scene.state.majorityWarning(without: Self.beta, voters: voters)?.code == Message.majorityNeedsServer.code)
    }

    @Test("the pool promises no restart for a server with a copy of the slots, also after its agent has started again")
    func remembersCopy() throws {
        var scene = try PoolScene.protected()
        _ = try scene.runMachine(on: Self.beta)
        scene.apply(.lease(server: Self.beta, session: scene.session(of: Self.beta), .renewal(.otherStorage)), by: .master(PoolScene.one))

        scene.open(Self.beta, facts: PoolScene.sharedFacts())

        #expect(scene.state.protection.obstacleToFencing?.code == Message.alertLeaseOnOtherStorage.code)
    }

    @Test("the pool promises no restart while no holder reaches the slots")
    func admitsLostSlots() throws {
        var scene = try PoolScene.protected()
        let machine = try scene.runMachine(on: Self.beta)

        for server in scene.state.activeServers {
            #expect(scene.state.protection.obstacleToFencing == nil)
            let report = HolderReport(state: .ready, seesSlots: false, asOf: scene.state.appliedIndex)
            scene.apply(.lease(server: server.id, session: server.session, .holder(report)), by: .server(server.id))
        }

        #expect(scene.state.protection.obstacleToFencing?.code == Message.slotsUnusable.code && scene.protection(of: machine) == .on)
    }
}

import PoolModel
import Testing

@testable import PoolStateMachine

@Suite("A network of several groups") struct SharedNetworkTests {
    private var pool: TwoGroups
    private var manager: Principal

    init() throws {
        pool = try TwoGroups()
        manager = pool.sara
        try prepare(format: PoolCommand.newestFormat)
    }

    /// Both groups have the bridge `xenbr0` without a range, and the VLAN `ward` with one. Only `shop` has the VLAN `own`.
    private mutating func prepare(format: Int) throws {
        pool = try TwoGroups(format: format)
        manager = try pool.scene.createAccount("max", .manager).principal
        let uplink = try #require(NetworkName("xenbr0"))
        var change = NetworkChange()
        change.groups.added = [.numbered(pool.shop)]
        pool.scene.apply(.network(.create(try #require(NetworkName("own")), .vlan(30, uplink: uplink), change)))
        change.groups.added.append(.numbered(pool.lab))
        pool.scene.apply(.network(.change(uplink, change)))
        change.ranges = [try #require(AddressRange("10.0.20.50-99/24"))]
        pool.scene.apply(.network(.create(try #require(NetworkName("ward")), .vlan(20, uplink: uplink), change)))
    }

    @discardableResult
    private mutating func create(
        _ name: String, in bridge: String, by principal: Principal? = nil, _ edit: (inout InterfaceRequirement) -> Void = { _ in }
    ) throws -> CommandOutcome {
        var interface = InterfaceRequirement(bridge: bridge, rate: InterfaceRequirement.defaultRate)
        edit(&interface)
        let base = try PoolScene.definition(name, interfaces: [interface], disks: [])
        let definition = MachineDefinition(
            name: base.name, uuid: base.uuid, configuration: base.configuration, requirements: base.requirements, preferredServers: [],
            group: principal == manager ? .numbered(pool.shop) : nil, hostSettings: [])
        return pool.scene.apply(.createMachine(definition), by: principal ?? pool.sara)
    }

    private func machine(_ name: String) throws -> VirtualMachine {
        try #require(VirtualMachineName(name).flatMap(pool.scene.state.machine))
    }

    private func settings(_ name: String) throws -> InterfaceSettings { try machine(name).requirements.interfaces[0].settings }

    @discardableResult
    private mutating func change(_ name: String, by principal: Principal? = nil, _ edit: (inout InterfaceChange) -> Void) throws
        -> CommandOutcome
    {
        let present = try machine(name)
        var change = InterfaceChange(of: present.requirements.interfaces[0].address ?? 0)
        edit(&change)
        return pool.scene.apply(.machine(.numbered(present.id), .guest(.changeInterface(change))), by: principal ?? pool.sara)
    }

    private mutating func move(_ name: String, to bridge: String) throws -> CommandOutcome {
        let present = try machine(name)
        var needs = present.requirements
        needs.interfaces[0].bridge = bridge
        let edit = ConfigurationChange(
            basis: PoolState.digest(ofConfigurationOf: present), configuration: present.configuration, requirements: needs,
            keepsDomain: true, hostSettings: [])
        return pool.scene.apply(.machine(.numbered(present.id), .change(MachineChange(configuration: edit))), by: pool.sara)
    }

    private mutating func give(_ network: String, to groups: [GroupID]) throws {
        var change = NetworkChange()
        change.groups = ListChange(clears: true, added: groups.map { GroupReference.numbered($0) })
        let outcome = pool.scene.apply(.network(.change(try #require(NetworkName(network)), change)))
        #expect(outcome == .done(.none))
    }

    private func lost(_ name: String) throws -> [String] {
        let present = try machine(name)
        return PoolView(pool.scene.state, seenBy: .everything).lostNetworks(of: present.requirements.interfaces[0], present)
    }

    @Test("a user has no way to the address of a router or a filer; in format 1 each way is open", arguments: [1, 2])
    mutating func refusesUser(format: Int) throws {
        try prepare(format: format)
        let router = try #require(StaticAddress("10.0.0.254/24"))
        let second = try #require(StaticAddress("10.0.0.253/24"))
        let third = try #require(IPAddress("fd00::3"))
        try create("a", in: "xenbr0")
        try create("b", in: "ward")
        try create("c", in: "own") { $0.settings.setsOwnAddress = true }

        let outcomes = [
            try create("x", in: "xenbr0") { $0.settings.addresses = [router] }, try change("a") { $0.addresses = [second] },
            try change("a") { $0.sharedAddresses.added = [third] }, try change("a") { $0.vlans = ["ward"] },
            try create("y", in: "ward") { $0.settings.setsOwnAddress = true }, try change("b") { $0.setsOwnAddress = true },
            try move("c", to: "ward"),
        ]

        for outcome in outcomes where format == 2 { expectRefused(outcome, .notAllowed) }
        let done = outcomes.count { if case .done = $0 { true } else { false } }
        #expect(done == (format == 1 ? outcomes.count : 0))
    }

    @Test("a manager grants an address, and only that group may share it")
    mutating func grantsAddress() throws {
        let address = try #require(StaticAddress("10.0.0.7/24"))
        for name in ["a", "b"] { try create(name, in: "xenbr0") }
        try create("foreign", in: "xenbr0", by: pool.leo)
        try create("c", in: "ward")

        try change("a", by: manager) { $0.addresses = [address] }
        try change("b") { $0.sharedAddresses.added = [address.address] }
        try change("c", by: manager) { $0.setsOwnAddress = true }
        try change("c") { $0.isUnplugged = true }

        expectRefused(try change("foreign", by: pool.leo) { $0.sharedAddresses.added = [address.address] }, .networkConflict)
        #expect(try settings("a").addresses == [address])
        #expect(try settings("b").sharedAddresses == [address.address])
        #expect(try settings("c").setsOwnAddress && settings("c").isUnplugged)
    }

    @Test("an interface of users without an address needs a lease, however it has lost that address")
    mutating func tiesToLease() throws {
        let address = try #require(StaticAddress("10.0.0.7/24"))
        try create("user", in: "xenbr0")
        try create("manager", in: "xenbr0", by: manager)
        try create("moved", in: "own")
        _ = try move("moved", to: "xenbr0")
        try create("fixed", in: "xenbr0", by: manager) { $0.settings.addresses = [address] }
        try change("fixed") { $0.addresses = [] }
        try create("restored", in: "xenbr0") { interface in
            interface.isRestored = true
            interface.settings.setsOwnAddress = true
            interface.settings.addresses = [address]
        }
        try create("root", in: "xenbr0", by: PoolScene.root)
        try create("alone", in: "own")
        try create("ranged", in: "ward")
        try change("user") { $0.isUnplugged = true }

        for name in ["user", "manager", "moved", "fixed", "restored"] {
            let found = try settings(name)
            #expect(found.needsLease && !found.setsOwnAddress && found.addresses.isEmpty, "\(name)")
        }
        for name in ["root", "alone", "ranged"] { #expect(try !settings(name).needsLease, "\(name)") }
    }

    @Test("an interface from format 1 keeps its freedom, also through a manager's restore, until somebody ends that")
    mutating func keepsOlderInterfaces() throws {
        try prepare(format: 1)
        try create("old", in: "xenbr0")
        pool.scene.open(PoolScene.one, format: 2)
        pool.scene.raiseFormat(to: 2)

        try change("old") { $0.isUnplugged = true }
        try create("free", in: "xenbr0", by: manager) { $0.isRestored = true }
        try create("tied", in: "xenbr0", by: manager) { interface in
            interface.isRestored = true
            interface.settings.needsLease = true
        }
        #expect(try ["old", "free", "tied"].map { try settings($0).needsLease } == [false, false, true])

        try change("old", by: manager) { $0.setsOwnAddress = false }
        #expect(try settings("old").needsLease)
    }

    @Test("a group that loses a network is cut off from it until it gets it back; in format 1 it stays", arguments: [1, 2])
    mutating func cutsOff(format: Int) throws {
        try prepare(format: format)
        try create("a", in: "ward")
        try create("trunk", in: "own", by: manager) { $0.settings.vlans = ["ward"] }
        try create("other", in: "ward", by: pool.leo)

        try give("ward", to: [pool.lab])
        pool.scene.state = try PoolState(restoring: pool.scene.state.parts)
        let expected = format == 2 ? ["ward"] : []
        #expect(try ["a", "trunk", "other"].map { try lost($0) } == [expected, expected, []])
        let events = pool.scene.state.parts.events.count { $0.message.includes(.interfaceLostNetwork) }
        #expect(events == 2 * expected.count)

        try give("ward", to: [pool.lab, pool.shop])
        #expect(try ["a", "trunk"].flatMap { try lost($0) } == [])
    }

    @Test("only a manager connects such an interface, and his own additions stay")
    mutating func connectsAgain() throws {
        try create("a", in: "ward")
        try create("trunk", in: "own", by: manager) { $0.settings.vlans = ["ward"] }
        try give("ward", to: [pool.lab])
        try create("added", in: "ward", by: manager)

        expectRefused(try change("a") { $0.isUnplugged = false }, .networkNotFound)
        try change("trunk") { $0.isUnplugged = false }
        try change("a", by: manager) { $0.isUnplugged = false }
        try give("ward", to: [])

        #expect(try ["a", "added", "trunk"].map { try lost($0) } == [[], [], ["ward"]])
    }

    @Test("another interface cannot take the place of one that is cut off", arguments: [false, true])
    mutating func refusesSuccessor(isCarried: Bool) throws {
        var first = InterfaceRequirement(bridge: isCarried ? "own" : "ward", rate: InterfaceRequirement.defaultRate)
        let second = InterfaceRequirement(bridge: "xenbr0", rate: InterfaceRequirement.defaultRate)
        pool.scene.apply(.createMachine(try PoolScene.definition("a", interfaces: [first, second], disks: [])), by: pool.sara)
        if isCarried { try change("a", by: manager) { $0.vlans = ["ward"] } }
        try give("ward", to: [pool.lab])
        let present = try machine("a")
        var needs = present.requirements
        first.address = needs.interfaces[1].address
        needs.interfaces = [first]
        let edit = ConfigurationChange(
            basis: PoolState.digest(ofConfigurationOf: present), configuration: present.configuration, requirements: needs,
            keepsDomain: true, hostSettings: [])

        let outcome = pool.scene.apply(.machine(.numbered(present.id), .change(MachineChange(configuration: edit))), by: pool.sara)

        expectRefused(outcome, .networkNotFound)
        #expect(try lost("a") == ["ward"])
    }

    @Test("a user chooses no address in a network that his group does not have", arguments: ["xenbr0", "xenbr9"])
    mutating func refusesUserInForeignNetwork(bridge: String) throws {
        let router = try #require(StaticAddress("192.168.1.1/24"))
        try give("xenbr0", to: [pool.lab])
        try create("a", in: bridge, by: PoolScene.root)
        let id = try machine("a").id
        pool.scene.apply(.machine(.numbered(id), .assign(owner: nil, group: .numbered(pool.shop))))

        expectRefused(try change("a") { $0.addresses = [router] }, .notAllowed)
        expectRefused(try change("a") { $0.sharedAddresses.added = [router.address] }, .notAllowed)
        expectRefused(try change("a") { $0.setsOwnAddress = true }, .notAllowed)
        try change("a", by: manager) { $0.setsOwnAddress = true }
        #expect(try settings("a").setsOwnAddress)
    }

    @Test("a machine that is off needs a lease when a group gets it; in format 1 it does not", arguments: [1, 2])
    mutating func tiesAtAssignment(format: Int) throws {
        try prepare(format: format)
        try create("a", in: "xenbr0", by: PoolScene.root)
        let before = try machine("a")

        pool.scene.apply(.machine(.numbered(before.id), .assign(owner: nil, group: .numbered(pool.shop))))

        let isTied = try settings("a").needsLease
        #expect(isTied == (format == 2))
    }

    @Test("a running guest that users get keeps only the address that it has", arguments: [true, false])
    mutating func tiesRunningGuest(isByGroup: Bool) throws {
        try create("a", in: "xenbr0", by: PoolScene.root)
        try pool.scene.start(try machine("a").id)
        let running = try machine("a")
        let server = try #require(running.placement?.server)
        let mac = try #require(running.requirements.interfaces[0].address)
        let address = try #require(IPAddress("192.0.2.77"))
        let port = PortObservation(address: mac, isFiltered: true, seen: [address])
        let report = PoolCommand.network(.report(server: server, [port], restoredFilters: 0))
        pool.scene.apply(report, by: .server(server))
        let owner: AccountReference? = isByGroup ? nil : .named("sara")
        let group: GroupReference? = isByGroup ? .numbered(pool.shop) : nil

        pool.scene.apply(.machine(.numbered(running.id), .assign(owner: owner, group: group)))
        pool.scene.apply(report, by: .server(server))

        let given = try machine("a")
        #expect(given.requirements.interfaces[0].settings.needsLease)
        #expect(given.port(mac).leased == [HeldAddress(address, in: "xenbr0")])
    }

    @Test("the result of a restore names an interface that did not need a lease before")
    mutating func reportsLease() throws {
        try create("a", in: "xenbr0") { $0.isRestored = true }

        let interfaces = try machine("a").requirements.interfaces
        let kept = interfaces.map(\.settings)
        #expect(interfaces.differences(from: [InterfaceSettings()]).includes(.interfaceNeedsLease))
        #expect(!interfaces.differences(from: kept).includes(.interfaceNeedsLease))
    }

    @Test("the deletion of a bridge's record leaves no machine of users on that bridge")
    mutating func keepsRecord() throws {
        let delete = PoolCommand.network(.delete(try #require(NetworkName("xenbr0"))))
        try create("a", in: "xenbr0")
        try create("root", in: "xenbr0", by: PoolScene.root)

        expectRefused(pool.scene.apply(delete), .networkConflict)
        try give("xenbr0", to: [])
        expectRefused(pool.scene.apply(delete), .networkConflict)
        _ = try move("a", to: "own")

        #expect(pool.scene.apply(delete) == .done(.none))
    }
}

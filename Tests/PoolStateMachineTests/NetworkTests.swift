import PoolModel
import PoolStateMachine
import Testing

@Suite("Networks and the addresses of interfaces") struct NetworkTests {
    private var pool: TwoGroups
    private let shop: NetworkName

    /// The network `shop` is for the group of that name. It gives out 10.0.20.1 to .5, and has the gateway .1.
    init() throws {
        (pool, shop) = (try TwoGroups(), try #require(NetworkName("shop")))
        let bridges = ["xenbr0", "shop"].map { NetworkBridge(name: $0, cards: ["eth0"]) }
        var change = NetworkChange()
        (change.ranges, change.gateways) = ([try #require(AddressRange("10.0.20.1-5/24"))], [try #require(IPAddress("10.0.20.1"))])
        change.groups.added = [.numbered(pool.shop)]
        try #require(
            pool.scene.apply(.network(.create(shop, .vlan(20, uplink: try #require(NetworkName("xenbr0"))), change))) == .done(.none))
        pool.scene.open(PoolScene.one, facts: PoolScene.facts().offering(bridges, except: []))
    }

    private static func interface(_ bridge: String = "shop", _ address: String? = nil) -> InterfaceRequirement {
        var interface = InterfaceRequirement(bridge: bridge, rate: InterfaceRequirement.defaultRate)
        interface.settings.addresses = [address.flatMap { StaticAddress($0) }].compactMap(\.self)
        return interface
    }

    @discardableResult
    private mutating func create(_ name: String, _ interfaces: InterfaceRequirement..., by principal: Principal? = nil) throws
        -> CommandOutcome
    {
        pool.scene.apply(.createMachine(try PoolScene.definition(name, interfaces: interfaces)), by: principal ?? pool.sara)
    }

    private func machine(_ name: String) throws -> VirtualMachine {
        try #require(VirtualMachineName(name).flatMap(pool.scene.state.machine))
    }
    private func addresses(_ name: String) throws -> [String] { try machine(name).requirements.heldAddresses.map(\.address.description) }

    private mutating func change(_ name: String, by principal: Principal? = nil, _ edit: (inout InterfaceChange) -> Void) throws
        -> CommandOutcome
    {
        var change = InterfaceChange(of: try #require(try machine(name).requirements.interfaces.first?.address))
        edit(&change)
        return pool.scene.apply(.machine(.numbered(try machine(name).id), .guest(.changeInterface(change))), by: principal ?? pool.sara)
    }

    @Test("each interface gets its own address, never the gateway, and the one that has been free longest")
    mutating func givesOutAddresses() throws {
        try create("a", Self.interface(), Self.interface("shop", "10.0.20.2"))
        try create("b", Self.interface())
        #expect(try addresses("a") == ["10.0.20.3", "10.0.20.2"] && (try addresses("b")) == ["10.0.20.4"])

        for name in ["b", "a"] { pool.scene.apply(.deleteMachine(try machine(name).id)) }
        pool.scene.state = try PoolState(restoring: pool.scene.state.parts)
        try create("c", Self.interface(), Self.interface(), Self.interface())

        #expect(try addresses("c") == ["10.0.20.5", "10.0.20.4", "10.0.20.3"])
        expectRefused(try create("d", Self.interface(), Self.interface()), .networkConflict)
        #expect(pool.scene.state.inconsistency == nil)
    }

    @Test("an interface that is being attached holds its address, and a failed attachment gives it back")
    mutating func holdsDuringAttachment() throws {
        try create("a")
        let id = try machine("a").id
        try pool.scene.start(id)
        pool.scene.observe(id, .running)
        let change = DeviceChange(
            DeviceOperation(.attachInterface, device: "new", element: "bridge=shop"),
            basis: PoolState.digest(ofConfiguration: try machine("a").configuration), configuration: "", interfaces: [Self.interface()],
            disks: try machine("a").requirements.disks, hostSettings: [])
        let task = try pool.scene.task(pool.scene.apply(.changeDevice(id, change), by: pool.sara))

        expectRefused(try create("b", Self.interface("shop", "10.0.20.2")), .networkConflict)
        pool.scene.observe(id, .failed(task, cause: .foreign("no")))
        try create("b", Self.interface("shop", "10.0.20.2"))

        #expect(try addresses("a") == [] && (try addresses("b")) == ["10.0.20.2"] && pool.scene.state.inconsistency == nil)
    }

    @Test("users get only the networks of the machine's group, under any name, and cannot carry one to another group")
    mutating func keepsGroupsApart() throws {
        var tagged = Self.interface("xenbr0")
        tagged.vlan = 20
        let both = try pool.scene.createAccount("bo", groups: [pool.shop, pool.lab]).principal

        for interface in [Self.interface(), tagged, Self.interface("xenbr0")] {
            expectRefused(try create("x", interface, by: pool.leo), .networkNotFound)
        }
        expectRefused(try create("x", Self.interface("ovmbr1"), by: PoolScene.root), .invalidValue)
        try create("a", tagged)

        #expect(try machine("a").requirements.interfaces.map(\.bridge) == ["shop"] && (try addresses("a")) == ["10.0.20.2"])
        expectRefused(
            pool.scene.apply(.machine(.numbered(try machine("a").id), .assign(owner: nil, group: .numbered(pool.lab))), by: both),
            .networkNotFound)
        tagged.vlan = 21
        expectRefused(try create("y", tagged, by: PoolScene.root), .networkNotFound)
        expectRefused(pool.scene.apply(.network(.delete(shop))), .networkConflict)
        expectRefused(pool.scene.apply(.network(.delete(shop)), by: pool.sara), .notAllowed)
    }

    @Test("a user cannot take the address of a gateway, a server or another group, and cannot trust an interface")
    mutating func guardsAddresses() throws {
        try create("a", Self.interface())
        try create("b", Self.interface())
        try create("foreign", Self.interface("shop", "10.0.20.5"), by: PoolScene.root)
        let wishes: [(String, PoolRefusalType)] = [
            ("10.0.20.1", .networkConflict), ("10.0.20.5", .networkConflict), ("10.0.20.77", .administratorNeeded),
        ]

        for (text, type) in wishes {
            let address = try #require(IPAddress(text))
            expectRefused(try change("a") { $0.addresses = [StaticAddress(address)] }, type)
            expectRefused(try change("a") { $0.sharedAddresses.added = [address] }, type)
        }
        expectRefused(try change("a") { $0.isTrusted = true }, .administratorNeeded)
        expectRefused(try create("c", Self.interface("shop", "10.0.0.1/24"), by: PoolScene.root), .networkConflict)
        let ofB = try #require(IPAddress("10.0.20.3"))
        expectRefused(try change("a") { $0.addresses = [StaticAddress(ofB)] }, .networkConflict)
        #expect(try change("a") { $0.sharedAddresses.added = [ofB] } == .done(.none))
    }

    @Test("both names of an existing bridge are one network")
    mutating func knowsBothNames() throws {
        try create("a", Self.interface("xenbr0", "10.5.0.1/24"), by: PoolScene.root)
        var change = NetworkChange()
        change.ranges = [try #require(AddressRange("10.5.0.0/24"))]
        let (lan, bridge) = (try #require(NetworkName("lan")), try #require(NetworkName("xenbr0")))
        pool.scene.apply(.network(.create(lan, .bridge(bridge), change)))

        try create("b", Self.interface("lan"), Self.interface("xenbr0"), by: PoolScene.root)

        #expect(try addresses("b") == ["10.5.0.2", "10.5.0.3"])
        expectRefused(pool.scene.apply(.network(.create(bridge, .private, NetworkChange()))), .networkConflict)
        expectRefused(pool.scene.apply(.network(.delete(lan))), .networkConflict)
        pool.scene.apply(.deleteMachine(try machine("b").id))
        #expect(pool.scene.apply(.network(.delete(lan))) == .done(.none))
        #expect(try addresses("a") == ["10.5.0.1"])
    }

    @Test("a restored interface keeps what it may have, gets no address that it never had, and shares none with another group")
    mutating func restoresInterfaces() throws {
        try create("other", Self.interface("shop", "10.0.20.2"))
        var without = Self.interface()
        var taken = Self.interface("shop", "10.0.20.2/24")
        var free = Self.interface("shop", "10.0.20.3/24")
        free.settings.sharedAddresses = ["10.0.20.2", "10.0.20.1", "10.0.20.9"].compactMap { IPAddress($0) }
        without.isRestored = true
        taken.isRestored = true
        free.isRestored = true

        try create("a", without, taken, free, by: PoolScene.root)

        let interfaces = try machine("a").requirements.interfaces
        #expect(interfaces.map { $0.settings.allAddresses.map(\.description) } == [[], ["10.0.20.4"], ["10.0.20.3", "10.0.20.9"]])
        #expect(interfaces.differences(from: [without, taken, free].map(\.settings)).includes(.interfaceDiffers(position: "1")))
        #expect(interfaces.allSatisfy { !$0.isRestored })
    }

    @Test("another subnet needs its gateway, and present interfaces keep the former one")
    mutating func changesSubnet() throws {
        try create("a", Self.interface())
        var change = NetworkChange()
        change.ranges = [try #require(AddressRange("10.0.21.0/24"))]
        expectRefused(pool.scene.apply(.network(.change(shop, change))), .invalidValue)
        change.gateways = [try #require(IPAddress("10.0.20.2"))]
        expectRefused(pool.scene.apply(.network(.change(shop, change))), .networkConflict)

        change.gateways = []
        pool.scene.apply(.network(.change(shop, change)))

        #expect(try machine("a").requirements.interfaces[0].settings.addresses.map(\.gateway?.description) == ["10.0.20.1"])
    }

    @Test("a server cannot join with the address of a guest")
    mutating func refusesJoiner() throws {
        try create("a", Self.interface())
        let token = try pool.scene.createToken()
        let request = JoinRequest(token: token, secret: PoolScene.digest(9), server: try PoolScene.newServer(2, address: "10.0.20.2"))

        expectRefused(pool.scene.apply(.join(request), by: .joiner(token)), .networkConflict)
    }

    @Test("one group leaves addresses of a shared range for the others")
    mutating func sharesRange() throws {
        var change = NetworkChange()
        change.isForEveryone = true
        pool.scene.apply(.network(.change(shop, change)))

        for name in ["a", "b", "c", "d"] { try create(name, Self.interface()) }
        try create("other", Self.interface(), by: pool.leo)

        #expect(try addresses("other").count == 1)
    }

    @Test("only the server of a machine reports its ports, and a report gives it no new version and no event")
    mutating func takesReports() throws {
        try create("a", Self.interface())
        let port = PortObservation(
            address: try #require(try machine("a").requirements.interfaces[0].address), isFiltered: true, dropped: [.macAddress])
        let report = PoolCommand.network(.report(server: PoolScene.one, [port], restoredFilters: 0))
        pool.scene.apply(report, by: .server(PoolScene.one))
        #expect(try machine("a").ports == [])
        try pool.scene.start(try machine("a").id)
        let (version, events) = (try machine("a").changedAt, pool.scene.state.parts.events.count)

        expectRefused(pool.scene.apply(report), .notAllowed)
        pool.scene.apply(report, by: .server(PoolScene.one))

        #expect(try machine("a").ports == [port] && (try machine("a").changedAt) == version)
        #expect(pool.scene.state.parts.events.count == events)
    }

    private func settings(_ name: String) throws -> InterfaceSettings { try machine(name).requirements.interfaces[0].settings }

    private mutating func move(_ name: String, to network: String, by principal: Principal? = nil) throws -> CommandOutcome {
        let present = try machine(name)
        var needs = present.requirements
        needs.interfaces[0].bridge = network
        let edit = ConfigurationChange(
            basis: PoolState.digest(ofConfigurationOf: present), configuration: present.configuration, requirements: needs,
            keepsDomain: true,
            hostSettings: [])
        return pool.scene.apply(.machine(.numbered(present.id), .change(MachineChange(configuration: edit))), by: principal ?? pool.sara)
    }

    private mutating func openBridge(range: String? = nil) throws {
        var change = NetworkChange()
        change.isForEveryone = true
        change.ranges = range.flatMap { AddressRange($0) }.map { [$0] }
        pool.scene.apply(.network(.change(try #require(NetworkName("xenbr0")), change)))
    }

    @Test("a running guest with its own address moves to another network and back", arguments: [false, true])
    mutating func movesOwnAddress(isReserved: Bool) throws {
        try openBridge(range: "10.5.0.0/24")
        var interface = Self.interface("shop", isReserved ? "10.0.20.4" : nil)
        interface.settings.setsOwnAddress = true
        interface.settings.isUnplugged = true
        try create("a", interface)
        let manager = try pool.scene.createAccount("max", .manager).principal
        let id = try machine("a").id
        let before = try settings("a")
        try pool.scene.start(id)
        expectRefused(try move("a", to: "xenbr0", by: manager), .machineStateForbids)
        pool.scene.observe(id, .running)

        #expect(try move("a", to: "xenbr0", by: manager) == .done(.none))
        #expect(try addresses("a") == [])
        #expect(try move("a", to: "shop") == .done(.none))

        #expect(try settings("a") == before)
        #expect(pool.scene.state.inconsistency == nil)
    }

    @Test("an administrator's move does not give a user's guest the address of a name server")
    mutating func movesWithoutNameServer() throws {
        try openBridge()
        var change = NetworkChange()
        change.nameServers = [try #require(IPAddress("10.0.20.53"))]
        pool.scene.apply(.network(.change(shop, change)))
        var interface = Self.interface("xenbr0", "10.0.20.53/24")
        interface.settings.setsOwnAddress = true
        try create("a", interface, by: PoolScene.root)

        #expect(try move("a", to: "shop", by: PoolScene.root) == .done(.none))

        #expect(try addresses("a") == [])
    }

    @Test("a moved interface forgets the address of its former network")
    mutating func forgetsSeenAddress() throws {
        try openBridge()
        try create("a", Self.interface())
        let guest = try machine("a")
        try pool.scene.start(guest.id)
        pool.scene.observe(guest.id, .running)
        let interface = guest.requirements.interfaces[0]
        let port = PortObservation(address: interface.address ?? 0, isFiltered: true, seen: interface.settings.allAddresses)
        pool.scene.apply(.network(.report(server: PoolScene.one, [port], restoredFilters: 0)), by: .server(PoolScene.one))

        #expect(try move("a", to: "xenbr0") == .done(.none))

        #expect(try machine("a").ports == [])
    }

    @Test("a carried VLAN needs the right to its network, and keeps that network from being deleted")
    mutating func carriesVLANs() throws {
        try openBridge()
        var trunk = Self.interface("xenbr0")
        trunk.settings.vlans = ["shop"]
        expectRefused(try create("x", trunk, by: pool.leo), .networkNotFound)
        try create("a", trunk)
        trunk.isRestored = true
        try create("restored", trunk, by: pool.leo)

        #expect(try settings("restored").vlans == [])
        expectRefused(pool.scene.apply(.network(.delete(shop))), .networkConflict)
        expectRefused(try move("a", to: "shop"), .invalidValue)
        _ = try change("a") { $0.vlans = [] }
        _ = try change("a", by: PoolScene.root) { $0.isTrusted = true }
        expectRefused(try change("a") { $0.vlans = ["shop"] }, .administratorNeeded)
    }

    @Test("a range does not give out the addresses that it leaves out, and a user cannot choose them")
    mutating func leavesAddressesOut() throws {
        var change = NetworkChange()
        change.excluded = ["10.0.20.3", "10.0.20.2-4"].compactMap { AddressSpan($0) }
        pool.scene.apply(.network(.change(shop, change)))

        try create("a", Self.interface())

        #expect(try addresses("a") == ["10.0.20.5"])
        #expect(pool.scene.state.networks["shop"]?.ranges.map(\.count) == [2])
        expectRefused(try create("b", Self.interface("shop", "10.0.20.3")), .administratorNeeded)
    }

    @Test("a manager cannot claim the address that the guest of another group uses")
    mutating func protectsSeenAddress() throws {
        try openBridge()
        try create("a", Self.interface("xenbr0"))
        let victim = try machine("a")
        try pool.scene.start(victim.id)
        let address = try #require(IPAddress("10.5.0.7"))
        let port = PortObservation(address: victim.requirements.interfaces[0].address ?? 0, isFiltered: true, seen: [address])
        pool.scene.apply(.network(.report(server: PoolScene.one, [port], restoredFilters: 0)), by: .server(PoolScene.one))

        let manager = try pool.scene.createAccount("max", .manager).principal
        expectRefused(try create("thief", Self.interface("xenbr0", "10.5.0.7/24"), by: pool.leo), .notAllowed)
        expectRefused(try create("thief", Self.interface("xenbr0", "10.5.0.7/24"), by: manager), .networkConflict)
        _ = try change("a", by: manager) { $0.addresses = [StaticAddress(address, prefixLength: 24)] }
        #expect(pool.scene.state.addresses(outsideRangesOf: "xenbr0") == [address])
    }

    @Test("an interface loses its gateway in one step, and keeps its address")
    mutating func removesGateway() throws {
        var interface = Self.interface("shop", "10.0.20.2")
        interface.settings.addresses[0].gateway = IPAddress("10.0.20.9")
        try create("a", interface)

        _ = try change("a") { $0.removesGateways = true }

        #expect(try settings("a").addresses.map(\.gateway) == [nil])
    }

    @Test("an interface can do without the gateway of its range, until it gets one")
    mutating func omitsGateway() throws {
        try create("a", Self.interface("shop", "10.0.20.2"))
        let network = pool.scene.state.networks["shop"]
        var routed = try #require(StaticAddress("10.0.20.3/24"))
        var wish = InterfaceChange(of: 1)
        wish.hasNoGateway = true

        let usual = try settings("a").routedAddresses(in: network)
        _ = try change("a") { $0.hasNoGateway = true }
        _ = try change("a") { $0.addresses = [routed] }
        let without = try settings("a").routedAddresses(in: network)
        routed.gateway = IPAddress("10.0.20.9")
        _ = try change("a") { $0.addresses = [routed] }
        let own = try settings("a")
        let manager = try pool.scene.createAccount("max", .manager).principal
        _ = try change("a", by: manager) { $0.setsOwnAddress = true }

        #expect(usual.first?.gateway != nil && without.map(\.gateway) == [nil])
        #expect(!own.hasNoGateway && own.addresses == [routed])
        expectRefused(try change("a") { $0.hasNoGateway = true }, .invalidValue)
        #expect(PoolCommand.machine(.numbered(try machine("a").id), .guest(.changeInterface(wish))).minimumFormat == 2)
    }
}

import AgentCore
import APIDocuments
import MachineDrafts
import PoolModel
import PoolRequests
import PoolStateMachine
import PoolViews
import VMConfigFile

/// Lists, creates, changes and deletes networks.
struct NetworkHandlers: Handlers {
    static let routes = [
        Route(NetworkAPI.listNetworks, listNetworks),
        Route(NetworkAPI.createNetwork, createNetwork),
        Route(NetworkAPI.showNetwork, showNetwork),
        Route(NetworkAPI.changeNetwork, changeNetwork),
        Route(NetworkAPI.deleteNetwork, deleteNetwork),
    ]

    /// The examples of the OpenAPI document, by operation.
    static let conflicts: [String: PoolRefusal] = {
        let locked = PoolRefusal(.machineLocked, .machineLocked(vm: "web01", operation: "change"))
        return [
            "createNetwork": PoolRefusal(.networkConflict, .networkExists(network: "shop", other: "shop")),
            "changeNetwork": PoolRefusal(.networkConflict, .mtuOfBusyNetwork(network: "shop", vm: "web01")),
            "deleteNetwork": PoolRefusal(.networkConflict, .networkInUse(network: "shop", vm: "web01", rest: 0)),
            "changeInterface": locked, "changeFirewall": locked, "changeCloudInit": locked, "removeCloudInit": locked,
        ]
    }()

    let api: PoolAPI

    func listNetworks(_ request: APIRequest) async throws(APIRefusal) -> Reply<Page<NetworkDocument>> {
        let page = try ListPage(request) { NetworkName($0) }
        return try await reads.answerAside(request) { state, _ throws(APIRefusal) in
            let (networks, next) = page.cut(state.networksAndBridges) { $0.name }
            var users: [String: Set<VirtualMachineID>] = [:]
            for stored in state.storedMachines {
                for name in stored.machine.requirements.interfaces.flatMap(\.networks) {
                    users[name, default: []].insert(stored.machine.id)
                }
            }
            let documents = networks.map { network in
                NetworkDocument(network, machines: users[network.name.text, default: []].union(users[network.device] ?? []).count, state)
            }
            return Page(documents, next: next?.text)
        }
    }

    func showNetwork(_ request: APIRequest) async throws(APIRefusal) -> Reply<NetworkDocument> {
        try await reads.answerAside(request) { state, _ throws(APIRefusal) in
            NetworkDocument(complete: try state.network(atPath: request.parameter("name")), state)
        }
    }

    func createNetwork(_ request: APIRequest, _ wanted: CreateNetworkRequest) async throws(APIRefusal) -> Reply<NetworkDocument> {
        var wanted = wanted
        if wanted.kind == "vlan", wanted.bridge == nil {
            wanted.bridge = try await reads.look(request, .linearizable) { state, _ throws(APIRefusal) in state.commonBridge }.document
        }
        let location = APIReply.Header.location(NetworkAPI.showNetwork.path(wanted.name))
        let command: PoolCommand = try Self.command(wanted)
        let name: String = wanted.name
        // The reports about a deleted network with this name would count for the new one.
        await reads.wait(request, atMost: api.reportTimeout) { (state: PoolView) -> Bool in
            Self.hasReports(aboutDeleted: name, state)
        }
        let written: Written = try await writes.write(command, for: request)
        await reads.wait(request, atMost: api.settleTimeout) { (state: PoolView) throws(APIRefusal) -> Bool in
            NetworkDocument.serverDocuments(of: try state.network(atPath: name), state).contains { $0.status == "pending" }
        }
        return try await writes.answer(after: written, for: request, status: 201, headers: [location], Self.view(of: name))
    }

    private static func hasReports(aboutDeleted name: String, _ state: PoolView) -> Bool {
        guard !state.networksAndBridges.contains(where: { $0.name.text == name }) else { return false }
        let reports: [ServerFacts] = state.activeServers.filter { $0.isSessionOpen && $0.isReachable }.compactMap(\.facts)
        return reports.contains { (facts: ServerFacts) -> Bool in
            facts.bridges.contains { $0.name == name } || facts.networkFaults.contains { $0.network.text == name }
        }
    }

    static func command(_ wanted: CreateNetworkRequest) throws(APIRefusal) -> PoolCommand {
        let bridge = try wanted.bridge.map { (text) throws(APIRefusal) in try NetworkValues.name(text, "name of the bridge") }
        let kind: NetworkKind
        switch (wanted.kind, bridge, wanted.vlan) {
        case ("bridge", let bridge?, nil): kind = .bridge(bridge)
        case ("vlan", let uplink?, let tag?):
            try RequestValues.check(tag, "VLAN ID", NetworkLimits.vlans)
            kind = .vlan(tag, uplink: uplink)
        case ("private", nil, nil): kind = .private
        default:
            throw APIRefusal(
                .badRequest, cause: "The values of the request do not fit the kind \(APIRefusal.shown(wanted.kind)).",
                remedy: "The kind `bridge` needs `bridge`. The kind `vlan` needs `vlan` and `bridge`. The kind `private` has neither.")
        }
        return .network(.create(try NetworkValues.name(wanted.name), kind, try NetworkValues.change(wanted.settings ?? .init())))
    }

    func changeNetwork(_ request: APIRequest, _ wanted: NetworkSettingsRequest) async throws(APIRefusal) -> Reply<NetworkDocument> {
        let name = try NetworkValues.name(request.parameter("name"))
        return try await writes.write(.network(.change(name, try NetworkValues.change(wanted))), for: request, Self.view(of: name.text))
    }

    func deleteNetwork(_ request: APIRequest) async throws(APIRefusal) -> Reply<DoneDocument> {
        try await writes.writeEnding(.network(.delete(try NetworkValues.name(request.parameter("name")))), for: request)
    }

    private static func view(of name: String) -> View<NetworkDocument> {
        { state, _ throws(APIRefusal) in NetworkDocument(complete: try state.network(atPath: name), state) }
    }
}

extension NetworkDocument {
    private static let listedInterfaces = 1_000

    fileprivate static func serverDocuments(of network: Network, _ state: PoolView) -> [NetworkServerDocument] {
        state.activeServers.filter { !$0.isWitness }.map { server in
            let fault = server.facts?.networkFaults.first { $0.network == network.name }
            let isReady = server.facts?.bridges.contains { $0.name == network.name.text } == true
            let known = isReady ? "ready" : fault != nil ? "failed" : network.id.number == 0 ? "missing" : "pending"
            var document = NetworkServerDocument(
                server: server.name.text, status: server.isSessionOpen && server.isReachable ? known : "unknown")
            if state.isComplete { document.cause = fault?.cause }
            return document
        }
    }

    init(_ network: Network, machines: Int, _ state: PoolView) {
        let servers: [NetworkServerDocument] = Self.serverDocuments(of: network, state)
        let ranges = network.ranges.map { range in
            var document = AddressRangeDocument(
                range: range.description, size: min(range.count, 1 << 53), used: state.usedAddresses(of: range, in: network))
            document.gateway = range.gateway?.description
            if !range.excluded.isEmpty { document.excluded = range.excluded.map(\.description) }
            return document
        }
        self.init(
            name: network.name.text, kind: network.kind.word, isDefined: network.id.number != 0, bridge: network.device,
            groups: network.groups.compactMap { state.groups[$0]?.name.text }, everyone: network.isForEveryone, ranges: ranges,
            nameServers: network.nameServers.map(\.description), searchDomains: network.searchDomains,
            firewall: network.firewall.map(\.description), servers: servers,
            machineCount: machines)
        mtu = network.mtu
        if case .vlan(let tag, let device) = network.kind { (vlan, uplink) = (tag, device.text) }
        dhcp = network.answersDHCP
    }

    init(complete network: Network, _ state: PoolView) {
        let members = state.storedMachines.filter {
            $0.machine.requirements.interfaces.contains { $0.networks.contains(where: network.isNamed) }
        }
        .sorted { $0.machine.name < $1.machine.name }
        self.init(network, machines: members.count, state)
        let ports = members.lazy.flatMap { stored in
            stored.machine.requirements.interfaces.filter { network.isNamed($0.bridge) }.map { (stored: stored, interface: $0) }
        }
        interfaces = ports.prefix(Self.listedInterfaces).map { stored, interface in
            NetworkInterfaceDocument(
                vm: stored.machine.name.text, mac: MACAddress(value: interface.address ?? 0).description,
                addresses: stored.machine.addresses(of: interface).map(\.description))
        }
        for stored in members {
            for interface in stored.machine.requirements.interfaces where interface.settings.vlans.contains(network.name.text) {
                guard (interfaces ?? []).count < Self.listedInterfaces else { break }
                let mac = MACAddress(value: interface.address ?? 0).description
                interfaces?.append(NetworkInterfaceDocument(vm: stored.machine.name.text, mac: mac, addresses: []))
            }
        }
        guard state.isComplete, isDefined else { return }
        var found: [Message] = []
        if case .bridge = network.kind, everyone || !groups.isEmpty { found.append(Message.guestsReachServers(bridge: bridge)) }
        if ports.contains(where: { _, interface in
            !interface.settings.setsOwnAddress && network.ranges.contains { interface.settings.address(of: $0.version) == nil }
        }) {
            found.append(Message.interfacesOlderThanRange)
        }
        let reserved = state.serverAddresses(in: network) + network.nameServers
        for (stored, interface) in ports.filter({ $0.interface.settings.allAddresses.contains(where: reserved.contains) }).prefix(8) {
            let held: [String] = interface.settings.allAddresses.filter(reserved.contains).map(\.description)
            found.append(Message.interfaceHasReservedAddress(vm: stored.machine.name, addresses: held))
        }
        let machines: [VirtualMachine] = members.map(\.machine)
        found += Self.outsiders(among: machines, in: network, state) + Self.choosers(among: machines, in: network, state)
        warnings = found.isEmpty ? nil : found.map { FindingDocument($0) }
    }

    /// The interfaces whose group may not use the network: the first ones that are cut off, and the first one that is not.
    private static func outsiders(among machines: [VirtualMachine], in network: Network, _ state: PoolView) -> [Message] {
        var lost: [Message] = []
        var kept: [Message] = []
        for machine in machines where !network.admits(machine.group) {
            for interface in machine.requirements.interfaces where interface.networks.contains(where: network.isNamed) {
                if network.bars(interface, of: machine) {
                    let mac: String = MACAddress(value: interface.address ?? 0).description
                    lost.append(Message.interfaceLostNetwork(mac: mac, vm: machine.name, network: network.name))
                } else if machine.group != nil {
                    kept.append(Message.interfaceOfExcludedGroup(vm: machine.name))
                }
            }
        }
        return Array(lost.prefix(8)) + kept.prefix(1)
    }

    /// The guests of users that can take any address without a manager's grant, because they are older than the sharing of the network.
    static func choosers(among machines: [VirtualMachine], in network: Network, _ state: PoolView) -> [Message] {
        guard network.isShared, network.range(of: .v4) == nil else { return [] }
        func isFree(_ interface: InterfaceRequirement) -> Bool {
            let settings: InterfaceSettings = interface.settings
            let isGranted: Bool = settings.setsOwnAddress || settings.isTrusted
            return network.isNamed(interface.bridge) && settings.address(of: .v4) == nil && !settings.needsLease && !isGranted
        }
        let free: [VirtualMachine] = machines.filter { state.isOfUsers($0) && $0.requirements.interfaces.contains(where: isFree) }
        guard let first = free.first, let address = first.requirements.interfaces.first(where: isFree)?.address else { return [] }
        return [Message.interfacesChooseAddresses(vm: first.name, rest: free.count - 1, mac: MACAddress(value: address).description)]
    }
}

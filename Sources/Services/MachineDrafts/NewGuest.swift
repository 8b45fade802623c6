package import APIDocuments
import PoolMessages
package import PoolModel
package import PoolRequests
package import PoolStateMachine
import PoolViews
package import VMConfigFile

/// The network settings of a new machine: from a request, from the machine that it copies, or from a backup.
package struct NewGuest: Sendable {
    /// Sentences about the result, for the operator.
    package private(set) var notes: [String] = []
    private var interfaces: [InterfaceSettings]
    private let requested: [InterfaceSettingsRequest]
    /// The interfaces of the original of a copy. The copy may have fewer.
    private var copied: [InterfaceSettings] = []
    private var firewall: [FirewallRule]
    private let change: CloudInitChange?
    private let isWithoutCloudInit: Bool
    private var cloudInit: CloudInit?
    private var inherited: CloudInitChange?
    private var isRestored = false

    package init(interfaces: [InterfaceSettingsRequest]?, firewall: [String]?, cloudInit: CloudInitRequest?, withoutCloudInit: Bool? = nil)
        throws(APIRefusal)
    {
        try RequestValues.check(interfaces?.count ?? 0, "A virtual machine can have", 0...PoolLimits.interfaces, "network interfaces")
        requested = interfaces ?? []
        self.interfaces = try (interfaces ?? []).map(NetworkValues.settings)
        self.firewall = ListChange(added: try NetworkValues.rules(firewall)).applied(to: [])
        change = try cloudInit.map { (wanted) throws(APIRefusal) in try NetworkValues.change(wanted) }
        isWithoutCloudInit = withoutCloudInit == true
        guard change == nil || !isWithoutCloudInit else {
            throw APIRefusal(
                .badRequest, cause: "The request has cloud-init settings, and also asks for none.", remedy: "Omit one of them.")
        }
    }

    /// The settings that a backup or a repository has kept. Those of a copy come from `MachineSpec.forCopy`.
    package init(_ saved: SavedGuest?, for name: VirtualMachineName, isCopy: Bool, _ state: PoolView) throws(APIRefusal) {
        try self.init(interfaces: isCopy ? nil : saved?.interfaces, firewall: saved?.firewall, cloudInit: saved?.cloudInit)
        if isCopy { copied = try (saved?.interfaces ?? []).map(NetworkValues.settings) }
        for position in saved?.needLeases ?? [] where interfaces.indices.contains(position) { interfaces[position].needsLease = true }
        cloudInit = change.map(CloudInit(for: name).changed)
        isRestored = !isCopy
        if saved?.lacksUserData == true { notes.append("The machine's user data is left out, because a repository keeps no secrets.") }
        if saved?.lacksNetworkConfig == true {
            notes.append("The machine's own network-config is left out, because a repository keeps no secrets.")
        }
    }

    /// Puts the settings of a template, or of the original of a clone, below those of the request.
    package mutating func inherit(from spec: MachineSpec) throws(APIRefusal) {
        let base = try NewGuest(interfaces: spec.guest?.interfaces, firewall: spec.guest?.firewall, cloudInit: spec.guest?.cloudInit)
        firewall = ListChange(added: firewall).applied(to: base.firewall)
        copied = base.interfaces
        inherited = base.change
    }

    /// Whether `choose` needs to be called for a machine from a vm.cfg.
    package var asksForCloudInit: Bool { change != nil }

    /// Decides about the cloud-init settings.
    ///
    /// - Parameters:
    ///   - isLikely: whether the guest probably has cloud-init, although the request has no settings for it.
    ///   - original: the machine that is cloned.
    package mutating func choose(
        for name: VirtualMachineName, by caller: Caller, isLikely: Bool, copying original: VirtualMachine?, _ state: PoolView
    ) {
        let isUsual = isLikely || inherited != nil
        if !isWithoutCloudInit, change != nil || isUsual {
            var base = CloudInit(for: name).changed(by: inherited ?? CloudInitChange())
            if base.keys.isEmpty { base.keys = state.keys(of: caller) }
            cloudInit = base.changed(by: change ?? CloudInitChange())
        }
        guard let original else { return }
        if original.cloudInit?.networkConfig.isEmpty == false, cloudInit?.networkConfig.isEmpty == true {
            notes.append("The clone does not get the network-config of the original, because its addresses differ.")
        }
        if cloudInit == nil, !original.requirements.interfaces.isEmpty {
            notes.append(
                "The clone has no cloud-init settings. Its guest keeps the host name and any fixed address of \"\(original.name)\".")
        }
        for (position, interface) in original.requirements.interfaces.enumerated() {
            // cloud-init has set the reserved address of the original, so it must set another one in the clone.
            if cloudInit != nil, !interface.settings.addresses.isEmpty, position < copied.count { copied[position].setsOwnAddress = false }
            if position < copied.count { copied[position].hasNoGateway = interface.settings.hasNoGateway }
            // A chosen address in the subnet of the original has the same router.
            for (index, own) in (interfaces.dropFirst(position).first?.addresses ?? []).enumerated() where own.gateway == nil {
                guard !interfaces[position].hasNoGateway else { break }
                interfaces[position].addresses[index].gateway = interface.settings.addresses.first { $0.subnet == own.subnet }?.gateway
            }
            if interface.settings.isTrusted, interfaces.dropFirst(position).first?.isTrusted != true {
                notes.append("Interface \(position) of the clone is not trusted, although that of the original is.")
            }
            guard cloudInit != nil, !interface.settings.addresses.isEmpty, state.network(of: interface)?.ranges.isEmpty != false,
                interfaces.dropFirst(position).first?.addresses.isEmpty != false
            else { continue }
            notes.append("The clone does not get the fixed address of interface \(position). Without a range, that interface uses DHCP.")
        }
    }

    /// Takes from a copy what only a manager grants in a network of several groups.
    ///
    /// - Parameter networks: the network of each interface of the copy.
    package mutating func dropGrants(in networks: [String], for principal: Principal, _ state: PoolView) {
        for (position, network) in zip(copied.indices, networks) {
            if copied[position].setsOwnAddress, state.needsManager(principal, forOwnAddressIn: network) {
                copied[position].setsOwnAddress = false
                notes.append(Message.interfaceLostOwnAddress(position: "\(position)").words)
            }
            for name in copied[position].vlans where state.needsManager(principal, forOwnAddressIn: name) {
                copied[position].vlans.removeAll { $0 == name }
                notes.append("Interface \(position) does not carry \(name), because several groups use that network. A manager can add it.")
            }
        }
    }

    package mutating func note(_ sentence: String) { notes.append(sentence) }

    package func complete(_ definition: inout MachineDefinition) throws(APIRefusal) {
        try complete(&definition.requirements)
        (definition.firewall, definition.cloudInit) = (firewall, cloudInit)
    }

    package func complete(_ requirements: inout MachineRequirements) throws(APIRefusal) {
        let count = requirements.interfaces.count
        guard interfaces.count <= count else {
            throw APIRefusal(
                .badRequest,
                cause: "The request has addresses for interface \(interfaces.count - 1), but the machine would have \(count) interfaces.",
                remedy: "Add a network, or omit the addresses.")
        }
        for (index, settings) in interfaces.enumerated() { requirements.interfaces[index].settings = settings }
        for (index, original) in copied.prefix(count).enumerated() {
            let wanted = requested.dropFirst(index).first
            var settings = requirements.interfaces[index].settings
            settings.setsOwnAddress = wanted?.ownAddress ?? (original.setsOwnAddress && settings.addresses.isEmpty)
            settings.isUnplugged = wanted?.unplugged ?? original.isUnplugged
            settings.hasNoGateway = wanted?.noGateway ?? (original.hasNoGateway && settings.addresses.allSatisfy { $0.gateway == nil })
            if wanted?.vlans == nil { settings.vlans = original.vlans }
            requirements.interfaces[index].settings = settings
        }
        for index in 0..<count { requirements.interfaces[index].isRestored = isRestored }
    }

    /// `notes`, and the settings that the pool would not give back to a restored machine.
    package func notes(restoring definition: MachineDefinition, by principal: Principal, _ state: PoolView) -> [String] {
        let losses = isRestored ? state.losses(of: definition, restoredBy: principal) : .empty
        return notes + (losses.isEmpty ? [] : [losses.words])
    }
}

/// Chooses the networks of a new machine whose request names none.
package struct NetworkChoice {
    private let state: PoolView
    private let role: OperatorRole
    private let group: GroupID?
    /// The networks that the machine's group may use.
    private let offered: [Network]

    /// - Parameter group: nil for the caller's only group.
    package init(for group: GroupReference?, by caller: Caller, _ state: PoolView) {
        let own = state.account(of: caller)?.groups ?? []
        let id = group?.name.flatMap(state.group(named:))?.id ?? (group == nil && own.count == 1 ? own.first : nil)
        let admitting = state.networks.filter { $0.admits(id) }
        let ofGroup = admitting.filter { network in id.map(network.groups.contains) == true }
        self.state = state
        role = caller.role
        self.group = id
        offered = ofGroup.isEmpty ? admitting : ofGroup
    }

    private var isUnrestricted: Bool { role == .administrator }

    /// The names of all networks that the machine could use.
    package var options: [String] {
        (isUnrestricted ? state.networksAndBridges : state.networks.filter { role >= .manager || $0.admits(group) }).map(\.name.text)
    }

    /// The network of a machine with one interface. Nil if the caller may use none.
    package func usual() throws(APIRefusal) -> String? {
        if isUnrestricted, offered.count != 1, let bridge = state.commonBridge { return bridge }
        let choice = offered.isEmpty && role >= .manager ? state.networks : offered
        guard choice.count > 1 else { return choice.first?.name.text }
        let names = choice.prefix(16).map(\.name.text).joined(separator: ", ")
        throw APIRefusal(
            .badRequest, cause: "The machine can use several networks: \(names).",
            remedy: RemedyDocument(text: "Choose one of them.", commandLine: "Choose one of them with --network."))
    }

    /// Moves the interfaces of a template that are in a network which the caller may not use.
    ///
    /// - Returns: a sentence for each change.
    package func adapt(_ interfaces: inout [InterfaceConfiguration]) throws(APIRefusal) -> [String] {
        var notes: [String] = []
        for index in interfaces.indices.reversed() where interfaces[index].vlan == nil {
            let former = interfaces[index].bridge ?? MachineReading.defaultBridge
            let isOffered = state.network(former).map { role >= .manager || $0.admits(group) } ?? false
            guard !isOffered, !isUnrestricted || !state.knows(network: former) else { continue }
            let other = try usual()
            if other == nil { interfaces.remove(at: index) } else { interfaces[index].bridge = other }
            let result = other.map { "is in network \($0)" } ?? "is left out"
            notes.insert(
                "Interface \(index) \(result), because the machine cannot use the template's network \(APIRefusal.shown(former)).", at: 0)
        }
        return notes
    }
}

extension [InterfaceConfiguration] {
    /// One interface for each network. It keeps the emulated card and the rate of the former interface at its position.
    package func moved(to networks: [String], _ state: PoolView) throws(APIRefusal) -> [InterfaceConfiguration] {
        try networks.enumerated().map { (position, name) throws(APIRefusal) in
            var interface = InterfaceConfiguration(bridge: try NetworkValues.name(name).text)
            // The pool itself refuses a user, in the same way for each name.
            if state.isComplete, !state.knows(network: name) { _ = try state.network(atPath: name) }
            if position < count {
                interface.kind = self[position].kind
                interface.model = self[position].model
                interface.rate = self[position].rate
            }
            return interface
        }
    }
}

extension PoolView {
    /// Nil for root on a server.
    package func account(of caller: Caller) -> Account? { if case .operator(_, let id, _, _) = caller { accounts[id] } else { nil } }

    package func keys(of caller: Caller) -> [String] { account(of: caller)?.keys ?? [] }
}

extension PoolView {
    /// The bridge that most servers have; the first one by name if there are several. Nil if no server has reported one.
    package var commonBridge: String? {
        var counts: [String: Int] = [:]
        for bridge in activeServers.flatMap({ $0.facts?.ownBridges ?? [] }) { counts[bridge, default: 0] += 1 }
        return counts.max { ($0.value, $1.key) < ($1.value, $0.key) }?.key
    }

}

extension InterfaceConfiguration {
    package init(bridge: String) {
        self.init()
        self.bridge = bridge
    }
}

import AgentCore
import APIDocuments
import PoolModel
import PoolStateMachine
import VMConfigFile

/// The addresses, the firewall and the cloud-init settings of a machine, and the SSH keys of an account.
struct GuestHandlers: Handlers {
    static let routes = [
        Route(NetworkAPI.changeInterface, changeInterface),
        Route(NetworkAPI.changeFirewall, changeFirewall),
        Route(NetworkAPI.changeCloudInit, changeCloudInit),
        Route(NetworkAPI.removeCloudInit, removeCloudInit),
        Route(NetworkAPI.showAccountKeys, showAccountKeys),
        Route(NetworkAPI.changeAccountKeys, changeAccountKeys),
    ]

    let api: PoolAPI

    func changeInterface(_ request: APIRequest, _ wanted: ChangeInterfaceRequest) async throws(APIRefusal) -> Reply<MachineDocument> {
        let text = request.parameter("interface")
        let (machine, position, address) = try await reads.look(request, .linearizable) { state, _ throws(APIRefusal) in
            let machine = try state.machine(atPath: request.parameter("name"))
            let known = machine.requirements.interfaces.compactMap(\.address)
            let position = text.utf8.count < 6 ? Int(text) : known.firstIndex { $0 == MACAddress(text)?.value }
            guard let position, known.indices.contains(position) else {
                throw APIRefusal(PoolRefusal(.networkNotFound, .noSuchInterface(vm: machine.name, mac: APIRefusal.shown(text))))
            }
            return (machine, position, known[position])
        }.document
        guard let network = wanted.network else {
            return try await carryOut(.guest(.changeInterface(try NetworkValues.change(wanted, of: address))), request)
        }
        guard wanted.addresses == nil, wanted.gateways == nil, wanted.addSharedAddresses == nil, wanted.removeSharedAddresses == nil,
            wanted.trusted == nil
        else {
            throw APIRefusal(
                .badRequest, cause: "A new network cannot be combined with other changes.", remedy: "Change the network first.")
        }
        return try await carryOut(.change(MachineChange(configuration: try move(position, of: machine, to: network))), request)
    }

    /// Returns the vm.cfg with another network for one interface.
    private func move(_ position: Int, of machine: VirtualMachine, to network: String) throws(APIRefusal) -> ConfigurationChange {
        guard NameRule.accepts(network, longest: 64) else { throw .badValue("network", network, expected: "the name of a network") }
        let present = try ConfigurationEdit.presentConfiguration(of: machine)
        var settings = present.settings
        guard case .off = machine.phase, settings.interfaces.indices.contains(position) else {
            throw APIRefusal(
                .conflict, cause: "An interface can move to another network only while its virtual machine is off.",
                remedy: RemedyDocument(
                    "Stop the machine first", command: "vm stop \(machine.name)", action: "vm-stop", target: machine.name.text))
        }
        (settings.interfaces[position].bridge, settings.interfaces[position].vlan) = (network, nil)
        let text = try ConfigurationEdit.edited { [settings] () throws(DomainConfigurationError) in try present.text(with: settings) }
        return try ConfigurationEdit.change(ChangeMachineRequest(configuration: text), of: machine, api.review).change
    }

    func changeFirewall(_ request: APIRequest, _ wanted: ChangeFirewallRequest) async throws(APIRefusal) -> Reply<MachineDocument> {
        try await carryOut(.guest(.changeFirewall(try NetworkValues.change(wanted))), request)
    }

    func changeCloudInit(_ request: APIRequest, _ wanted: CloudInitRequest) async throws(APIRefusal) -> Reply<MachineDocument> {
        var change = try NetworkValues.change(wanted)
        let caller = try await callers.caller(of: request)
        let usual = try await reads.look(request, .linearizable) { state, _ throws(APIRefusal) in
            try state.machine(atPath: request.parameter("name")).cloudInit == nil ? state.keys(of: caller) : nil
        }.document
        change.keys = change.keys ?? usual
        return try await carryOut(.guest(.changeCloudInit(change)), request)
    }

    func removeCloudInit(_ request: APIRequest) async throws(APIRefusal) -> Reply<MachineDocument> {
        try await carryOut(.guest(.changeCloudInit(nil)), request)
    }

    private func carryOut(_ wanted: MachineRequest, _ request: APIRequest) async throws(APIRefusal) -> Reply<MachineDocument> {
        try await writes.write(.machine(try References.machine(request), wanted), for: request) { state, _ throws(APIRefusal) in
            api.review.completeDocument(of: try state.machine(atPath: request.parameter("name")), state, for: request)
        }
    }

    func showAccountKeys(_ request: APIRequest) async throws(APIRefusal) -> Reply<AccountKeysDocument> {
        try await reads.answer(request, Self.keys(request))
    }

    func changeAccountKeys(_ request: APIRequest, _ wanted: ChangeKeysRequest) async throws(APIRefusal) -> Reply<AccountKeysDocument> {
        let change = try NetworkValues.change(adding: try NetworkValues.keys(wanted.add), try NetworkValues.keys(wanted.remove))
        return try await writes.write(.account(try References.account(request), .changeKeys(change)), for: request, Self.keys(request))
    }

    private static func keys(_ request: APIRequest) -> View<AccountKeysDocument> {
        { state, _ throws(APIRefusal) in AccountKeysDocument(keys: try state.account(atPath: request.parameter("name")).keys) }
    }
}

extension VirtualMachine {
    /// The addresses of an interface, the most reliable ones first.
    func addresses(of interface: InterfaceRequirement) -> [IPAddress] {
        interface.settings.allAddresses + (interface.address.map { port($0).seen } ?? [])
    }

    /// The fixed addresses of all interfaces, then those that its guest was seen to use, then the shared ones.
    var addresses: [IPAddress] {
        let interfaces = requirements.interfaces
        guard !ports.isEmpty || interfaces.contains(where: { $0.settings != InterfaceSettings() }) else { return [] }
        let (fixed, shared) = (interfaces.flatMap(\.settings.addresses).map(\.address), interfaces.flatMap(\.settings.sharedAddresses))
        return ListChange(added: interfaces.compactMap(\.address).flatMap { port($0).seen } + shared).applied(to: fixed)
    }
}

extension MachineDocument {
    /// Adds the interfaces, the firewall, the cloud-init settings, and sentences about all that will not work.
    ///
    /// - Parameters:
    ///   - written: the interfaces of the vm.cfg. Empty if it cannot be read.
    ///   - devices: the names of its disks.
    mutating func addGuest(of machine: VirtualMachine, _ written: [InterfaceConfiguration], devices: [String] = [], _ state: PoolView) {
        var found: [String] = []
        firewall = machine.firewall.map(\.description)
        interfaces = []
        for (position, interface) in machine.requirements.interfaces.enumerated() {
            let text = position < written.count ? written[position] : InterfaceConfiguration()
            let document = MachineInterfaceDocument(interface, of: machine, isCustom: text.isCustom, state)
            interfaces?.append(document)
            if text.isCustom {
                found.append(
                    "Interface \(position) has no filter and no firewall, because its `script`, `vifname` or `backend` is its own.")
            } else if document.filter == "unprotected", state.formatVersion >= NetworkLimits.format {
                found.append("Interface \(position) has no filter and no firewall now. It gets them at the next start or migration.")
            }
            if let tag = text.vlan, !text.isOnOpenVSwitch, state.network(of: interface)?.vlan != Int(tag) {
                found.append(
                    """
                    Interface \(position) is in no VLAN, because it is older than the pool's networks. Create the network of that VLAN, \
                    then save the vm.cfg again while the machine is off.
                    """)
            }
            if text.ip != nil, !text.isCustom {
                found.append(
                    "`ip` in the vm.cfg has no effect. Set the address with `ovm vm nic set \(machine.name) \(position) --ip ADDRESS`.")
            }
            if state.isComplete, !state.knows(network: interface.bridge) {
                found.append(
                    "There is no network \(APIRefusal.shown(interface.bridge)) for interface \(position), so the machine cannot start.")
            }
            for forgery in (document.dropped ?? []).compactMap(Forgery.init) {
                found.append(Self.explanation(of: forgery, position, machine.name))
            }
        }
        if let settings = machine.cloudInit {
            cloudInit = CloudInitDocument(
                hostName: settings.hostName, user: settings.user, keys: settings.keys, nameServers: settings.nameServers.map(\.description),
                userDataBytes: settings.userData.count)
        }
        if machine.cloudInit != nil, devices.contains(CloudInit.device) {
            found.append(
                "The machine cannot start, because cloud-init needs the name of its disk \(CloudInit.device). Change it with `ovm vm edit`."
            )
        }
        if machine.cloudInit?.hasLogin == false {
            found.append(
                """
                The guest gets no SSH key and no user data. A cloud image has no password, so nobody could log in to it. Add a key with \
                `ovm vm cloud-init set \(machine.name) --ssh-key FILE`.
                """)
        }
        notes = found.isEmpty ? nil : found
    }

    private static func explanation(of forgery: Forgery, _ position: Int, _ machine: VirtualMachineName) -> String {
        let command = "`ovm vm nic set \(machine) \(position)"
        let (deed, advice) =
            switch forgery {
            case .macAddress:
                ("frames from another MAC address", "If the guest has a bridge, an administrator can run \(command) --trusted`.")
            case .ipAddress:
                (
                    "packets from an IP address that it may not use",
                    "Correct the guest, or allow the address: \(command) --also-ip ADDRESS`."
                )
            case .dhcpAnswer: ("DHCP answers", "If the guest is a DHCP server, an administrator can run \(command) --trusted`.")
            case .routerAdvertisement:
                ("router advertisements", "If the guest is a router, an administrator can run \(command) --trusted`.")
            }
        return "The filter of interface \(position) has dropped \(deed). \(advice)"
    }
}

extension MachineInterfaceDocument {
    /// - Parameter isCustom: whether the vm.cfg connects the interface in its own way.
    fileprivate init(_ interface: InterfaceRequirement, of machine: VirtualMachine, isCustom: Bool, _ state: PoolView) {
        // The interfaces of a stored machine always have an address.
        let port = machine.port(interface.address ?? 0)
        let network = state.network(of: interface)
        let fixed = interface.settings.addresses.map { $0.routed(in: network) }
        let isRunning = machine.placement != nil
        self.init(mac: MACAddress(value: port.address).description, bridge: interface.bridge, rateKbps: interface.rate.count)
        addresses = fixed.map(\.description)
        gateways = fixed.compactMap(\.gateway).map(\.description)
        sharedAddresses = interface.settings.sharedAddresses.map(\.description)
        seenAddresses = port.seen.map(\.description)
        networkFirewall = (network?.firewall ?? []).map(\.description)
        dropped = isRunning ? port.dropped.map(\.rawValue) : []
        let isOpen = isCustom || isRunning && !port.isFiltered || state.formatVersion < NetworkLimits.format
        filter = isOpen ? "unprotected" : interface.settings.isTrusted ? "trusted" : "protected"
    }
}

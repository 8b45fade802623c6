import AgentCore
import APIDocuments
import MachineDrafts
import PoolModel
import PoolRequests
import PoolStateMachine
import PoolViews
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
            if wanted.unplugged == true || wanted.vlans?.isEmpty == false,
                try ConfigurationEdit.presentSettings(of: machine).interfaces.dropFirst(position).first?.isCustom == true
            {
                throw APIRefusal(
                    .conflict, cause: "The pool cannot unplug or tag an interface with its own `script`, `vifname` or `backend`.",
                    remedy: RemedyDocument(
                        "Remove that parameter first", command: "vm edit \(machine.name)", action: "vm-edit", target: machine.name.text))
            }
            return try await carryOut(.guest(.changeInterface(try NetworkValues.change(wanted, of: address))), request)
        }
        var rest = wanted
        rest.network = nil
        guard rest == ChangeInterfaceRequest() else {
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
        guard settings.interfaces.indices.contains(position) else {
            throw APIRefusal(PoolRefusal(.networkNotFound, .noSuchInterface(vm: machine.name, mac: "\(position)")))
        }
        (settings.interfaces[position].bridge, settings.interfaces[position].vlan) = (network, nil)
        let text = try ConfigurationEdit.edited { [settings] () throws(DomainConfigurationError) in try present.text(with: settings) }
        var change = try ConfigurationEdit.change(ChangeMachineRequest(configuration: text), of: machine, api.review).change
        // The agent moves only the ports that its own hook has connected.
        change.keepsDomain = !settings.interfaces[position].isCustom
        return change
    }

    func changeFirewall(_ request: APIRequest, _ wanted: ChangeFirewallRequest) async throws(APIRefusal) -> Reply<MachineDocument> {
        try await carryOut(.guest(.changeFirewall(try NetworkValues.change(wanted))), request)
    }

    func changeCloudInit(_ request: APIRequest, _ wanted: CloudInitRequest) async throws(APIRefusal) -> Reply<MachineDocument> {
        try NetworkValues.requireUsable(keys: wanted.keys)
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
            api.review.completeDocument(of: try state.machine(atPath: request.parameter("name")), state, usable: request.usable)
        }
    }

    func showAccountKeys(_ request: APIRequest) async throws(APIRefusal) -> Reply<AccountKeysDocument> {
        try await reads.answer(request, Self.keys(request))
    }

    func changeAccountKeys(_ request: APIRequest, _ wanted: ChangeKeysRequest) async throws(APIRefusal) -> Reply<AccountKeysDocument> {
        try NetworkValues.requireUsable(keys: wanted.add)
        let change = try NetworkValues.change(adding: try NetworkValues.keys(wanted.add), try NetworkValues.keys(wanted.remove))
        return try await writes.write(.account(try References.account(request), .changeKeys(change)), for: request, Self.keys(request))
    }

    private static func keys(_ request: APIRequest) -> View<AccountKeysDocument> {
        { state, _ throws(APIRefusal) in AccountKeysDocument(keys: try state.account(atPath: request.parameter("name")).keys) }
    }
}

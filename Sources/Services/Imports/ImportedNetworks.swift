import APIDocuments
import MachineDrafts
import PoolModel
import PoolRequests
import PoolStateMachine
import VMConfigFile

/// Puts the interfaces of an imported machine into networks of the pool. Two networks become one only if a mapping says so.
struct ImportedNetworks {
    private static let unnamed = "unnamed"

    private(set) var documents: [ImportedInterfaceDocument] = []
    private(set) var notes: [String] = []
    /// The refusal for the networks that still need a mapping.
    private(set) var obstacle: APIRefusal?
    /// The positions within `interfaces` of those that were not connected.
    private(set) var unplugged: [Int] = []

    /// The interfaces that have a network.
    var interfaces: [InterfaceConfiguration] {
        documents.compactMap { document in
            var interface = document.network.map(InterfaceConfiguration.init(bridge:))
            interface?.mac = document.mac.flatMap { MACAddress($0) }
            return interface
        }
    }

    init(of machine: PackagedMachine, _ choices: ImportChoices, by caller: Caller, _ state: PoolView) throws(APIRefusal) {
        let former = machine.interfaces.map { $0.network.isEmpty ? Self.unnamed : $0.network }
        let names = Set(former).sorted()
        var targets = try Self.targets(of: choices.wanted.networks ?? [], among: names, state)
        let offered = NetworkChoice(for: choices.group, by: caller, state)
        let options = offered.options
        for name in names where targets[name] == nil && options.contains(name) { targets[name] = name }
        if let name = names.first, names.count == 1, targets.isEmpty {
            // A machine from a template can get another network when it is made, and a disk image never had one.
            let mayGuess = options.count == 1 || choices.kind == .templateDisk || name == Self.unnamed
            do { targets[name] = mayGuess ? try offered.usual() : nil } catch { targets[name] = nil }
            if let target = targets[name], name != Self.unnamed { notes.append("The network \(APIRefusal.shown(name)) becomes \(target).") }
        }
        guard !targets.isEmpty || !options.isEmpty || names.isEmpty else {
            notes.append("The network interfaces are left out, because there is no network that the machine may use.")
            return
        }
        let isKept = choices.kind == .disk && choices.wanted.newIdentity != true
        let mayKeep = isKept && caller.role == .administrator
        for (interface, name) in zip(machine.interfaces, former) {
            let address = mayKeep ? interface.address.map { MACAddress(value: $0).description } : nil
            documents.append(ImportedInterfaceDocument(formerNetwork: name, network: targets[name], mac: address))
        }
        let mapped = machine.interfaces.indices.filter { targets[former[$0]] != nil }
        unplugged = mapped.indices.filter { machine.interfaces[mapped[$0]].isUnplugged }
        let result = choices.kind == .disk ? "so it is unplugged" : "but a machine from this template gets it plugged in"
        for (index, interface) in machine.interfaces.enumerated() where interface.isUnplugged {
            notes.append("Interface \(index) was not connected, \(result).")
        }
        if isKept, !mayKeep, machine.interfaces.contains(where: { $0.address != nil }) {
            notes.append("The interfaces get new MAC addresses, because only an administrator may keep them.")
        } else if isKept, machine.interfaces.contains(where: { $0.address == nil && !$0.network.isEmpty }) {
            notes.append("The package lacks MAC addresses, so these interfaces get new ones. The guest may then need new network settings.")
        }
        let missing = names.filter { targets[$0] == nil }
        guard !missing.isEmpty else { return }
        let (list, example) = (missing.prefix(16).map(APIRefusal.shown), options.first ?? "NETWORK")
        let choice = "The pool has: \(options.prefix(16).joined(separator: ", "))."
        let option = "--map-network \("\(missing[0])=\(example)".shellWord)"
        obstacle = APIRefusal(
            .conflict, cause: "These networks of the package need a network of the pool: \(list.joined(separator: ", ")).",
            remedy: RemedyDocument(text: "Map each of them. \(choice)", commandLine: "Map each of them, as in \(option). \(choice)"))
    }

    private static func targets(
        of mappings: [NetworkMappingRequest], among names: [String], _ state: PoolView
    ) throws(APIRefusal) -> [String: String] {
        var targets: [String: String] = [:]
        for mapping in mappings {
            guard names.contains(mapping.from) else {
                let list = names.prefix(16).map(APIRefusal.shown).joined(separator: ", ")
                throw APIRefusal(
                    .badRequest, cause: "The machine has no interface in the network \(APIRefusal.shown(mapping.from)).",
                    remedy: names.isEmpty ? "It has no interfaces, so omit the mapping." : "Map these networks instead: \(list).")
            }
            let target = try [InterfaceConfiguration]().moved(to: [mapping.to], state)[0].bridge ?? ""
            guard targets.updateValue(target, forKey: mapping.from) == nil else {
                throw APIRefusal(
                    .badRequest, cause: "The network \(APIRefusal.shown(mapping.from)) is mapped twice.", remedy: "Map each network once.")
            }
        }
        return targets
    }
}

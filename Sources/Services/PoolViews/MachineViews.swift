import PoolMessages
import APIDocuments
import MachineLifecycle
package import Placement
package import PoolModel
package import PoolRequests
package import PoolStateMachine
import VMConfigFile

extension MachineDocument {
    /// - Parameters:
    ///   - isComplete: whether to include the vm.cfg and the rules.
    ///   - borrowed: the facts about this machine in this state, if the caller has them.
    package init(_ machine: VirtualMachine, _ state: PoolView, isComplete: Bool, borrowed: BorrowedFacts? = nil) {
        let reason: Message? = if let borrowed { borrowed.blockedReason } else { state.blockedReason(toStarting: machine) }
        let sightings = state.sightings(of: machine)
        let (cause, blocked) = (machine.cause.shown, reason?.shown)
        self.init(
            name: machine.name.text, id: machine.id.number, uuid: machine.uuid.description, status: machine.status.rawValue,
            cause: cause.sentence, intent: machine.intent.rawValue,
            server: machine.placement.map { state.name(of: $0.server) }, epoch: machine.epoch.number,
            requirements: RequirementsDocument(machine.requirements), preferredServers: machine.preferredServers.map { state.name(of: $0) },
            tagCount: machine.tags.count, task: machine.task?.number, configuration: isComplete ? machine.configuration : nil,
            operations: state.allowedOperations(of: machine).map(\.rawValue),
            unmanagedDomains: sightings.isEmpty
                ? nil : sightings.map { UnmanagedDomainLocationDocument(server: $0.name.text, domain: $0.domain) },
            rules: isComplete ? state.rules(of: machine).map(\.definition.name.text) : nil,
            savedState: (machine.savedState ?? machine.placement?.savedState).map { SavedStateDocument($0, state) },
            suspendsTo: isComplete && machine.allowedOperations.contains(.suspend)
                ? state.suspensionTarget(of: machine).map { SavedStateDocument($0, state) } : nil,
            migration: machine.migration.map {
                MigrationDocument(
                    to: state.name(of: $0.target), isLive: $0.isLive, bandwidthMiB: $0.bandwidth,
                    maxPauseMilliseconds: $0.pauseLimit?.milliseconds)
            }, leftoversOn: machine.leftovers.isEmpty ? nil : machine.leftovers.map { state.name(of: $0.server) },
            autostart: machine.autostart.isOn, startOrder: machine.autostart.order,
            startDelaySeconds: Int(machine.autostart.delay.components.seconds), blockedReason: blocked?.sentence,
            isLocked: machine.isLocked, owner: state.ownerName(of: machine), group: state.groupName(of: machine)?.text)
        let guarded: [String] = machine.authors.lasting.words(of: .manager)
        setByManager = guarded.isEmpty ? nil : guarded
        limitFault = state.limitFault(of: machine)?.advice
        waitsForDisks = state.awaitedRepositories(of: machine).isEmpty ? nil : true
        protection = MachineProtectionDocument(machine, waitsForDisks: waitsForDisks == true, state)
        (bootedAt, hasNextStart) = (machine.bootedAt.map { APITime($0) }, machine.nextStart == nil ? nil : true)
        // Each change of a tag sends this document to the web pages, so it must stay small and cheap.
        if (1...256).contains(machine.tags.count) {
            let first = machine.tags.sorted { $0.key < $1.key }.prefix(16)
            tags = Dictionary(first.map { ($0.key.text, String(String.UnicodeScalarView($0.value.unicodeScalars.prefix(64)))) }) { $1 }
        }
        if isComplete {
            cpu = machine.requirements.processorMode.rawValue
            hiddenFeatures = state.hiddenFeatures(of: machine)
            processorGaps = state.processorGaps(of: machine)
            migrationTargets = state.migrationTargets(of: machine)
        }
        let known = machine.addresses
        addresses = known.isEmpty ? nil : known.map(\.description)
        let fixed = machine.requirements.interfaces.flatMap(\.settings.addresses)
        fixedAddresses = fixed.isEmpty ? nil : fixed.map(\.address.description)
        let reserved = machine.requirements.interfaces.flatMap { machine.reservedAddresses(of: $0) }
        reservedAddresses = reserved.isEmpty ? nil : reserved.map(\.description)
        sshUser = machine.cloudInit.flatMap { $0.keys.isEmpty ? nil : $0.user }
        (remedy, blockedRemedy) = (cause.remedy, blocked?.remedy)
    }
}

/// All that the short document of a machine takes from other objects. A new fact of that kind belongs here too, or lists show an old value.
package struct BorrowedFacts: Equatable, Sendable {
    /// Stands for the names of the servers.
    private let membersChangedAt: LogIndex
    private let owner: String?
    private let group: GroupName?
    private let operations: [MachineOperation]
    private let waitsForDisks: Bool
    fileprivate let blockedReason: Message?

    /// Nil if the machine has an unmanaged domain, or if no other server could take it after a failure.
    package init?(_ machine: VirtualMachine, _ state: PoolView) {
        guard state.sightings(of: machine).isEmpty, !state.awaitsSpare(machine) else { return nil }
        operations = state.allowedOperations(of: machine)
        waitsForDisks = !state.awaitedRepositories(of: machine).isEmpty
        blockedReason = state.blockedReason(toStarting: machine)
        membersChangedAt = state.membersChangedAt
        owner = state.ownerName(of: machine)
        group = state.groupName(of: machine)
    }
}

extension SavedStateDocument {
    init(_ savedState: SavedState, _ state: PoolView) {
        self.init(server: state.name(of: savedState.server), sharedRoot: savedState.root)
    }
}

extension RequirementsDocument {
    init(_ requirements: MachineRequirements) {
        self.init(
            domainType: requirements.domainType.rawValue, memoryMiB: requirements.memory.count, virtualCPUs: requirements.virtualCPUs,
            interfaces: requirements.interfaces.map {
                InterfaceDocument(bridge: $0.bridge, rateKbps: $0.rate.count, mac: $0.address.map { MACAddress(value: $0).description })
            },
            diskPaths: requirements.diskPaths.map { DomainConfigurationText.hidingAddressSecrets(in: $0) },
            newImageMiB: requirements.newImageSize.count,
            maximumMemoryMiB: requirements.maximumMemory.count, maximumVirtualCPUs: requirements.maximumVirtualCPUs,
            onPowerOff: requirements.endActions.onPowerOff.rawValue, onReboot: requirements.endActions.onReboot.rawValue,
            onCrash: requirements.endActions.onCrash?.rawValue ?? MachineEndActions.automaticWord)
        onWatchdog = requirements.endActions.onWatchdog?.rawValue
        devices = requirements.devices.isEmpty ? nil : requirements.devices
    }
}

extension ExplanationDocument {
    package init(_ machine: VirtualMachine, _ decision: PlacementDecision) {
        self.init(
            vm: machine.name.text,
            chosen: decision.chosen.flatMap { chosen in decision.verdicts.first { $0.server == chosen }?.name.text },
            servers: decision.verdicts.map { ServerExplanationDocument($0) })
    }
}

extension ServerExplanationDocument {
    package init(_ verdict: PlacementVerdict) {
        switch verdict.finding {
        case .score(let score):
            self.init(
                server: verdict.name.text, score: score.smallest,
                shares: SharesDocument(memory: score.memory, virtualCPUs: score.processors, network: score.network, disk: score.disk),
                refusal: nil,
                brokenRules: verdict.brokenRules.isEmpty
                    ? nil
                    : verdict.brokenRules.map {
                        BrokenRuleDocument(
                            rule: $0.rule?.text ?? "", message: "Choosing \(verdict.name) breaks \($0.breach.words).")
                    })
        case .refused(let refusal): self.init(server: verdict.name.text, refusal: refusal)
        }
    }

    /// Creates the explanation for a server that is not suitable.
    package init(server: String, refusal: PlacementRefusal) {
        self.init(
            server: server, score: nil, shares: nil,
            refusal: RefusalDocument(type: refusal.type.rawValue, message: "\(server) \(refusal.message.words)."))
    }
}

extension PoolView {
    /// Returns a server's name, also for a removed server.
    package func name(of server: ServerID) -> String { self.server(server)?.name.text ?? "server \(server)" }

    /// Finds the virtual machine that a path names, by its name or its UUID.
    package func machine(atPath text: String) throws(APIRefusal) -> VirtualMachine {
        guard let name = VirtualMachineName(text), let machine = machine(MachineReference.named(name)) else {
            throw .notFound("virtual machine", text, among: machines.map(\.name.text), list: .machines)
        }
        return machine
    }

    /// Finds the member that a path or a document names.
    package func server(atPath text: String) throws(APIRefusal) -> Server {
        guard let name = ServerName(text), let server = server(named: name) else {
            throw .notFound("server", text, among: activeServers.map(\.name.text), list: .servers)
        }
        return server
    }

    /// Finds the members with these names, in the given order.
    package func servers(named names: [String]) throws(APIRefusal) -> [ServerID] {
        var found: [ServerID] = []
        for name in names { found.append(try server(atPath: name).id) }
        return found
    }
}

extension VirtualMachine {
    /// The addresses of an interface, the most reliable ones first.
    package func addresses(of interface: InterfaceRequirement) -> [IPAddress] {
        ListChange(added: seenAddresses(of: interface)).applied(to: interface.settings.allAddresses)
    }

    /// Omits an address that the filter would drop now. The interface had it in a former network.
    func seenAddresses(of interface: InterfaceRequirement) -> [IPAddress] {
        guard let address = interface.address else { return [] }
        return port(address).seen.filter { seen in
            guard !interface.settings.isTrusted, let own = interface.settings.address(of: seen.version) else { return true }
            return own.address == seen
        }
    }

    /// The fixed addresses that the guest was not seen to use.
    func reservedAddresses(of interface: InterfaceRequirement) -> [IPAddress] {
        let seen = seenAddresses(of: interface)
        return interface.settings.addresses.map(\.address).filter { !seen.contains($0) }
    }

    /// The fixed addresses of all interfaces, then those that its guest was seen to use, then the shared ones.
    package var addresses: [IPAddress] {
        let interfaces = requirements.interfaces
        guard !ports.isEmpty || interfaces.contains(where: { $0.settings != InterfaceSettings() }) else { return [] }
        let (fixed, shared) = (interfaces.flatMap(\.settings.addresses).map(\.address), interfaces.flatMap(\.settings.sharedAddresses))
        return ListChange(added: interfaces.flatMap { seenAddresses(of: $0) } + shared).applied(to: fixed)
    }
}

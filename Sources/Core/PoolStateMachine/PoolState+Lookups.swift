package import MachineLifecycle
package import Placement
package import PoolModel

// Other modules read the subjects through these members. The subjects describe those that have no comment here.
extension PoolState {
    // MARK: Servers

    package var servers: [ServerID: Server] { serverTable.all }
    /// The servers that were not removed, by number.
    package var activeServers: [Server] { serverTable.active }
    package var nextServer: UInt64 { serverTable.nextNumber }
    package var membersChangedAt: LogIndex { serverTable.membersChangedAt }
    package var tokens: [TokenID: StoredToken] { joinTokens.tokens }
    var directory: ServerDirectory { serverTable.directory }

    package func server(named name: ServerName) -> Server? { serverTable.server(named: name) }
    package func member(_ reference: MemberReference) -> Server? { serverTable.member(reference) }
    package func death(ofBoot boot: UniqueIdentifier) -> DeathDeclaration? { serverTable.death(ofBoot: boot) }
    package func sightings(of machine: VirtualMachineID) -> [MachineSighting] { serverTable.sightings(of: machine) }

    /// The memory reserved on a server beyond what it has for virtual machines. Zero if the memory suffices or is unknown.
    ///
    /// Starts and resizes never cause this. It happens only if a server loses memory while machines run there.
    package func overcommittedMemory(on id: ServerID) -> Mebibytes {
        guard let facts = servers[id]?.facts else { return .zero }
        return usedMemory(on: id) - facts.capacity
    }

    // MARK: Machines

    package var nextMachine: UInt64 { machines.nextNumber }
    package var diskClaims: DiskClaimTable { machines.claims }

    package func machine(named name: VirtualMachineName) -> VirtualMachine? { machines.machine(named: name) }
    package func machines(of group: GroupID) -> [VirtualMachineID] { machines.of(group) }
    package func machines(comingTo server: ServerID) -> [VirtualMachineID] { machines.coming(to: server) }
    package func machines(leavingLeftoversOn server: ServerID) -> [VirtualMachineID] { machines.leavingLeftovers(on: server) }
    package func savedStatesToRemove(by server: ServerID) -> [VirtualMachine] { machines.savedStatesToRemove(by: server) }

    /// The virtual machine with this UUID.
    package func machine(withUUID uuid: UniqueIdentifier) -> VirtualMachine? { machines.withUUID(uuid).flatMap { machines[$0] } }

    /// The virtual machines that have this name in their configuration but another name in the pool, by number.
    package func machines(configuredAs name: String) -> [VirtualMachineID] { machines.configured(as: name) }

    /// The machines placed on a server, by number.
    package func machines(on server: ServerID) -> [VirtualMachineID] { machines.on(server) }

    /// The virtual machines by name.
    package var machinesInOrder: [VirtualMachine] { machines.stored.sorted { $0.machine.name < $1.machine.name }.map(\.machine) }

    /// The resources reserved on a server: for placed machines, incoming migrations and leftovers of migrations.
    package func reservations(on server: ServerID) -> ServerReservations { machines.reservations(on: server) }

    /// The size of all tags of the pool, in bytes of keys and values.
    package var totalTagBytes: Int { machines.tagBytes }

    /// The machine that a request names. Nil if it does not exist.
    package func machine(_ reference: MachineReference) -> VirtualMachine? {
        switch reference {
        case .numbered(let id): machines[id]
        case .named(let name): machines.withNameOrUUID(name).flatMap { machines[$0] }
        }
    }

    /// The machines that wait for an automatic start, and those whose automatic start is under way, by their start order.
    package var awaitedStarts: [Int: Set<VirtualMachineID>] { machines.awaited }

    /// The operations that are possible now, by the machine's status, its lock and its unmanaged domains.
    ///
    /// The status can be reset at other times too, so that a command for many machines succeeds. But that changes only an Error.
    package func allowedOperations(of machine: VirtualMachine) -> [MachineOperation] {
        let allowed = machine.allowedOperations.filter { operation in
            (!machine.isLocked || operation.isAllowedUnderLock)
                && (operation != .resetStatus || machine.status == .error || repository(outdating: machine.id) != nil)
        }
        guard serverTable.unmanagedDomainServers[machine.id] != nil else { return allowed }
        return allowed.filter { !$0.needsSoleDomain }
    }

    /// The server that shows a console of a machine, and the placement to name in the request. Nil if there is no such console. The log
    /// outlives the domain, so only a machine that has never run has none.
    package func consolePlace(of machine: VirtualMachine, _ kind: ConsoleKind) -> (server: ServerID, epoch: PlacementEpoch)? {
        if let placement = machine.placement { return (placement.server, placement.epoch) }
        guard kind == .log, let server = machine.lastServer else { return nil }
        return (server, machine.epoch)
    }

    /// The deleted machines and the times of their deletion, as far back as the events go.
    package var machineDeletions: [VirtualMachineID: PoolTime] {
        var times: [VirtualMachineID: PoolTime] = [:]
        for event in events.events where event.kind == PoolEventKind.machineDeleted.rawValue {
            if let machine = event.subject?.machine { times[machine] = event.time }
        }
        return times
    }

    /// The digest of a configuration text. A device change contains the digest of the text that it was made from.
    package static func digest(ofConfiguration text: String) -> UInt64 {
        var digest = StateDigest()
        digest.add(text)
        return digest.result
    }

    /// The digest of a machine's configuration: the text, and the values that the pool keeps beside it.
    package static func digest(ofConfigurationOf machine: VirtualMachine) -> UInt64 {
        var digest = StateDigest()
        digest.add(machine.configuration)
        let needs = machine.requirements
        for amount in [needs.memory.count, needs.maximumMemory.count, needs.virtualCPUs, needs.maximumVirtualCPUs] { digest.add(amount) }
        if let saved = machine.nextStart {
            for amount in [saved.requirements.memory.count, saved.requirements.virtualCPUs] { digest.add(amount) }
            digest.add(saved.configuration)
        }
        return digest.result
    }

    // MARK: Placing

    var placer: MachinePlacer { MachinePlacer(self) }

    package func decidePlacement(
        for machine: VirtualMachine, without: [ServerID] = [], memory: Mebibytes? = nil, virtualCPUs: Int? = nil
    ) -> PlacementDecision {
        placer.decidePlacement(for: machine, without: without, memory: memory, virtualCPUs: virtualCPUs)
    }

    package func outlook(ofStarting machine: VirtualMachine, planned: [ServerID: Int] = [:]) -> StartOutlook {
        placer.outlook(ofStarting: machine, planned: planned)
    }

    package func blockedReason(toStarting machine: VirtualMachine, seenBy visibility: Visibility = .everything) -> Message? {
        // Lists ask for each machine, and few machines wait.
        machine.awaitedStart == nil ? nil : placer.blockedReason(toStarting: machine, seenBy: visibility)
    }

    package func migrationOutlook(of machine: VirtualMachine, to target: ServerID?, _ carriage: DiskCarriage = .none) -> MigrationOutlook? {
        placer.migrationOutlook(of: machine, to: target, carriage)
    }

    package func suspensionTarget(of machine: VirtualMachine) -> SavedState? { placer.suspensionTarget(of: machine) }

    // MARK: Protection

    package var protection: ProtectionReview { ProtectionReview(self) }
    package var leaseTerms: LeaseTerms? { protection.terms }

    package func protectedMachines(on server: ServerID) -> [VirtualMachineID] { protection.machines(on: server) }
    package func holderReport(of server: ServerID, _ report: HolderReport) -> PoolCommand? { protection.command(for: report, of: server) }
    package func canProtect(on server: ServerID) -> Bool { servers[server].map { protection.obstacle(on: $0) == nil } ?? false }
    package func wouldProtect(_ machine: VirtualMachine) -> Bool { protection.wouldProtect(machine) }

    // MARK: Rules

    package var rules: [RuleID: Rule] { ruleTable.rules }
    package var rulesInOrder: [Rule] { ruleTable.rulesInOrder }

    package func rule(named name: RuleName) -> Rule? { ruleTable.rule(named: name) }
    package func rule(_ reference: RuleReference) -> Rule? { ruleTable.rule(reference) }
    package func rules(of machine: VirtualMachine) -> [Rule] { ruleTable.rules(of: machine, machines) }
    package func members(of definition: RuleDefinition) -> [VirtualMachine] { machines.members(of: definition) }
    package func placedMembers(of definition: RuleDefinition) -> [ServerID: [VirtualMachineID]] {
        machines.placedMembers(of: definition, in: .all, RuleScopes(self))
    }
    package func breaches(of definition: RuleDefinition) -> [(server: ServerID, machines: [VirtualMachineID])] {
        machines.breaches(of: definition, RuleScopes(self))
    }

    func placementRules(of machine: VirtualMachine) -> [PlacementRule] { ruleTable.placementRules(of: machine, machines, RuleScopes(self)) }

    // MARK: Accounts

    package var accounts: [AccountID: Account] { accountTable.accounts }
    package var groups: [GroupID: AccountGroup] { accountTable.groups }

    package func account(withToken digest: SHA256Digest) -> (account: Account, token: AccountToken)? {
        accountTable.account(withToken: digest)
    }
    package func account(withCertificateKey key: SHA256Digest) -> Account? { accountTable.account(withCertificateKey: key) }
    package func account(withIdentity identity: ExternalIdentity) -> Account? { accountTable.account(withIdentity: identity) }
    package func account(named name: String) -> Account? { accountTable.account(named: name) }
    package func group(named name: GroupName) -> AccountGroup? { accountTable.group(named: name) }
    package func members(of group: GroupID) -> [Account] { accountTable.members(of: group) }
    package func usage(of group: GroupID) -> (memory: Mebibytes, virtualCPUs: Int) {
        machines.usage(of: group, without: nil, QuotaMemory(context))
    }

    func checkQuota(of machine: VirtualMachine, needing new: MachineRequirements, insteadOf former: MachineRequirements? = nil)
        throws(Refused)
    {
        try accountTable.checkQuota(of: machine, needing: new, insteadOf: former, machines, QuotaMemory(context))
    }

    func checkQuota(of group: GroupID?, for added: Mebibytes) throws(Refused) {
        try accountTable.checkQuota(of: group, for: added, machines, volumes, at: poolTime)
    }

    // MARK: Storage

    package var repositories: [RepositoryID: Repository] { storage.repositories }
    package var volumes: VolumeTable { storage.volumes }
    package var templates: [TemplateID: Template] { storage.templates }
    package var storageJobs: [TaskID: StorageJob] { storage.jobs }

    package func storageJobs(on server: ServerID) -> [StorageJob] { storage.jobs(on: server) }
    package func repository(_ reference: RepositoryReference) -> Repository? { storage.repository(reference) }
    package func servers(seeing repository: Repository) -> [Server] { serverTable.servers(seeing: repository) }
    package func space(of repository: Repository) -> RepositorySpace? { RepositoryRoom(storage, serverTable).space(of: repository) }
    package func volume(_ reference: VolumeReference) -> Volume? { storage.volume(reference) }
    package func volumes(of machine: VirtualMachine) -> [Volume] { storage.volumes(of: machine) }
    package func path(of volume: Volume) -> String { storage.path(of: volume) }
    package func machines(having volume: Volume) -> [VirtualMachineID] { storage.machines(having: volume, in: machines) }
    package func template(_ reference: TemplateReference) -> Template? { storage.template(reference) }
    package func template(having volume: Volume) -> Template? { storage.template(having: volume) }

    // MARK: History

    package var tasks: [TaskID: PoolTask] { context.tasks }
    package var events: EventHistory { context.events }
    package var requests: [ServerID: RequestHistory] { ledger.requests }

    /// The tasks, newest first.
    package var tasksInOrder: [PoolTask] { tasks.values.sorted { $0.id > $1.id } }
}

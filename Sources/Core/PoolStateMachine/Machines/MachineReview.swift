import MachineLifecycle
import PoolModel
import VMConfigFile

/// The one review of a virtual machine's settings. A creation, an edit and a change of a device all pass it, so none can skip a check.
/// The lock and the owner of a machine are checked before, for every request.
///
/// It looks only at what a command adds. A machine keeps what somebody with more rights has chosen before.
///
/// A review has a copy of the state. It must be gone before the state changes, or the change would copy the tables.
struct MachineReview {
    /// The result of a review.
    struct Approval {
        /// The requirements, with the addresses of each interface.
        var requirements: MachineRequirements
        /// The new value of `MachineTable.lastAddress`.
        let lastAddress: UInt64
    }

    private let state: PoolState

    init(_ state: PoolState) { self.state = state }

    /// - Parameters:
    ///   - machine: the machine after the command.
    ///   - former: the machine before the command. Nil for a new one.
    ///   - hostSettings: the added settings that can reach the server. Nil if nobody has looked for them.
    ///   - plan: the volumes that the command creates.
    func approve(
        _ machine: VirtualMachine, replacing former: VirtualMachine?, hostSettings: [HostSetting]?, creating plan: [PlannedVolume] = []
    ) throws(Refused) -> Approval {
        try checkText(of: machine, replacing: former)
        if let former { try AuthorReview(state)?.check(machine, replacing: former, createsDisks: !plan.isEmpty) }
        _ = try ListChange().applied(toRules: machine.firewall)
        try Self.check(machine.requirements)
        try checkProcessors(of: machine.requirements, replacing: former?.requirements, creating: plan)
        try checkAutostart(machine.autostart, insteadOf: former?.autostart ?? AutostartSettings())
        let disks = machine.requirements.disks.added(to: former?.requirements.disks ?? [])
        try HostAccessReview(state).requireAccess(to: hostSettings, disks, creating: plan)
        try checkKernel(of: machine, replacing: former)
        try HostAccessReview(state).requireOwnGroup(of: disks, for: machine)
        try requireOnce(disks, in: machine)
        if !machine.requirements.devices.isEmpty { try PassthroughReview(of: machine, state).approve(replacing: former) }
        let known = former?.requirements.interfaces.map(\.address) ?? []
        try checkAddresses(of: machine, besides: known)
        // The pool starts such a machine by itself, and then asks for no quota.
        if machine.waitsForStart { try state.checkQuota(of: machine, needing: machine.requirements, insteadOf: former?.requirements) }
        var approval = addingAddresses(to: machine.requirements, keeping: known)
        approval.requirements.interfaces = try InterfaceReview(of: machine, state).complete(approval.requirements.interfaces)
        return approval
    }

    /// The guest of the self-test would show a user the server's kernel and its options. It is no host setting, because a restore of
    /// that guest must need no confirmation.
    private func checkKernel(of machine: VirtualMachine, replacing former: VirtualMachine?) throws(Refused) {
        func isTestGuest(_ text: String) -> Bool {
            guard text.contains(bytes: Array("kernel".utf8)) else { return false }
            do { return try DomainConfigurationText.parse(text, file: "vm.cfg").settings.kernel == XenFile.selfTestKernel } catch {
                return false
            }
        }
        guard state.presentAuthor == .user, isTestGuest(machine.configuration), !isTestGuest(former?.configuration ?? "") else { return }
        try HostAccessReview(state).requireAccess(to: [.key("kernel")], [])
    }

    /// A stored machine keeps its number, also through a backup or an adoption. So it can still be changed and restored.
    private func checkProcessors(
        of new: MachineRequirements, replacing former: MachineRequirements?, creating plan: [PlannedVolume]
    ) throws(Refused) {
        let count: Int = max(new.virtualCPUs, new.maximumVirtualCPUs)
        guard new.domainType != .pv, count > PoolLimits.hardwareVirtualCPUs, state.context.decides(by: .typeLimitsProcessors) else {
            return
        }
        if let former, former.domainType != .pv, count <= max(former.virtualCPUs, former.maximumVirtualCPUs) { return }
        for planned in plan where former == nil {
            switch planned.origin {
            case .backup, .adopted: return
            default: break
            }
        }
        throw Refused(
            .invalidValue,
            .processorsAboveLimitOfType(type: new.domainType, limit: PoolLimits.hardwareVirtualCPUs, virtualCPUs: count))
    }

    /// A guest takes two devices for two disks, and damages the data if it writes to one of them. `ClaimReview` finds new links.
    private func requireOnce(_ added: [MachineDisk], in machine: VirtualMachine) throws(Refused) {
        guard !added.isEmpty else { return }
        // The claims of a stopped machine may name links that have changed since.
        let claims = state.diskClaims[machine.id].filter { !$0.parts.isEmpty }
        var accesses: [String: [DiskAccess]] = [:]
        for disk in machine.requirements.disks {
            let files = claims.first { $0.path == disk.path }?.files ?? []
            for file in Set(files + [StoragePath.normalized(disk.path)]) { accesses[file, default: []].append(disk.access) }
        }
        for disk in added {
            guard let found = accesses[StoragePath.normalized(disk.path)], found.count > 1, found.contains(where: \.isWritten) else {
                continue
            }
            throw Refused(.invalidValue, .diskUsedTwice(vm: machine.name, path: disk.path))
        }
    }

    /// Checks the vm.cfg and the cloud-init settings.
    func checkText(of machine: VirtualMachine, replacing former: VirtualMachine?) throws(Refused) {
        if let settings = machine.cloudInit, settings != former?.cloudInit, let fault = settings.fault {
            throw Refused(.invalidValue, fault)
        }
        guard machine.configuration.utf8.count <= PoolLimits.configurationBytes else {
            throw Refused(.invalidValue, .configurationTooLong(limit: PoolLimits.configurationBytes))
        }
        let added = machine.textBytes - (former?.textBytes ?? 0)
        guard added > 0 else { return }
        // All texts together must fit into a snapshot.
        guard state.machines.configurationBytes + added <= PoolLimits.allConfigurationBytes else {
            throw Refused(.tooManyMachines, .configurationsTooLarge(limit: PoolLimits.allConfigurationBytes >> 20))
        }
        try TenantShares(state)?.checkText(adding: added, for: Tenant(owner: machine.owner, group: machine.group))
    }

    /// An early order and a delay hold back the machines of all groups after a power cut.
    private func checkAutostart(_ new: AutostartSettings, insteadOf former: AutostartSettings) throws(Refused) {
        try check(new)
        let usual = AutostartSettings().order
        guard new.order < min(former.order, usual) || new.delay > former.delay, state.role(of: state.context.principal) == .user else {
            return
        }
        throw Refused(.notAllowed, .earlyStartNeedsManager(order: usual))
    }

    private func check(_ autostart: AutostartSettings) throws(Refused) {
        guard PoolLimits.startOrders.contains(autostart.order) else {
            throw Refused(.invalidValue, .startOrderOutOfRange(order: autostart.order))
        }
        let (delay, longest) = (autostart.delay.components, PoolLimits.startDelaySeconds.upperBound)
        guard delay.attoseconds == 0, (0...longest).contains(Int(clamping: delay.seconds)) else {
            throw Refused(.invalidValue, .startDelayOutOfRange(limit: longest))
        }
    }

    static func check(_ requirements: MachineRequirements) throws(Refused) {
        guard (1...PoolLimits.memoryMebibytes).contains(requirements.memory.count) else {
            throw Refused(.invalidValue, .memoryOutOfRange(limit: PoolLimits.memoryMebibytes / 1_048_576, memory: requirements.memory))
        }
        guard (1...PoolLimits.virtualCPUs).contains(requirements.virtualCPUs) else {
            throw Refused(.invalidValue, .processorsOutOfRange(limit: PoolLimits.virtualCPUs, virtualCPUs: requirements.virtualCPUs))
        }
        guard requirements.disks.count <= PoolLimits.diskPaths, requirements.interfaces.count <= PoolLimits.interfaces else {
            throw Refused(
                .invalidValue,
                requirements.disks.count > PoolLimits.diskPaths
                    ? .tooManyDisks(limit: PoolLimits.diskPaths) : .tooManyInterfaces(limit: PoolLimits.interfaces))
        }
        guard requirements.disks.allSatisfy({ $0.path.utf8.count <= PoolLimits.pathBytes }) else {
            throw Refused(.invalidValue, .diskPathTooLong(limit: PoolLimits.pathBytes))
        }
        guard requirements.interfaces.allSatisfy({ $0.bridge.utf8.count <= PoolLimits.factBytes }) else {
            throw Refused(.invalidValue, .bridgeNameTooLong(limit: PoolLimits.factBytes))
        }
        guard requirements.interfaces.allSatisfy({ $0.rate.count <= PoolLimits.interfaceRate }) else {
            throw Refused(.invalidValue, .rateTooHigh)
        }
    }

    /// Refuses a new configuration that was made from an older one.
    static func checkBasis(of change: ConfigurationChange, _ machine: VirtualMachine) throws(Refused) {
        guard change.basis == PoolState.digest(ofConfigurationOf: machine) else {
            throw Refused(.changedMeanwhile, .configurationChangedMeanwhile(vm: machine.name))
        }
    }

    /// Refuses a new configuration that the domain or the saved memory of a machine does not fit.
    ///
    /// - Parameter interfaces: those of the new configuration, with their addresses.
    func checkDomain(of machine: VirtualMachine, for change: ConfigurationChange, _ interfaces: [InterfaceRequirement])
        throws(Refused)
    {
        try machine.requireDevicesAtRest(before: nil)
        guard machine.placement != nil || machine.savedState != nil else { return }
        var kept = change.requirements
        kept.interfaces = interfaces
        // The server moves a port to another bridge without the hypervisor.
        for (index, former) in zip(interfaces.indices, machine.requirements.interfaces) {
            kept.interfaces[index].bridge = former.bridge
            kept.interfaces[index].settings = former.settings
        }
        kept.endActions = machine.requirements.endActions
        guard change.keepsDomain, kept == machine.requirements else {
            throw Refused(.machineStateForbids, .changeNeedsPowerOff(vm: machine.name, status: machine.status))
        }
        guard interfaces != machine.requirements.interfaces else { return }
        kept.interfaces = interfaces
        try DeviceReview(state).checkNewNetworks(of: machine.id, needing: kept)
    }

    // MARK: MAC addresses

    private func checkAddresses(of machine: VirtualMachine, besides known: [UInt64?]) throws(Refused) {
        var seen: Set<UInt64> = []
        for address in machine.requirements.interfaces.compactMap(\.address) {
            let text = AddressCounter.text(of: address)
            guard seen.insert(address).inserted else {
                throw Refused(.invalidValue, .addressUsedTwice(address: text))
            }
            guard !known.contains(address) else { continue }
            guard address != 0, address >> 48 == 0, address >> 40 & 1 == 0 else {
                throw Refused(.invalidValue, .addressInvalid(address: text))
            }
            // This comes before the search, so a user cannot find out the addresses of other groups.
            guard state.mayReachHosts(state.context.principal) else {
                throw Refused(.administratorNeeded, .addressNeedsAdministrator(address: text))
            }
            guard let other = state.machines.withAddress(address).first.flatMap({ state.machines[$0] }) else { continue }
            throw Refused(.invalidValue, .addressTaken(vm: other.name, address: text))
        }
    }

    /// An interface without an address keeps the one that its position had. Otherwise it gets a new one.
    private func addingAddresses(to requirements: MachineRequirements, keeping known: [UInt64?]) -> Approval {
        var counter = AddressCounter(of: state.pool?.pool, after: state.machines.lastAddress)
        let given = requirements.interfaces.compactMap(\.address)
        var complete = requirements
        for (position, interface) in requirements.interfaces.enumerated() where interface.address == nil {
            let kept = known.dropFirst(position).first?.flatMap { given.contains($0) ? nil : $0 }
            complete.interfaces[position].address = kept ?? counter.next { given.contains($0) || !state.machines.withAddress($0).isEmpty }
        }
        return Approval(requirements: complete, lastAddress: counter.last)
    }
}

extension DeviceChange {
    /// The change with the addresses that the review gave out. The address of a new interface is also its name for the hypervisor.
    func completed(by approval: MachineReview.Approval) -> DeviceChange {
        var operation = operation
        if operation.kind == .attachInterface, interfaces.last?.address == nil, let address = approval.requirements.interfaces.last?.address
        {
            let text = AddressCounter.text(of: address)
            operation = DeviceOperation(.attachInterface, device: text, element: "mac=\(text),\(operation.element)")
        }
        return DeviceChange(
            operation, basis: basis, configuration: configuration, interfaces: approval.requirements.interfaces, disks: disks,
            hostSettings: hostSettings)
    }
}

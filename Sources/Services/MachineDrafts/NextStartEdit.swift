package import APIDocuments
package import PoolModel
package import PoolRequests
import PoolStateMachine
package import VMConfigFile

/// Divides a change of a machine into the part that takes effect now, and the part that is saved for its next start.
package struct NextStartEdit {
    /// The request without the values that are saved.
    package let now: ChangeMachineRequest
    /// Nil leaves the saved change as it is.
    package let later: NextStartRequest?

    package init(_ wanted: ChangeMachineRequest, of machine: VirtualMachine, _ review: HypervisorReview) throws(APIRefusal) {
        let isDiscarded = wanted.discardNextStart == true
        var resized = machine
        if wanted.atNextStart != true {
            resized.nextStart = machine.nextStart(afterResizeTo: wanted.memoryMiB.map { Mebibytes($0) }, wanted.virtualCPUs)
        }
        let saved = isDiscarded ? nil : resized.withSavedDevices
        var isSaving = wanted.atNextStart == true
        if case .off = machine.phase, saved == nil { isSaving = false }
        guard isSaving || saved != nil && wanted.changesConfiguration else {
            (now, later) = (wanted, isDiscarded ? .discard : nil)
            return
        }
        guard isSaving || wanted.configuration == nil else { throw APIRefusal(.conflict, Message.savedChangeExists(vm: machine.name)) }
        let basis = PoolState.digest(ofConfigurationOf: machine)
        guard wanted.configurationVersion.map({ UInt64($0, radix: 16) == basis }) ?? true else {
            throw APIRefusal(PoolRefusal(.changedMeanwhile, .configurationChangedMeanwhile(vm: machine.name)))
        }

        // The saved vm.cfg gets the whole request, so that the next start undoes nothing.
        var future = saved ?? machine
        (future.phase, future.nextStart) = (.off(.stopped), nil)
        let (change, read) = try ConfigurationEdit.change(Self.completed(wanted, for: future), of: future, review)
        let present = try ConfigurationEdit.presentSettings(of: machine)
        var settings = read.settings
        settings.writeOutAddresses(machine.requirements.interfaces.map(\.address))
        var devices = present
        if let system = settings.system, system != present.system { devices.use(system) }
        let keepsDevices = settings.disks == devices.disks && settings.interfaces == devices.interfaces
        let hasWaitingLimits: Bool = settings.limits != (wanted.limits?.applied(to: present.limits) ?? present.limits)
        guard hasWaitingLimits || !settings.buildsSameDomain(as: present) else {
            // Nothing needs a new domain any more.
            (now, later) = (wanted, machine.nextStart == nil ? nil : .discard)
            return
        }
        now = isSaving ? Self.withoutSavedValues(wanted) : wanted
        let whole = ConfigurationChange(
            basis: basis, configuration: change.configuration, requirements: change.requirements, keepsDomain: false,
            hostSettings: change.hostSettings)
        later = keepsDevices ? .save(whole) : .saveWithDevices(whole)
    }

    /// Adds the change of one device to the saved change. Nil if the machine is off and has none, so that nothing has to wait.
    package static func saving(_ edit: DeviceEdit, of machine: VirtualMachine, _ review: HypervisorReview) throws(APIRefusal)
        -> MachineChange?
    {
        if case .off = machine.phase, machine.nextStart == nil { return nil }
        let future = machine.withSavedDevices ?? machine
        let former = try ConfigurationEdit.presentConfiguration(of: future)
        var wanted = ChangeMachineRequest()
        wanted.atNextStart = true
        do throws(DeviceEditRefusal) {
            wanted.configuration = try former.edited(by: edit, addresses: future.requirements.interfaces.map(\.address)).text
        } catch {
            throw APIRefusal(error)
        }
        var change = MachineChange()
        change.nextStart = try NextStartEdit(wanted, of: machine, review).later
        return change
    }

    /// Adds the limits that follow from a new size.
    private static func completed(_ wanted: ChangeMachineRequest, for future: VirtualMachine) -> ChangeMachineRequest {
        var (complete, needs) = (wanted, future.requirements)
        needs.resize(memory: wanted.memoryMiB.map { Mebibytes($0) }, virtualCPUs: wanted.virtualCPUs, followsDown: true)
        complete.configurationVersion = nil
        if wanted.memoryMiB != nil { complete.maximumMemoryMiB = wanted.maximumMemoryMiB ?? needs.maximumMemory.count }
        if wanted.virtualCPUs != nil { complete.maximumVirtualCPUs = wanted.maximumVirtualCPUs ?? needs.maximumVirtualCPUs }
        return complete
    }

    private static func withoutSavedValues(_ wanted: ChangeMachineRequest) -> ChangeMachineRequest {
        var rest = wanted
        rest.memoryMiB = nil
        rest.virtualCPUs = nil
        rest.maximumMemoryMiB = nil
        rest.maximumVirtualCPUs = nil
        rest.devices = nil
        rest.bootOrder = nil
        rest.cpu = nil
        rest.display = nil
        rest.firmware = nil
        rest.os = nil
        rest.configuration = nil
        rest.configurationVersion = nil
        return rest
    }
}

extension NextStartDocument {
    /// Nil if the machine has no saved change, or if this agent cannot read it.
    init?(_ machine: VirtualMachine) {
        guard let later = machine.withSavedDevices else { return nil }
        do throws(DomainConfigurationError) {
            let read = try DomainConfigurationText.parse(later.configuration, file: "vm.cfg")
            let needs = later.requirements
            self.init(
                memoryMiB: needs.memory.count, virtualCPUs: needs.virtualCPUs, maximumMemoryMiB: needs.maximumMemory.count,
                maximumVirtualCPUs: needs.maximumVirtualCPUs, asksForDisplay: read.settings.asksForDisplay,
                configuration: try read.setting(read.edits(for: KeptValues(later, hasUUID: false))))
            disks = read.settings.disks.map { MachineDiskDocument($0) }
            networks = needs.interfaces.map(\.bridge)
            devices = needs.devices.isEmpty ? nil : needs.devices
            bootOrder = read.settings.boot
            cpu = needs.processorMode.rawValue
            firmware = read.settings.firmware?.rawValue
            os = read.settings.system?.rawValue
            warnings = read.warnings.isEmpty ? nil : read.warnings.map { ConfigurationWarningDocument($0) }
        } catch {
            return nil
        }
    }
}

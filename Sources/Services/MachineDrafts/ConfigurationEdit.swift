import AgentCore
import AgentPorts
package import APIDocuments
package import PoolModel
package import PoolRequests
import PoolStateMachine
package import VMConfigFile

/// Changes of the vm.cfg of a virtual machine.
package enum ConfigurationEdit {
    static let bootLetters = "acdn"
    /// The action after a crash. The other actions of xl are accepted in a vm.cfg only, with a warning.
    static let crashActions = MachineEndActions.crashWords
    package static let descriptionBytes = 1_024

    package static func configurationVersion(of machine: VirtualMachine) -> String {
        String(PoolState.digest(ofConfigurationOf: machine), radix: 16)
    }

    package static func check(_ wanted: ChangeMachineRequest) throws(APIRefusal) {
        if let count = wanted.maximumMemoryMiB { _ = try RequestValues.memory(count, "maximum memory") }
        if let count = wanted.maximumVirtualCPUs {
            try RequestValues.check(count, "A virtual machine can have", 1...PoolLimits.virtualCPUs, "virtual CPUs")
        }
        if let order = wanted.bootOrder { try checkBootOrder(order) }
        if let action = wanted.onCrash, !crashActions.contains(action) {
            throw .badField("onCrash", action, expected: "one of \(crashActions.joined(separator: ", "))")
        }
        if let text = wanted.description { try checkDescription(text) }
        if let limits: LimitsDocument = wanted.limits { try check(limits) }
        guard let version = wanted.configurationVersion, UInt64(version, radix: 16) == nil else { return }
        throw .badField("configurationVersion", version, expected: "the version that GET /v1/vms/{name} returns")
    }

    private static func check(_ limits: LimitsDocument) throws(APIRefusal) {
        for kind in limits.kinds {
            guard let value: Int = limits[kind], value != 0, !kind.range.contains(value) else { continue }
            throw .badValue("limit `\(kind.rawValue)`", "\(value)", expected: MachineReading.expectedValue(of: kind))
        }
    }

    package static func checkBootOrder(_ order: String) throws(APIRefusal) {
        guard (1...4).contains(order.utf8.count), order.allSatisfy({ bootLetters.contains($0) }) else {
            throw .badValue(
                "boot order", order, expected: "1 to 4 letters, one for each device to boot from: c for disk, d for CD, n for network")
        }
    }

    package static func checkDescription(_ text: String) throws(APIRefusal) {
        guard text.utf8.count <= descriptionBytes else {
            throw APIRefusal(
                .tooLarge, cause: "A description can have at most \(descriptionBytes) bytes, but this one has \(text.utf8.count).",
                remedy: "Shorten the description.")
        }
        guard !text.unicodeScalars.contains(where: { $0.value < 0x20 || $0.value == 0x7F }) else {
            throw APIRefusal(
                .badRequest, cause: "The description contains a line break, a tab or another control character.",
                remedy: "Use one line of plain text.")
        }
    }

    package static func change(
        _ wanted: ChangeMachineRequest, of machine: VirtualMachine, _ review: HypervisorReview
    ) throws(APIRefusal) -> (change: ConfigurationChange, read: DomainConfiguration) {
        let former = try presentConfiguration(of: machine)
        var base = former
        if let given = wanted.configuration {
            base = try MachineReading.parse(given)
            try checkIdentity(of: base.settings, machine, former.settings)
        }
        if let limits: LimitsDocument = wanted.limits {
            let result: MachineLimits = limits.applied(to: base.settings.limits)
            base = try MachineReading.parse(
                try edited { () throws(DomainConfigurationError) in try base.setting(limits.kinds, to: result) })
        }
        let edits = edits(wanted, of: machine, base.settings)
        let removed: Set<String> = wanted.onCrash == MachineEndActions.automaticWord ? ["on_crash"] : []
        let hardware = try HardwareChoice(firmware: wanted.firmware, os: wanted.os, devices: wanted.devices, cpu: wanted.cpu)
        let text = try hardware.applied(
            to: try edited { () throws(DomainConfigurationError) in try base.setting(edits, removing: removed) })
        try checkMaximum(wanted, of: machine)
        let new = text.utf8.elementsEqual(base.text.utf8) ? base : try MachineReading.parse(text)
        var settings = new.settings
        settings.writeOutAddresses(machine.requirements.interfaces.map(\.address))
        var requirements = try MachineReading.requirements(settings)
        requirements.newImageSize = machine.requirements.newImageSize
        let present = PoolState.digest(ofConfigurationOf: machine)
        let basis = wanted.configurationVersion.flatMap { UInt64($0, radix: 16) } ?? present
        // With another basis, this text is not the one that an administrator may have approved.
        let approved = basis == present ? former : nil
        let change = ConfigurationChange(
            basis: basis, configuration: text, requirements: requirements, keepsDomain: settings.buildsSameDomain(as: former.settings),
            hostSettings: review.hostSettings(of: new, addedTo: approved, byKeys: settings.hostSettings(addedTo: approved?.settings)))
        return (change, new)
    }

    /// Returns an older vm.cfg of a machine with the limits that a manager has set. A rollback and a restore must not remove them.
    package static func keepingLimits(of machine: VirtualMachine, in text: String) throws(APIRefusal) -> String {
        let kept: MachineLimits = machine.managersLimits
        let found: MachineLimits = MachineLimits(configuration: text)
        let lost: [LimitKind] = kept.kinds.filter { found[$0] != kept[$0] }
        guard !lost.isEmpty else { return text }
        let read: DomainConfiguration = try MachineReading.parse(text)
        return try edited { () throws(DomainConfigurationError) in try read.setting(lost, to: kept) }
    }

    package static func presentSettings(of machine: VirtualMachine) throws(APIRefusal) -> DomainSettings {
        try presentConfiguration(of: machine).settings
    }

    /// Reads the vm.cfg with the values that the pool keeps beside the text.
    package static func presentConfiguration(of machine: VirtualMachine) throws(APIRefusal) -> DomainConfiguration {
        let stored = try edited { () throws(DomainConfigurationError) in
            try DomainConfigurationText.parse(machine.configuration, file: "vm.cfg")
        }
        let edits = stored.edits(for: KeptValues(machine))
        guard !edits.isEmpty else { return stored }
        return try MachineReading.parse(try edited { () throws(DomainConfigurationError) in try stored.setting(edits) })
    }

    /// The name and the UUID of a machine do not change with its vm.cfg.
    private static func checkIdentity(
        of settings: DomainSettings, _ machine: VirtualMachine, _ former: DomainSettings
    ) throws(APIRefusal) {
        guard settings.name == former.name || settings.name == machine.name.text else {
            throw APIRefusal(
                .badConfiguration, cause: "You cannot rename a virtual machine by editing its vm.cfg.",
                remedy: RemedyDocument(
                    text: "Keep name = \"\(former.name)\" in the vm.cfg.", action: "vm-rename", target: machine.name.text,
                    commandLine:
                        "Keep name = \"\(former.name)\" in the vm.cfg. To rename the machine, run `ovm vm rename \(machine.name) NAME`."))
        }
        guard let uuid = settings.uuid, uuid != machine.uuid.description else { return }
        throw APIRefusal(
            .badConfiguration, cause: "You cannot change `uuid` in the vm.cfg of an existing virtual machine.",
            remedy: "Keep uuid = \"\(machine.uuid)\", or delete the line.")
    }

    private static func checkMaximum(_ wanted: ChangeMachineRequest, of machine: VirtualMachine) throws(APIRefusal) {
        let needs = machine.requirements
        let memory = wanted.memoryMiB ?? needs.memory.count
        if let maximum = wanted.maximumMemoryMiB, maximum < memory {
            throw APIRefusal(
                .conflict,
                cause: "The virtual machine's memory (\(Mebibytes(memory))) would exceed its maximum memory (\(Mebibytes(maximum))).",
                remedy: "Choose a higher maximum, or less memory.")
        }
        let processors = wanted.virtualCPUs ?? needs.virtualCPUs
        if let maximum = wanted.maximumVirtualCPUs, maximum < processors {
            throw APIRefusal(
                .conflict, cause: "The virtual machine's number of virtual CPUs (\(processors)) would exceed its maximum (\(maximum)).",
                remedy: "Choose a higher maximum, or fewer virtual CPUs.")
        }
    }

    private static func edits(
        _ wanted: ChangeMachineRequest, of machine: VirtualMachine, _ settings: DomainSettings
    ) -> [ValueEdit] {
        var edits: [ValueEdit] = []
        // A new maximum may be below the present size, so the new size is written too.
        if machine.placement == nil {
            if let memory = wanted.memoryMiB { edits.append(ValueEdit("memory", .number(memory))) }
            if let count = wanted.virtualCPUs { edits.append(ValueEdit("vcpus", .number(count))) }
        }
        if let maximum = wanted.maximumMemoryMiB { edits.append(ValueEdit("maxmem", .number(maximum))) }
        if let maximum = wanted.maximumVirtualCPUs { edits.append(ValueEdit("maxvcpus", .number(maximum))) }
        if let order = wanted.bootOrder { edits.append(ValueEdit("boot", .text(order))) }
        if let action = wanted.onCrash, action != MachineEndActions.automaticWord { edits.append(ValueEdit("on_crash", .text(action))) }
        if let isOn = wanted.display { edits += settings.displayEdits(isOn: isOn) }
        if let text = wanted.description { edits.append(ValueEdit("OVM_description", .text(text))) }
        return edits
    }

    package static func edited<Value>(_ edit: () throws(DomainConfigurationError) -> Value) throws(APIRefusal) -> Value {
        do throws(DomainConfigurationError) {
            return try edit()
        } catch {
            throw APIRefusal(
                .badConfiguration,
                cause: "The virtual machine's vm.cfg has an error in line \(error.line), column \(error.column). \(error.cause)",
                remedy: RemedyDocument(
                    text: error.remedy, action: "vm-edit", commandLine: "\(error.remedy) To edit the vm.cfg, use `ovm vm edit`."))
        }
    }
}

extension KeptValues {
    package init(_ machine: VirtualMachine, hasUUID: Bool = true) {
        let needs = machine.requirements
        self.init(
            uuid: hasUUID ? machine.uuid.description : nil, memoryMebibytes: needs.memory.count,
            maximumMemoryMebibytes: needs.maximumMemory.count,
            virtualCPUs: needs.virtualCPUs, maximumVirtualCPUs: needs.maximumVirtualCPUs)
        addresses = needs.interfaces.map(\.address)
    }
}

extension ChangeMachineRequest {
    package var changesConfiguration: Bool {
        maximumMemoryMiB != nil || maximumVirtualCPUs != nil || bootOrder != nil || onCrash != nil || display != nil || description != nil
            || firmware != nil || os != nil || configuration != nil || configurationVersion != nil || devices != nil || cpu != nil
            || limits != nil
    }
}

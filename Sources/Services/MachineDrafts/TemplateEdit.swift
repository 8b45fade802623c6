package import APIDocuments
package import PoolModel
package import PoolRequests
package import PoolStateMachine
import PoolViews
import VMConfigFile

/// The new values for a template, after they were checked.
package struct TemplateEdit: Sendable {
    private let wanted: ChangeTemplateRequest
    package let name: TemplateName?
    private let memory: Mebibytes?
    private let hardware: HardwareChoice

    package init(_ wanted: ChangeTemplateRequest) throws(APIRefusal) {
        self.wanted = wanted
        name = try wanted.name.map { (text) throws(APIRefusal) in try MachineReading.name(text) }
        memory = try wanted.memoryMiB.map { (count) throws(APIRefusal) in try RequestValues.memory(count, "memory") }
        hardware = try HardwareChoice(firmware: wanted.firmware, os: wanted.os)
        if let count = wanted.virtualCPUs {
            try RequestValues.check(count, "A template can have", 1...PoolLimits.virtualCPUs, "virtual CPUs")
        }
        try RequestValues.check(wanted.networks?.count ?? 0, "A template can have", 0...APILimits.draftInterfaces, "network interfaces")
        if let text = wanted.description { try ConfigurationEdit.checkDescription(text) }
        if let order = wanted.bootOrder { try ConfigurationEdit.checkBootOrder(order) }
    }

    /// Returns the change for the pool. The comments of the vm.cfg stay.
    package func change(of template: Template, _ review: HypervisorReview, _ state: PoolView) throws(APIRefusal) -> TemplateChange {
        let former = try MachineReading.parse(template.configuration)
        var settings = former.settings
        settings.name = name?.text ?? settings.name
        settings.boot = wanted.bootOrder ?? settings.boot
        settings.resize(memory: memory, virtualCPUs: wanted.virtualCPUs)
        if let networks = wanted.networks { try settings.move(to: networks, state) }
        // The pool reviews the networks of machines only. A user gets the same refusal for a hidden network as for a missing one.
        for network in wanted.networks ?? [] where !state.isComplete {
            if !former.settings.interfaces.contains(where: { $0.bridge == network }) { _ = try state.network(atPath: network) }
        }
        try hardware.apply(to: &settings)
        let text = try ConfigurationEdit.edited { () throws(DomainConfigurationError) in try former.text(with: settings) }
        let new = try MachineReading.parse(text)
        var requirements = try MachineReading.requirements(new.settings)
        requirements.disks = template.requirements.disks
        return TemplateChange(
            name: name ?? template.name, description: wanted.description ?? template.description,
            configuration: ConfigurationChange(
                basis: template.changedAt.number, configuration: text, requirements: requirements, keepsDomain: false,
                hostSettings: review.hostSettings(of: new, addedTo: former)))
    }
}

extension DomainSettings {
    /// Sets the size. A maximum that was above the former size stays, if it is large enough.
    package mutating func resize(memory: Mebibytes?, virtualCPUs count: Int?) {
        if let memory {
            maximumMemoryMebibytes = maximumMemoryMebibytes > memoryMebibytes ? max(maximumMemoryMebibytes, memory.count) : memory.count
            memoryMebibytes = memory.count
        }
        if let count {
            maximumVirtualCPUs = maximumVirtualCPUs > virtualCPUs ? max(maximumVirtualCPUs, count) : count
            virtualCPUs = count
        }
    }

    /// Replaces the interfaces by one for each network.
    package mutating func move(to networks: [String], _ state: PoolView) throws(APIRefusal) {
        interfaces = try interfaces.moved(to: networks, state)
        chooseCards()
    }
}

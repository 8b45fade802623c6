package import APIDocuments
import PoolMessages
package import PoolModel
import PoolRequests
package import PoolStateMachine
import PoolViews
package import VMConfigFile

/// Finds the settings of a vm.cfg that the hypervisors of agents ignore or handle differently. The executable provides the check, because
/// only it knows the hypervisors.
package struct HypervisorReview: Sendable {
    /// A review without warnings.
    package static let none = HypervisorReview { _, _ in [] }

    private let look: @Sendable (DomainConfiguration, String) -> [ConfigurationWarning]
    private let rootReaders: @Sendable (DomainConfiguration) -> [HostSetting]

    /// - Parameters:
    ///   - rootReaders: returns the parts of a configuration for which a root process would read the guest's data, on any hypervisor.
    ///   - look: returns the warnings for a hypervisor in the order of the text. Its name is that in `ServerFacts.hypervisor`.
    package init(
        rootReaders: @escaping @Sendable (DomainConfiguration) -> [HostSetting] = { _ in [] },
        _ look: @escaping @Sendable (DomainConfiguration, _ hypervisor: String) -> [ConfigurationWarning]
    ) {
        self.rootReaders = rootReaders
        self.look = look
    }

    /// Returns everything in a configuration that needs an administrator: by its keys, and by what the hypervisor would make of it.
    ///
    /// - Parameters:
    ///   - former: the configuration that was allowed before. Only what is new counts.
    ///   - keys: the new settings by their keys, if the caller knows them better than a comparison does.
    package func hostSettings(of new: DomainConfiguration, addedTo former: DomainConfiguration? = nil, byKeys keys: [HostSetting]? = nil)
        -> [HostSetting]
    {
        let keys = keys ?? new.settings.hostSettings(addedTo: former?.settings)
        // The hypervisor's plan is costly, and equal domains have equal readers.
        if let former, new.settings.buildsSameDomain(as: former.settings) { return keys }
        let known = keys + (former.map(rootReaders) ?? [])
        let readers = rootReaders(new).filter { !known.contains($0) }
        return keys + readers.prefix(8) + (readers.count > 8 ? [.more(readers.count - 8)] : [])
    }

    /// Returns all settings that need an administrator. A command carries only the beginning of this list.
    func allHostSettings(of configuration: DomainConfiguration) -> [HostSetting] {
        let keys = configuration.settings.allHostSettings()
        return keys + rootReaders(configuration).filter { !keys.contains($0) }
    }

    /// Returns the warnings for the server of the machine. Without a placement, it returns those for all servers on which the machine may
    /// run. Each warning occurs once.
    package func warnings(for configuration: DomainConfiguration, of machine: VirtualMachine, _ state: PoolView) -> [ConfigurationWarning] {
        let places = machine.placement.map { [$0.server] } ?? machine.preferredServers
        let servers = places.isEmpty ? state.activeServers.filter { !$0.isWitness } : places.compactMap { state.server($0) }
        let hypervisors = Set(servers.compactMap { $0.facts?.hypervisor }).sorted { $0.utf8.lexicographicallyPrecedes($1.utf8) }
        var seen: Set<ConfigurationWarning> = []
        return hypervisors.flatMap { look(configuration, $0) }.filter { seen.insert($0).inserted }
    }

}

extension HypervisorReview {
    /// Creates the complete document of a machine for the caller of a request, with its vm.cfg, its devices and the warnings.
    ///
    /// - Parameters:
    ///   - usable: the machines that the caller may use. Only their passwords are shown.
    ///   - known: a configuration that was just read. It is used if the machine still has this text.
    ///   - isEdited: whether the caller has just written the text. It then gets all warnings, as for a new machine.
    package func completeDocument(
        of machine: VirtualMachine, _ state: PoolView, usable: Visibility, known: DomainConfiguration? = nil, isEdited: Bool = false
    ) -> MachineDocument {
        var document = MachineDocument(machine, state, isComplete: true)
        document.protection = MachineProtectionDocument(explaining: machine, state)
        document.configurationVersion = ConfigurationEdit.configurationVersion(of: machine)
        var interfaces: [InterfaceConfiguration] = []
        let warnings: [ConfigurationWarning]
        do throws(DomainConfigurationError) {
            let configuration =
                if let known, known.text.utf8.elementsEqual(machine.configuration.utf8) { known } else {
                    try DomainConfigurationText.parse(machine.configuration, file: "vm.cfg")
                }
            document.disks = configuration.settings.disks.map { MachineDiskDocument($0) }
            interfaces = configuration.settings.interfaces
            (document.firmware, document.os) = (configuration.settings.firmware?.rawValue, configuration.settings.system?.rawValue)
            (document.asksForDisplay, document.bootOrder) = (configuration.settings.asksForDisplay, configuration.settings.boot)
            document.description = configuration.settings.oracle.summary.flatMap { $0.isEmpty ? nil : $0 }
            document.generationID = configuration.settings.hasGenerationID ? machine.generationID.description : nil
            let limits: MachineLimits = configuration.settings.limits
            document.limits = LimitsDocument(limits)
            document.limitFault = state.limitFault(of: machine, having: limits)?.advice
            document.nextStart = NextStartDocument(machine)
            document.nextStart?.blockedReason = state.obstacleToNextStart(of: machine)?.shown.sentence
            // The pool keeps memory, virtual CPUs and MAC addresses beside the text. An edit of the old text would undo their changes.
            document.configuration = try configuration.setting(configuration.edits(for: KeptValues(machine, hasUUID: false)))
            let found: [ConfigurationWarning] = self.warnings(for: configuration, of: machine, state)
            let unknown: Set<String> = Set(configuration.unknownKeys).subtracting(found.compactMap(\.unusedKey))
            let lasting: [ConfigurationWarning] = found + configuration.warnings.filter { unknown.contains($0.unusedKey ?? "") }
            warnings = isEdited ? configuration.adding(found).warnings : lasting
        } catch {
            // A newer agent accepted this text, but this agent cannot read it.
            warnings = [ConfigurationWarning(line: error.line, column: error.column, message: error.message)]
        }
        document.addGuest(of: machine, interfaces, devices: (document.disks ?? []).map(\.device), state)
        if usable.sees(machine) { document.showPasswords(state.secrets) } else { document.hidePasswords() }
        document.warnings = warnings.isEmpty ? nil : warnings.map { ConfigurationWarningDocument($0) }
        return document
    }
}

extension MachineDocument {
    package mutating func showPasswords(_ secrets: any SecretOpener) {
        configuration = configuration.map { secrets.readable(configuration: $0) }
        if let saved = nextStart?.configuration { nextStart?.configuration = secrets.readable(configuration: saved) }
    }

    package mutating func hidePasswords() {
        // The version is a weak digest of the whole text. A search finds a short password from it in seconds.
        configurationVersion = nil
        configuration = configuration.map { DomainConfigurationText.hidingPasswords(in: $0) }
        if let saved = nextStart?.configuration { nextStart?.configuration = DomainConfigurationText.hidingPasswords(in: saved) }
    }
}

extension ConfigurationWarningDocument {
    package init(_ warning: ConfigurationWarning) {
        self.init(line: warning.line, column: warning.column, message: DomainConfigurationText.hidingAddressSecrets(in: warning.message))
    }
}

extension MachineDiskDocument {
    init(_ disk: DiskConfiguration) {
        self.init(
            device: disk.virtualDevice, path: disk.shownTarget, isCDROM: disk.isCDROM,
            isReadOnly: disk.access == .read || disk.access == .sharedRead)
    }
}

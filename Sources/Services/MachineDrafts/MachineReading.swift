import APIDocuments
import OpenSSLTransport
package import PoolModel
package import PoolRequests
package import VMConfigFile

/// The values of a request to create a virtual machine, after its vm.cfg was read.
package struct MachineReading: Hashable, Sendable {
    package let name: VirtualMachineName
    /// The name in the configuration.
    package let configuredName: String
    package let uuid: UniqueIdentifier
    package let requirements: MachineRequirements
    package let configuration: DomainConfiguration

    /// The bridge of an interface without a bridge (xl's default on Oracle VM Server).
    package static let defaultBridge = "xenbr0"
    /// The greatest guaranteed rate of an interface: 1 Tb/s. So sums of rates cannot overflow.
    static let fastestRate = 1_000_000_000

    /// - Parameters:
    ///   - text: the vm.cfg.
    ///   - wanted: the name in the pool. Nil takes it from the configuration.
    /// - Throws: a refusal for the first error in the configuration, with its line and column.
    package init(_ text: String, named wanted: String? = nil) throws(APIRefusal) {
        configuration = try Self.parse(text)
        let settings = configuration.settings
        name = try Self.name(wanted, settings.name)
        configuredName = settings.name
        uuid = settings.uuid.flatMap { UniqueIdentifier($0) } ?? Self.randomIdentifier()
        requirements = try Self.requirements(settings)
    }

    package static func parse(_ text: String) throws(APIRefusal) -> DomainConfiguration {
        guard text.utf8.count <= APILimits.configurationBytes else {
            throw APIRefusal(
                .tooLarge,
                cause: "A configuration can have at most \(APILimits.configurationBytes) bytes, but this one has \(text.utf8.count).",
                remedy: "Check that you sent the right file, or shorten the vm.cfg.")
        }
        do {
            return try DomainConfigurationText.parse(text, file: "vm.cfg")
        } catch {
            var refusal = APIRefusal(
                .badConfiguration,
                cause: "The configuration has an error in line \(error.line), column \(error.column). \(error.cause)",
                remedy: error.remedy)
            refusal.problem.line = error.line
            refusal.problem.column = error.column
            throw refusal
        }
    }

    private static let expectedName = "a name of 1 to 80 characters (A-Z a-z 0-9 . _ -) that begins with a letter or a digit"

    package static func name(_ wanted: String) throws(APIRefusal) -> VirtualMachineName {
        guard let name = VirtualMachineName(wanted) else { throw .badValue("name", wanted, expected: expectedName) }
        return name
    }

    private static func name(_ wanted: String?, _ configured: String) throws(APIRefusal) -> VirtualMachineName {
        if let wanted { return try name(wanted) }
        guard let name = VirtualMachineName(configured) else {
            throw APIRefusal(
                .badConfiguration,
                cause: "The name \(APIRefusal.shown(configured)) in the configuration is not valid.",
                remedy: RemedyDocument(
                    text: "Write \(expectedName).",
                    commandLine: "Write \(expectedName). Or give a valid name on the command line: `ovm vm create NAME -f FILE`."))
        }
        return name
    }

    package static func requirements(_ settings: DomainSettings) throws(APIRefusal) -> MachineRequirements {
        guard let processorMode = settings.processorMode else {
            throw APIRefusal(
                .badConfiguration, cause: "The setting `cpu_features` in the configuration has an invalid value.",
                remedy: "Write \"baseline\" or \"host\".")
        }
        if let kind: LimitKind = settings.invalidLimit {
            throw APIRefusal(
                .badConfiguration, cause: "The setting `\(kind.rawValue)` in the configuration has an invalid value.",
                remedy: "Write \(expectedValue(of: kind)).")
        }
        var interfaces: [InterfaceRequirement] = []
        for interface in settings.interfaces {
            let rate = interface.rate?.kilobitsPerSecond ?? InterfaceRequirement.defaultRate.count
            guard (1...fastestRate).contains(rate) else {
                throw APIRefusal(
                    .badConfiguration, cause: "A network interface in the configuration has an invalid rate.",
                    remedy: "Set `rate` to a value between 1Kb/s and \(fastestRate / 1_000_000)Gb/s.")
            }
            var requirement = InterfaceRequirement(
                bridge: interface.bridge ?? defaultBridge, rate: KilobitsPerSecond(rate), address: interface.mac?.value)
            if let vlan = interface.vlan, !interface.isOnOpenVSwitch {
                guard let tag = Int(vlan), NetworkLimits.vlans.contains(tag) else {
                    throw APIRefusal(
                        .badConfiguration, cause: "A network interface in the configuration has the VLAN \(APIRefusal.shown(vlan)).",
                        remedy: "Write one VLAN ID from 1 to 4094. For several VLANs, give the machine several interfaces.")
                }
                requirement.vlan = tag
            }
            interfaces.append(requirement)
        }
        var needs = MachineRequirements(
            domainType: domainType(settings), memory: Mebibytes(settings.memoryMebibytes), virtualCPUs: settings.virtualCPUs,
            interfaces: interfaces, disks: settings.disks.compactMap { MachineDisk($0) },
            maximumMemory: Mebibytes(settings.maximumMemoryMebibytes), maximumVirtualCPUs: settings.maximumVirtualCPUs,
            endActions: MachineEndActions(
                onPowerOff: MachineEndAction(settings.actions.action(on: .poweroff)),
                onReboot: MachineEndAction(settings.actions.action(on: .reboot)),
                onCrash: settings.actions[event: .crash].map { MachineEndAction($0) },
                onWatchdog: settings.actions[event: .watchdog].map { MachineEndAction($0) }),
            processorMode: processorMode)
        needs.devices = settings.poolDevices
        return needs
    }

    static func expectedValue(of limit: LimitKind) -> String {
        "a whole number from \(limit.range.lowerBound) to \(limit.range.upperBound), or 0 for no limit"
    }

    private static func domainType(_ settings: DomainSettings) -> PoolModel.DomainType {
        switch settings.domainType {
        case .paravirtualized: .pv
        case .pvh: .pvh
        case .hardwareVirtualized: .hvm
        }
    }

    package static func randomIdentifier() -> UniqueIdentifier {
        let words = Cryptography.randomBytes(16).map(UInt64.init)
        return UniqueIdentifier(
            randomHigh: words[..<8].reduce(0) { $0 << 8 | $1 }, randomLow: words[8...].reduce(0) { $0 << 8 | $1 })
    }
}

extension MachineDisk {
    /// Creates the disk. Returns nil for an empty drive, and for a disk whose name only a script can interpret.
    init?(_ disk: DiskConfiguration) {
        guard let path = disk.hostPath else { return nil }
        let access: DiskAccess =
            switch disk.access {
            case .read: .read
            case .write: .write
            case .sharedRead: .sharedRead
            case .sharedWrite: .sharedWrite
            }
        self.init(path, access)
    }
}

extension MachineEndAction {
    /// Converts the action of a configuration. The pool has at most one domain of a virtual machine, so it never preserves an old domain
    /// beside a new one. It has no soft reset either, and neither does xl for these events. The parser warns about both.
    package init(_ action: DomainAction) {
        switch action {
        case .destroy: self = .destroy
        case .restart, .renameRestart, .softReset: self = .restart
        case .preserve: self = .preserve
        case .coredumpDestroy: self = .coreDumpDestroy
        case .coredumpRestart: self = .coreDumpRestart
        }
    }
}

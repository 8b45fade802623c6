import AgentCore
package import PoolModel
package import VMConfigFile

/// The plan for a domain that libxl builds. It is a value made from a configuration, without asking Xen.
///
/// Nil fields use libxl's defaults. Settings that the plan ignores are listed in `warnings`.
package struct XenDomainPlan: Hashable, Sendable {
    package var name: String
    package var uuid: UniqueIdentifier
    package var domainType: PoolModel.DomainType
    package var memory: MemoryPlan
    package var processors: ProcessorPlan
    package var boot: BootPlan
    package var platform: PlatformPlan
    package var deviceModel: DeviceModelPlan
    /// The emulated hardware of an hvm domain, or nil for other types.
    package var hardware: HardwarePlan?
    package var disks: [DiskPlan]
    package var interfaces: [InterfacePlan]
    package var pciDevices: [DeviceAddress] = []
    /// The paravirtualized screens.
    package var displays: [DisplayPlan]
    /// The socket of the channel to `qemu-ga` (`guest_agent`). Nil for hvm domains, which have it as a serial port.
    package var agentChannel: String?
    /// The warnings in the order of the text.
    package let warnings: [XenWarning]

    /// Plans the domain of a specification.
    package init(_ specification: DomainSpecification) throws(XenRefusal) {
        // The domain `web--incoming` would share its console log with `web`, which may belong to another account.
        guard !specification.name.text.hasSuffix("--incoming") else {
            throw XenRefusal(
                cause: "The machine's name ends in \"--incoming\", and Xen reserves such names for migrations.",
                remedy: "Give the virtual machine another name (`ovm vm rename \(specification.name) NAME`).")
        }
        let configuration: DomainConfiguration
        do throws(DomainConfigurationError) {
            configuration = try DomainConfigurationText.parse(specification.configuration, file: "vm.cfg")
        } catch {
            throw XenRefusal(
                cause: "The configuration has an error in line \(error.line), column \(error.column). \(error.cause)",
                remedy: error.remedy)
        }
        try self.init(
            configuration, name: specification.name.text, uuid: specification.uuid, requirements: specification.requirements)
        if configuration.settings.hasGenerationID { hardware?.generationID = specification.generationID.map { GenerationID($0) } }
        try passDevices(of: specification)
    }

    /// Plans a domain.
    ///
    /// - Parameters:
    ///   - name: replaces the name in the configuration, just as `uuid` replaces its UUID.
    ///   - requirements: replace the memory and virtual CPUs in the configuration.
    ///   - mustBoot: false plans the devices also if no domain can be built. Nothing is thrown then.
    package init(
        _ configuration: DomainConfiguration, name: String, uuid: UniqueIdentifier, requirements: MachineRequirements, mustBoot: Bool = true
    ) throws(XenRefusal) {
        if mustBoot { try Self.refuseZeroBytes(in: configuration) }
        var settings = configuration.settings
        let type = requirements.domainType
        var keys = ConfigurationKeys(configuration, type: type)
        self.name = name
        self.uuid = uuid
        domainType = type
        memory = MemoryPlan(requirements, keys: &keys)
        processors = ProcessorPlan(requirements, keys: &keys)
        platform = PlatformPlan(type: type, keys: &keys)
        boot = try BootPlan(settings, type: type, platform, mustBoot: mustBoot, keys: &keys)
        disks = DiskPlan.all(settings.disks, type: type, keys: &keys)
        deviceModel = DeviceModelPlan(type: type, platform, disks, keys: &keys)
        disks.removeAll(where: \.isLeftOut)
        settings.writeOutAddresses(requirements.interfaces.map(\.address))
        interfaces = InterfacePlan.all(settings.interfaces, keys: &keys)
        let screens = DisplayPlan.all(keys: &keys)
        displays = type == .hvm ? [] : screens.all
        hardware = type == .hvm ? HardwarePlan(settings, screens: screens, keys: &keys) : nil
        if let display = hardware?.display ?? displays.first, display.isLocal, display.hasNumber, display.vnc != false {
            keys.warn(
                ["vncdisplay", "vnclisten"].first { keys.isSet($0) } ?? "vfb",
                "The display number is ignored, because the display has no port. Open the display through the pool.")
        }
        // The pool turns these names into the devices of the specification.
        _ = keys.take("pool_devices")
        // The agent applies these without libxl.
        for kind in LimitKind.allCases where kind.isOfPool { _ = keys.take(kind.rawValue) }
        let hasAgent = keys.flag("guest_agent") == true
        warnings = keys.finish()
        if hasAgent { serveGuestAgent(at: GuestAgentSocket(of: uuid).path) }
    }

    /// A restricted device model cannot serve a channel, and Windows has no driver for one. So an hvm guest gets a second serial port.
    private mutating func serveGuestAgent(at socket: String) {
        guard let ports = hardware?.serial else {
            agentChannel = socket
            return
        }
        hardware?.serial = (ports.isEmpty ? ["null"] : ports) + ["unix:\(socket),server=on,wait=off"]
    }

    /// Returns warnings about everything in a configuration that this adapter ignores, in the order of the text. If no domain can be built
    /// at all, the only warning has the reason.
    package static func warnings(for configuration: DomainConfiguration) -> [XenWarning] {
        do throws(XenRefusal) {
            return try XenDomainPlan(trying: configuration).warnings
        } catch {
            return [XenWarning(key: "name", line: 1, column: 1, sentence: "The virtual machine cannot start. \(error.message)")]
        }
    }

    /// Plans a domain with the values of a configuration alone.
    init(trying configuration: DomainConfiguration, mustBoot: Bool = true) throws(XenRefusal) {
        let settings = configuration.settings
        let type: PoolModel.DomainType =
            switch settings.domainType {
            case .paravirtualized: .pv
            case .pvh: .pvh
            case .hardwareVirtualized: .hvm
            }
        let requirements = MachineRequirements(
            domainType: type, memory: Mebibytes(settings.memoryMebibytes), virtualCPUs: settings.virtualCPUs,
            maximumMemory: Mebibytes(settings.maximumMemoryMebibytes), maximumVirtualCPUs: settings.maximumVirtualCPUs)
        try self.init(
            configuration, name: settings.name, uuid: UniqueIdentifier(high: 0, low: 0), requirements: requirements, mustBoot: mustBoot)
    }

    /// Serves the display at a Unix socket, unless an administrator has given it an address on the network.
    package mutating func serveDisplay(at socket: String) {
        hardware?.display.serve(at: socket)
        // libxl serves only the first screen.
        if !displays.isEmpty { displays[0].serve(at: socket) }
    }

    /// Rejects zero bytes. A C string ends at its first zero byte, so the rest of the text would be lost silently.
    private static func refuseZeroBytes(in configuration: DomainConfiguration) throws(XenRefusal) {
        for assignment in configuration.assignments where hasZeroByte(assignment.value) {
            throw XenRefusal(
                cause: "The value of `\(assignment.key)` in line \(assignment.position.line) of the vm.cfg contains a zero byte.",
                remedy: "Remove the zero byte.")
        }
    }

    private static func hasZeroByte(_ value: ConfigurationValue) -> Bool {
        switch value.content {
        case .text(let text): text.utf8.contains(0)
        case .list(let elements): elements.contains(where: hasZeroByte)
        case .dictionary(let entries): entries.contains { $0.key.utf8.contains(0) || hasZeroByte($0.value) }
        case .number, .numeral, .boolean, .nothing: false
        }
    }
}

import APIDocuments
package import PoolModel
package import PoolRequests
package import VMConfigFile

/// The firmware, the operating system, the CPU features and the devices that a request chooses. Nil leaves a value as it is.
package struct HardwareChoice: Sendable {
    package let firmware: Firmware?
    package let system: GuestSystem?
    private let devices: [String]?
    private let processorMode: ProcessorMode?

    package init(firmware: String?, os: String?, devices: [String]? = nil, cpu: String? = nil) throws(APIRefusal) {
        guard (devices ?? []).allSatisfy(PoolDevice.isName) else { throw APIRefusal(PoolRefusal(.invalidValue, .deviceNameInvalid)) }
        self.devices = devices
        self.firmware = try Self.word(firmware, of: "firmware")
        system = try Self.word(os, of: "os")
        processorMode = try Self.word(cpu, of: "cpu")
    }

    /// - Throws: a refusal if the choice needs emulated hardware, and the machine has none.
    package func apply(to settings: inout DomainSettings) throws(APIRefusal) {
        guard settings.domainType == .hardwareVirtualized || firmware == nil && system != .windows else {
            let missing = firmware == nil ? "cannot run Windows" : "has no firmware"
            throw APIRefusal(
                .conflict, cause: "A virtual machine of the type \(settings.domainType.rawValue) \(missing).",
                remedy: "Omit this choice, or use the type hvm.")
        }
        if let firmware { settings.use(firmware) }
        if let system { settings.use(system) }
        if let processorMode { settings.use(features: processorMode) }
        if let devices { settings.poolDevices = devices }
    }

    /// Returns a vm.cfg with this choice. Its comments stay.
    package func applied(to text: String) throws(APIRefusal) -> String {
        guard firmware != nil || system != nil || devices != nil || processorMode != nil else { return text }
        let configuration = try MachineReading.parse(text)
        var settings = configuration.settings
        try apply(to: &settings)
        return try ConfigurationEdit.edited { () throws(DomainConfigurationError) in try configuration.text(with: settings) }
    }

    private static func word<Word: RawRepresentable<String> & CaseIterable>(_ text: String?, of field: String) throws(APIRefusal) -> Word? {
        guard let text else { return nil }
        guard let word = Word(rawValue: text) else {
            throw .badField(field, text, expected: "one of \(Word.allCases.map(\.rawValue).joined(separator: ", "))")
        }
        return word
    }
}

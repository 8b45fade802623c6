extension DomainInterpreter {
    /// The value at the start, and the maximum.
    struct Amount {
        let start: Int
        let maximum: Int
    }

    mutating func readMemory() throws(DomainConfigurationError) -> Amount {
        let memory = try number("memory", ConfigurationLimits.memoryMebibytes, unit: " of MiB (without a unit)")
        let maximum = try number("maxmem", ConfigurationLimits.memoryMebibytes, unit: " of MiB (without a unit)")
        if let memory, let maximum, maximum.value < memory.value {
            throw refusal(
                at: maximum.position, cause: "The value of `maxmem` (\(maximum.value)) is less than `memory` (\(memory.value)).",
                remedy: "Raise `maxmem`, or omit it.")
        }
        if memory == nil && maximum == nil {
            warnings.add(
                "The key `memory` is missing. The virtual machine gets the default, \(DomainSettings.defaultMemoryMebibytes) MiB.", at: end)
        }
        // Without memory, xl starts the domain with maxmem.
        let start = memory?.value ?? maximum?.value ?? DomainSettings.defaultMemoryMebibytes
        return Amount(start: start, maximum: maximum?.value ?? start)
    }

    mutating func readVirtualCPUs(_ domainType: DomainType) throws(DomainConfigurationError) -> Amount {
        let online = try number("vcpus", ConfigurationLimits.virtualCPUs, unit: "")
        let maximum = try number("maxvcpus", ConfigurationLimits.virtualCPUs, unit: "")
        let start = online?.value ?? maximum?.value ?? 1
        if let maximum, maximum.value < start {
            throw refusal(
                at: maximum.position, cause: "The value of `maxvcpus` (\(maximum.value)) is less than `vcpus` (\(start)).",
                remedy: "Raise `maxvcpus`, or omit it.")
        }
        if let highest = maximum ?? online, highest.value > ConfigurationLimits.hardwareVirtualCPUs, domainType != .paravirtualized {
            warnings.add(
                """
                A domain of type \(domainType.rawValue) can have up to \(ConfigurationLimits.hardwareVirtualCPUs) virtual CPUs, \
                not \(highest.value). Reduce the number.
                """,
                at: highest.position)
        }
        return Amount(start: start, maximum: maximum?.value ?? start)
    }

    mutating func readActions() throws(DomainConfigurationError) -> DomainActions {
        var actions = DomainActions()
        for event in DomainEvent.allCases {
            guard let given = try text(event.key) else { continue }
            // Old files have underscores instead of xl's dashes.
            let spelling = String(decoding: given.value.utf8.map { $0 == UInt8(ascii: "_") ? UInt8(ascii: "-") : $0 }, as: UTF8.self)
            guard let action = DomainAction(rawValue: spelling) else {
                throw refusal(
                    at: given.position, cause: "The key `\(event.key)` cannot be \(DisplayText.quoted(given.value)).",
                    remedy: "Write one of these: " + DomainAction.allCases.map(\.rawValue).joined(separator: ", ") + ".")
            }
            actions[event: event] = action
            if let deed = Self.deed(insteadOf: action), event != .softReset {
                warnings.add(
                    "The pool does not support \(event.key) = \(DisplayText.quoted(given.value)). \(deed).", at: given.position)
            }
            if event == .softReset, action != actions.action(on: .reboot) || action != actions.action(on: .crash) {
                warnings.add(
                    """
                    The pool does not support \(event.key) = \(DisplayText.quoted(given.value)). \
                    The pool follows `on_reboot` after a kexec, and `on_crash` after a panic with kdump.
                    """,
                    at: given.position)
            }
        }
        return actions
    }

    /// Returns the agent's substitute for an action that it cannot carry out. Nil if it can.
    private static func deed(insteadOf action: DomainAction) -> String? {
        switch action {
        case .destroy, .restart, .preserve, .coredumpDestroy, .coredumpRestart: nil
        case .renameRestart: "The pool does a normal restart instead, and does not keep the stopped domain"
        case .softReset: "The pool does a normal restart instead"
        }
    }
}

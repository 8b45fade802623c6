package import PoolModel
import VMConfigFile

extension MachineLimits {
    private static let keys: [[UInt8]] = LimitKind.allCases.map { Array($0.rawValue.utf8) }

    /// The limits of a vm.cfg. A text that cannot be read has none.
    package init(configuration: String) {
        self.init()
        // Most texts lack the keys, and a search costs less than the parser.
        guard Self.keys.contains(where: { configuration.contains(bytes: $0) }) else { return }
        do { self = try DomainConfigurationText.parse(configuration, file: "vm.cfg").settings.limits } catch { return }
    }
}

extension VirtualMachine {
    package var limits: MachineLimits { MachineLimits(configuration: configuration) }

    /// The limits that the machine gets at its next start.
    var nextLimits: MachineLimits { MachineLimits(configuration: nextStart?.configuration ?? configuration) }

    /// The limits that a user, a rollback and a restore must keep.
    package var managersLimits: MachineLimits {
        let kinds: [LimitKind] = LimitKind.allCases.filter { authors[GuardedSetting($0)] == .manager }
        var kept: MachineLimits = MachineLimits()
        guard !kinds.isEmpty else { return kept }
        let next: MachineLimits = nextLimits
        for kind in kinds { kept[kind] = next[kind] }
        return kept
    }

    /// The present vm.cfg with a manager's limits that wait for the next start. Nil if none waits, or if the text cannot take them.
    var configurationWithWaitingLimits: String? {
        let kept: MachineLimits = managersLimits
        let present: MachineLimits = limits
        let waiting: [LimitKind] = kept.kinds.filter { kept[$0] != present[$0] }
        guard !waiting.isEmpty else { return nil }
        let text: String
        do { text = try DomainConfigurationText.parse(configuration, file: "vm.cfg").setting(waiting, to: kept) } catch { return nil }
        return text.utf8.count <= PoolLimits.configurationBytes ? text : nil
    }
}

extension PoolState {
    /// Whether all agents apply the limits of running machines, and know the reports about them.
    package var appliesLimits: Bool { context.decides(by: .serversApplyLimits) }
}

extension PoolView {
    /// The reason why limits of the machine are not in force. Nil without one.
    ///
    /// - Parameter limits: those of the machine, if the caller has read them.
    package func limitFault(of machine: VirtualMachine, having limits: MachineLimits? = nil) -> Message? {
        if !state.appliesLimits, limits?.kinds.contains(where: \.isOfPool) == true { return .limitsAwaitUpgrade }
        return machine.placement.flatMap { $0.limitFault.isEmpty ? nil : $0.limitFault }
    }
}

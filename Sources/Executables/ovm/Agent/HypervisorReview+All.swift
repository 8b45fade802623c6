import APIServer
import MachineDrafts
import ServerEnvironment
import VMConfigFile
import XenAdapter

extension HypervisorReview {
    /// Reviews configurations for each hypervisor that this program supports. The simulated one accepts everything, so it has no warnings.
    static let ofAllHypervisors = HypervisorReview(rootReaders: XenDomainPlan.rootReaders(of:)) { configuration, hypervisor in
        hypervisor == HypervisorKind.simulated.rawValue ? [] : configuration.xenWarnings
    }
}

extension DomainConfiguration {
    /// The settings that the Xen adapter does not support.
    var xenWarnings: [ConfigurationWarning] {
        XenDomainPlan.warnings(for: self).map {
            ConfigurationWarning(line: $0.line, column: $0.column, message: $0.sentence, unusedKey: $0.isKeyUnused ? $0.key : nil)
        }
    }
}

import PoolModel
import SwiftProtobuf

extension WireChangeConfiguration {
    init(_ change: ConfigurationChange) {
        self.init()
        basis = change.basis
        configuration = change.configuration
        requirements = WireRequirements(change.requirements)
        keepsDomain = change.keepsDomain
        if let found = change.hostSettings { hostSettings = WireHostSettings(found) }
    }

    func model() throws(WireError) -> ConfigurationChange {
        ConfigurationChange(
            basis: basis, configuration: configuration, requirements: try requirements.model(), keepsDomain: keepsDomain,
            hostSettings: hasHostSettings ? try hostSettings.model() : nil)
    }
}

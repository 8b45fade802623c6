/// Settings that a virtual machine gets at its next boot. Its domain cannot take them while it runs.
package struct NextStart: Hashable, Sendable {
    /// The data format that has saved changes, and the times of boots.
    package static let format = 5

    /// A whole vm.cfg. Its disks and interfaces do not count: the machine keeps those that it has at the boot.
    package let configuration: String
    /// Without disks and interfaces.
    package var requirements: MachineRequirements
    /// Only a later placement gets the settings. A server may be building the domain of this one already.
    package var epoch: PlacementEpoch

    package init(configuration: String, requirements: MachineRequirements, epoch: PlacementEpoch) {
        self.configuration = configuration
        self.requirements = requirements
        (self.requirements.disks, self.requirements.interfaces) = ([], [])
        self.epoch = epoch
    }
}

package enum NextStartRequest: Hashable, Sendable {
    /// Replaces the saved change. The disks, the interfaces and the type must be those of the machine.
    case save(ConfigurationChange)
    case discard
}

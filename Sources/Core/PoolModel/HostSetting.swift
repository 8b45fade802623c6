/// A setting of a vm.cfg that reaches the server itself, so that only an administrator may choose it.
package enum HostSetting: Hashable, Sendable {
    /// A key such as `kernel`.
    case key(String)
    /// A disk such as `xvda`, with the names of the parameters concerned. `target` means that the path has special characters.
    /// `root-process` means that a process of root would serve the disk.
    case disk(String, parameters: [String])
    /// An interface by its number or its MAC address, with the names of the parameters concerned.
    case interface(String, parameters: [String])
    /// A display of a PV or PVH machine, which a process of root would serve.
    case display
    /// The hypervisor cannot tell what the vm.cfg would reach.
    case invalidConfiguration
    /// The number of further settings that are not listed.
    case more(Int)
}

package import PoolModel

/// The facts that a server knows about itself, and cannot report while there is no master.
package struct OwnSight: Equatable, Sendable {
    let server: ServerID
    /// For each placed machine that has a domain: whether the domain runs.
    let runs: [VirtualMachineID: Bool]
    let isFrozen: Bool
    let freezeCount: UInt64

    package init(server: ServerID, runs: [VirtualMachineID: Bool], isFrozen: Bool, freezeCount: UInt64) {
        self.server = server
        self.runs = runs
        self.isFrozen = isFrozen
        self.freezeCount = freezeCount
    }
}

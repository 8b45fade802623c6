package import PoolModel

/// The disk claims of all machines, with indexes of their parts and files.
package struct DiskClaimTable: Equatable, Sendable {
    /// The claims of each machine are sorted by path.
    package private(set) var all: [VirtualMachineID: [DiskClaim]] = [:]
    private var byRoot: [String: Set<VirtualMachineID>] = [:]
    private var byFile: [String: Set<VirtualMachineID>] = [:]

    package subscript(machine: VirtualMachineID) -> [DiskClaim] { all[machine] ?? [] }

    /// The machines with a path that leads to this file of a repository, by number.
    func machines(reaching file: String) -> [VirtualMachineID] { (byFile[file] ?? []).sorted() }

    /// The machines with an open disk that may overlap one of the parts, by number.
    func machines(near parts: [DiskPart]) -> [VirtualMachineID] { Set(parts.flatMap { byRoot[String($0.root)] ?? [] }).sorted() }

    /// Adds the report of a server. A claim with parts replaces the former one. Any other claim only adds files, because its server may
    /// see other links than the machine's server does.
    mutating func merge(_ claims: [DiskClaim], of machine: VirtualMachineID) {
        var known = self[machine]
        for var claim in claims {
            if claim.parts.isEmpty, let former = known.first(where: { $0.path == claim.path }) {
                claim.parts = former.parts
                claim.files = Array(Set(former.files + claim.files).sorted().prefix(PoolLimits.claimParts))
            }
            known.removeAll { $0.path == claim.path }
            known.append(claim)
        }
        set(known.sorted { $0.path < $1.path }, of: machine)
    }

    /// Forgets the disks that a machine no longer has, and the parts of those that it has closed.
    mutating func follow(_ machine: VirtualMachine) {
        guard var claims = all[machine.id] else { return }
        let paths = Set(machine.openDisks.map(\.path))
        if !machine.isUsingDisks { for index in claims.indices { claims[index].parts = [] } }
        set(claims.filter { paths.contains($0.path) }, of: machine.id)
    }

    mutating func set(_ claims: [DiskClaim], of machine: VirtualMachineID) {
        let (former, claims) = (self[machine], claims.filter { !$0.parts.isEmpty || !$0.files.isEmpty })
        guard former != claims else { return }
        for claim in former {
            for part in claim.parts { Self.remove(machine, at: String(part.root), from: &byRoot) }
            for file in claim.files { Self.remove(machine, at: file, from: &byFile) }
        }
        all[machine] = claims.isEmpty ? nil : claims
        for claim in claims {
            for part in claim.parts { byRoot[String(part.root), default: []].insert(machine) }
            for file in claim.files { byFile[file, default: []].insert(machine) }
        }
    }

    private static func remove(_ machine: VirtualMachineID, at key: String, from index: inout [String: Set<VirtualMachineID>]) {
        index[key]?.remove(machine)
        if index[key]?.isEmpty == true { index[key] = nil }
    }
}

package import PoolModel

package struct LimitsDocument: APIObject {
    package var cpuCap: Int?
    package var cpuWeight: Int?
    package var diskIOPS: Int?
    package var diskMiBPerSecond: Int?
    package var interfaceMbps: Int?

    package static let schema: SchemaNotes = SchemaNotes(
        "Limits", "The limits of a virtual machine. In a change, an absent value stays unchanged, and 0 removes a limit.",
        [
            Field("cpuCap", form(.cap), "The time of all its CPUs together, in hundredths of one CPU (`cap` in the vm.cfg)."),
            Field("cpuWeight", form(.weight), "Its share of busy CPUs (`cpu_weight`). The usual 256 can be exceeded by an administrator."),
            Field("diskIOPS", form(.diskOperations), "The reads of each disk per second, and also the writes; at least 10 (`disk_iops`)."),
            Field("diskMiBPerSecond", form(.diskRate), "The rate of each disk in each direction (`disk_mib_per_second`)."),
            Field("interfaceMbps", form(.interfaceRate), "The rate of each interface in each direction (`vif_mbit_per_second`)."),
        ])

    private static func form(_ kind: LimitKind) -> ValueForm { .whole(0...kind.range.upperBound) }

    package init() {}

    /// Nil without any limit.
    package init?(_ limits: MachineLimits) {
        guard !limits.isEmpty else { return nil }
        cpuCap = limits[.cap]
        cpuWeight = limits[.weight]
        diskIOPS = limits[.diskOperations]
        diskMiBPerSecond = limits[.diskRate]
        interfaceMbps = limits[.interfaceRate]
    }

    package subscript(kind: LimitKind) -> Int? {
        switch kind {
        case .cap: cpuCap
        case .weight: cpuWeight
        case .diskOperations: diskIOPS
        case .diskRate: diskMiBPerSecond
        case .interfaceRate: interfaceMbps
        }
    }

    /// Those that have a value, also 0.
    package var kinds: [LimitKind] { LimitKind.allCases.filter { self[$0] != nil } }

    /// The result of this change.
    package func applied(to former: MachineLimits) -> MachineLimits {
        var limits: MachineLimits = former
        for kind in kinds { limits[kind] = self[kind] }
        return limits
    }
}

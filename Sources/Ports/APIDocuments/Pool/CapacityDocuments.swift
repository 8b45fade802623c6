import PoolModel

package struct FailoverCapacityDocument: APIObject {
    package var mayFail: Bool
    package var hasCapacity: Bool
    package var keepsMajority: Bool
    package var findings: [FindingDocument]
    package var servers: [ServerFailoverCapacityDocument]
    package var checkedAt: UInt64

    package static let schema = SchemaNotes(
        "FailoverCapacity", "Whether any one server may fail.",
        [
            Field("mayFail", "Whether `hasCapacity` and `keepsMajority` are true, and the slots of protected machines work."),
            Field("hasCapacity", "Whether the protected virtual machines of each server would fit on the other servers."),
            Field("keepsMajority", "Whether a majority of the voters would remain after the failure of any one server."),
            Field("findings", "The reasons why a server may not fail. Empty if `mayFail` is true."),
            Field("servers", "All servers except witnesses, by name."),
            Field("checkedAt", "The log index of the state in which the failures were played."),
        ])

    package init(
        mayFail: Bool, hasCapacity: Bool, keepsMajority: Bool, findings: [FindingDocument], servers: [ServerFailoverCapacityDocument],
        checkedAt: UInt64
    ) {
        self.mayFail = mayFail
        self.hasCapacity = hasCapacity
        self.keepsMajority = keepsMajority
        self.findings = findings
        self.servers = servers
        self.checkedAt = checkedAt
    }
}

package struct FindingDocument: APIObject {
    package var cause: String
    package var code: String
    package var remedy: RemedyDocument?

    package static let schema = SchemaNotes(
        "Finding", "A fact that needs attention.",
        [
            Field("cause", "The fact, in whole sentences."),
            Field("code", "The stable code of the fact."),
            Field("remedy", "The advice; absent if there is none."),
        ])

    package init(cause: String, code: String, remedy: RemedyDocument? = nil) {
        self.cause = cause
        self.code = code
        self.remedy = remedy
    }

    /// The cause and the advice, for a terminal.
    package var whole: String { cause.followed(by: remedy) }
}

package struct ServerFailoverCapacityDocument: APIObject {
    package var name: String
    package var hasCapacity: Bool
    package var isNeededForMajority: Bool
    package var protectedCount: Int
    package var unprotectedCount: Int
    package var unplaceableCount: Int
    package var unplaceable: [UnplaceableMachineDocument]

    package static let schema = SchemaNotes(
        "ServerFailoverCapacity", "The result of the failure of one server.",
        [
            Field("name", "The server's name."),
            Field("hasCapacity", "Whether all its protected virtual machines would fit, also those that you do not see."),
            Field("isNeededForMajority", "Whether the pool would have no majority without this server."),
            Field("protectedCount", "The number of its protected virtual machines."),
            Field("unprotectedCount", "The number of its other virtual machines. They would wait for the server."),
            Field("unplaceableCount", "The number of protected virtual machines that would not fit."),
            Field("unplaceable", "The first 20 of them, in the order of the restart."),
        ])

    package init(
        name: String, hasCapacity: Bool, isNeededForMajority: Bool, protectedCount: Int, unprotectedCount: Int, unplaceableCount: Int,
        unplaceable: [UnplaceableMachineDocument]
    ) {
        self.name = name
        self.hasCapacity = hasCapacity
        self.isNeededForMajority = isNeededForMajority
        self.protectedCount = protectedCount
        self.unprotectedCount = unprotectedCount
        self.unplaceableCount = unplaceableCount
        self.unplaceable = unplaceable
    }
}

package struct UnplaceableMachineDocument: APIObject {
    package var name: String
    package var memoryMiB: Int
    package var cause: String

    package static let schema = SchemaNotes(
        "UnplaceableMachine", "A protected virtual machine that no other server could take.",
        [
            Field("name", "The virtual machine's name."),
            Field("memoryMiB", "Its memory."),
            Field("cause", "The obstacle of the most suitable server, after the earlier restarts."),
        ])

    package init(name: String, memoryMiB: Int, cause: String) {
        self.name = name
        self.memoryMiB = memoryMiB
        self.cause = cause
    }
}

package struct BalanceDocument: APIObject {
    package var servers: [ServerLoadDocument]
    package var moves: [BalanceMoveDocument]
    package var missing: [String]?
    package var blockedReason: String?
    package var task: UInt64?

    package static let schema = SchemaNotes(
        "Balance", "A plan of migrations that balance the load.",
        [
            Field("servers", "The servers that take virtual machines, by name."),
            Field("moves", "The migrations, in their order. Empty if no migration is worthwhile."),
            Field("missing", "The servers that sent no measurements; absent if there are none. Their reservations count instead."),
            Field("blockedReason", "The reason why an automatic balance would rest now; absent if there is none."),
            Field("task", "The task that carries out the plan; absent if there is none."),
        ])

    package init(
        servers: [ServerLoadDocument], moves: [BalanceMoveDocument], missing: [String]? = nil, blockedReason: String? = nil,
        task: UInt64? = nil
    ) {
        self.servers = servers
        self.moves = moves
        self.missing = missing
        self.blockedReason = blockedReason
        self.task = task
    }
}

package struct ServerLoadDocument: APIObject {
    package var name: String
    package var processorsPermille: Int
    package var memoryPermille: Int
    package var loadPermille: Int
    package var plannedPermille: Int

    package static let schema = SchemaNotes(
        "ServerLoad", "The load of a server, in thousandths.",
        [
            Field("name", "The server's name."),
            Field("processorsPermille", "The share of its CPUs that its virtual machines use."),
            Field("memoryPermille", "The share of its memory that its virtual machines reserve."),
            Field("loadPermille", "The higher of both shares."),
            Field("plannedPermille", "The load after all migrations of the plan."),
        ])

    package init(name: String, processorsPermille: Int, memoryPermille: Int, loadPermille: Int, plannedPermille: Int) {
        self.name = name
        self.processorsPermille = processorsPermille
        self.memoryPermille = memoryPermille
        self.loadPermille = loadPermille
        self.plannedPermille = plannedPermille
    }
}

package struct BalanceMoveDocument: APIObject {
    package var vm: String
    package var memoryMiB: Int
    package var source: String
    package var target: String
    package var gainPermille: Int

    package static let schema = SchemaNotes(
        "BalanceMove", "One migration of a plan.",
        [
            Field("vm", "The virtual machine's name."),
            Field("memoryMiB", "Its memory."),
            Field("source", "The server that it leaves."),
            Field("target", "The server that receives it."),
            Field("gainPermille", "By how much the higher load of these two servers falls, in thousandths."),
        ])

    package init(vm: String, memoryMiB: Int, source: String, target: String, gainPermille: Int) {
        self.vm = vm
        self.memoryMiB = memoryMiB
        self.source = source
        self.target = target
        self.gainPermille = gainPermille
    }
}

package struct MachineLoadsDocument: APIObject {
    package var machines: [MachineLoadDocument]

    package static let schema = SchemaNotes(
        "MachineLoads", "The recent CPU time of the virtual machines on one server.",
        [
            Field("machines", "The virtual machines with measurements, by number.")
        ])

    package init(machines: [MachineLoadDocument]) {
        self.machines = machines
    }
}

package struct MachineLoadDocument: APIObject {
    package var id: UInt64
    package var processorsPermille: Int

    package static let schema = SchemaNotes(
        "MachineLoad", "The recent CPU time of a virtual machine.",
        [
            Field("id", "The virtual machine's number."),
            Field("processorsPermille", "The average CPU time, in thousandths of one CPU."),
        ])

    package init(id: UInt64, processorsPermille: Int) {
        self.id = id
        self.processorsPermille = processorsPermille
    }
}

package struct CapacitySettingsDocument: APIObject {
    package var admission: String?
    package var isBalanceAutomatic: Bool?
    package var balanceThreshold: Int?
    package var balanceQuietSeconds: Int?

    package static let schema = SchemaNotes(
        "CapacitySettings", "The settings for the room for one failure, and for the balance.",
        [
            Field(
                "admission", .words(Admission.allCases.map(\.rawValue)), "The answer to a start that takes away the room for one failure."),
            Field("isBalanceAutomatic", "Whether the master balances the load by itself."),
            Field(
                "balanceThreshold", .whole(CapacitySettings.thresholds),
                "The difference between two loads at which the automatic balance begins, in percentage points."),
            Field(
                "balanceQuietSeconds", .whole(CapacitySettings.quietSeconds),
                "The time for which that difference must last, without a migration or a failure."),
        ])

    package init(admission: String? = nil, isBalanceAutomatic: Bool? = nil, balanceThreshold: Int? = nil, balanceQuietSeconds: Int? = nil) {
        self.admission = admission
        self.isBalanceAutomatic = isBalanceAutomatic
        self.balanceThreshold = balanceThreshold
        self.balanceQuietSeconds = balanceQuietSeconds
    }
}

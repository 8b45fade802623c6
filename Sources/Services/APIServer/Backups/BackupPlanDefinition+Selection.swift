import APIDocuments
import PoolModel
import PoolRequests
import PoolStateMachine
import PoolViews

extension BackupPlanDefinition {
    /// Changes which machines the plan has.
    ///
    /// - Parameter state: the whole pool.
    mutating func select(by change: ChangeBackupPlanRequest, in state: PoolView) throws(APIRefusal) {
        let lists = [change.tags, change.addMachines, change.removeMachines, change.addGroups, change.removeGroups].map { $0?.count ?? 0 }
        try RequestValues.check(lists.max() ?? 0, "A list of a plan can have", 0...BackupLimits.namesOfPlan, "entries")
        isForAll = change.all ?? (isForAll && (change.tags ?? []).isEmpty)
        if isForAll {
            guard lists.allSatisfy({ $0 == 0 }) else { throw APIRefusal(PoolRefusal(.invalidValue, .backupPlanIsForAll)) }
            tags = []
            machines = []
            groups = []
            return
        }
        if let texts = change.tags { tags = try RequestValues.selectors(texts, most: .max) }
        groups.formIntersection(state.groups.keys)
        for text in change.removeGroups ?? [] { groups.remove(try state.group(atPath: text).id) }
        for text in change.addGroups ?? [] { groups.insert(try state.group(atPath: text).id) }
        for text in change.removeMachines ?? [] {
            let machine = try state.machine(atPath: text)
            if machines.remove(machine.uuid) == nil, selects(machine) {
                throw APIRefusal(PoolRefusal(.invalidValue, .backupPlanKeepsMachine(plan: name, vm: machine.name)))
            }
        }
        let added = try (change.addMachines ?? []).map { (text) throws(APIRefusal) in try state.machine(atPath: text).uuid }
        add(added) { state.machine(withUUID: $0) != nil }
    }
}

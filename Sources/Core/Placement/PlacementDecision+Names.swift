package import PoolModel

// A decision about one virtual machine names others: those that use its disks, and those that a rule keeps together with it or apart from
// it. Its reader may not see all of them.
extension PlacementDecision {
    /// Returns the same decision with only those names that its reader may see.
    package func naming(machines: (VirtualMachineName) -> Bool, rules: (RuleName) -> Bool) -> PlacementDecision {
        PlacementDecision(
            chosen: chosen,
            verdicts: verdicts.map { verdict in
                PlacementVerdict(
                    server: verdict.server, name: verdict.name, finding: verdict.finding.naming(machines: machines, rules: rules),
                    brokenRules: verdict.brokenRules.map { $0.naming(machines: machines, rules: rules) })
            })
    }
}

extension PlacementFinding {
    fileprivate func naming(machines: (VirtualMachineName) -> Bool, rules: (RuleName) -> Bool) -> PlacementFinding {
        guard case .refused(let refusal) = self else { return self }
        return .refused(refusal.naming(machines: machines, rules: rules))
    }
}

extension PlacementRefusal {
    /// Returns the same refusal with only those names that its reader may see.
    package func naming(machines: (VirtualMachineName) -> Bool, rules: (RuleName) -> Bool) -> PlacementRefusal {
        switch self {
        case .diskInUse(let holder):
            .diskInUse(
                DiskHolder(
                    path: holder.path, machine: holder.machine.flatMap { machines($0) ? $0 : nil }, server: holder.server,
                    name: holder.name,
                    isSuspended: holder.isSuspended, storage: holder.storage))
        case .brokenRule(let conflict): .brokenRule(conflict.naming(machines: machines, rules: rules))
        // These name only servers, and the machine itself.
        case .runsUnmanaged, .notPreferred, .leftOut, .inMaintenance, .lost, .stopped, .joining, .dead, .withoutRole, .savedStateNotReached,
            .processorDiffers, .runsThere, .hypervisorOlder, .storageNotShared, .diskElsewhere, .diskServerUnknown, .domainTypeNotSupported,
            .volumeIncomplete, .repositoryNotSeen, .cannotProtect, .device, .oldCopy, .ranOnOldCopy,
            .storageNotSeen, .storageNotMounted, .bridgeMissing, .notEnoughMemory, .notEnoughProcessors, .notEnoughNetwork, .notEnoughDisk:
            self
        }
    }
}

extension RuleConflict {
    /// Returns the same conflict with only those names that its reader may see.
    package func naming(machines: (VirtualMachineName) -> Bool, rules: (RuleName) -> Bool) -> RuleConflict {
        RuleConflict(
            rule: rule.flatMap { rules($0) ? $0 : nil }, kind: kind, machine: machine.flatMap { machines($0) ? $0 : nil }, count: count,
            server: server)
    }
}

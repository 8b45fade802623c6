import PoolModel

/// The troubles of machines that no lost server or repository explains. Each kind has one alert for all its machines.
struct MachineTroubles {
    private static let protectionMemory = Duration.seconds(600)

    let roots: AlertRoots
    let time: PoolTime
    private var state: PoolState { roots.state }

    var findings: [AlertFinding] {
        losses + [copies, endedProtection, lostLimits, brokenRules(.hard), brokenRules(.soft)].compactMap(\.self)
    }

    var losses: [AlertFinding] { (stuck + [crashes, failures]).compactMap(\.self) }

    private var stuck: [AlertFinding?] {
        func isProtected(_ stored: StoredMachine) -> Bool {
            guard let awaited = stored.machine.awaitedStart, stored.machine.lastServer != nil else { return false }
            return awaited.isFailover || awaited.isRestart || state.wouldProtect(stored.machine)
        }
        let down = roots.unexplained(roots.starts.all.filter(isProtected), in: "machines")
        let waiting = roots.unexplained(roots.starts.all.filter { !isProtected($0) }, in: "machines/waiting")
        let ofDown = Message.alertMachinesDown(count: down.count, vms: down.names, reason: roots.starts.reason(for: down))
        let ofWaiting = Message.alertMachinesWait(count: waiting.count, vms: waiting.names, reason: roots.starts.reason(for: waiting))
        return [
            down.finding("machines", .critical, ofDown, hold: .seconds(20)),
            waiting.finding("machines/waiting", .warning, ofWaiting, hold: .seconds(20)),
        ]
    }

    private func isDownAfterCrash(_ stored: StoredMachine) -> Bool {
        stored.status == .error && stored.machine.lastCrash?.epoch == stored.machine.epoch
    }

    /// A restart can be over before anybody has looked at the state, so the alert outlasts it.
    private var crashes: AlertFinding? {
        let listed = Set(state.alerts.listed("crashes")?.machines ?? [])
        let all = state.machines.stored.filter { stored in
            guard let crash = stored.machine.lastCrash else { return false }
            guard !isDownAfterCrash(stored) else { return true }
            let id = stored.machine.id
            return crash.isRecent(at: time) && (listed.contains(id) || !roots.storage.hadHit(id, at: crash.time))
        }
        let group = roots.unexplained(all, in: "crashes")
        let isCritical = group.contains { isDownAfterCrash($0) || $0.machine.lastCrash?.repeats != 0 }
        let message = Message.alertGuestsCrashed(count: group.count, vms: group.names, vm: group.first?.name)
        return group.finding("crashes", isCritical ? .critical : .warning, message, hold: .zero)
    }

    private var failures: AlertFinding? {
        let all = state.machines.stored.filter { $0.status == .error && $0.machine.awaitedStart == nil && !isDownAfterCrash($0) }
        let group = roots.unexplained(all, in: "machines/failed")
        let message = Message.alertMachinesFailed(count: group.count, vms: group.names, vm: group.first?.name, cause: group.first?.cause)
        // A server needs up to 15 seconds to notice that the storage is the cause.
        return group.finding("machines/failed", .warning, message, hold: .seconds(17))
    }

    private var copies: AlertFinding? {
        let numbers = Set(state.activeServers.flatMap(\.unmanagedDomains).map(\.machine))
        let group = MachineGroup(numbers.compactMap(state.machines.stored))
        let isTwice = group.contains { $0.machine.placement != nil }
        let message = Message.alertUnmanagedDomains(vms: group.names, twice: isTwice, vm: group.first?.name)
        return group.finding("machines/unmanaged", isTwice ? .critical : .warning, message, hold: .seconds(20))
    }

    /// The operator may want the new state, so the alert ends by itself.
    private var endedProtection: AlertFinding? {
        guard state.settings.availability.isOn else { return nil }
        let events = state.events(of: .machineUnprotected, within: Self.protectionMemory, before: time)
        let all = Set(events.compactMap { $0.subject?.machine }).compactMap(state.machines.stored).filter { stored in
            guard let placement = stored.machine.placement, placement.protection == .off, stored.machine.protection != .off else {
                return false
            }
            // A server that cannot protect has an alert of its own, and so has a repository that is no longer shared.
            if state.protection.isAvailable, !state.canProtect(on: placement.server) { return false }
            return !state.volumes(of: stored.machine).contains { roots.storage.repositories.contains($0.repository) }
        }
        let group = roots.unexplained(all, in: "protection")
        let message = Message.alertProtectionEnded(vms: group.names, reason: group.first.flatMap { state.protection.obstacle(to: $0) })
        return group.finding("protection", .warning, message, hold: .seconds(10))
    }

    private var lostLimits: AlertFinding? {
        // The move of a disk ends by itself.
        let all = state.machines.stored.filter { stored in
            stored.machine.placement?.limitFault.isEmpty == false && state.diskMove(of: stored.machine) == nil
        }
        let group = roots.unexplained(all, in: "machines/limits")
        let message = Message.alertLimitsNotApplied(vms: group.names, vm: group.first?.name, cause: group.first?.placement?.limitFault)
        return group.finding("machines/limits", .warning, message, hold: .seconds(60))
    }

    private func brokenRules(_ strength: RuleStrength) -> AlertFinding? {
        var names: [String] = []
        var machines: Set<VirtualMachineID> = []
        for rule in state.rulesInOrder where rule.definition.strength == strength {
            let breaches = state.breaches(of: rule.definition)
            if !breaches.isEmpty { names.append(rule.definition.name.text) }
            for breach in breaches { machines.formUnion(breach.machines) }
        }
        guard let first = names.first else { return nil }
        let message = Message.alertRulesBroken(strength: strength, count: names.count, rules: Message.naming(names), rule: first)
        return AlertFinding(
            "rules/\(strength.rawValue)", strength == .hard ? .warning : .advice, message, extent: names.count, machines: Array(machines),
            hold: roots.isPoolWhole ? .seconds(60) : nil)
    }
}

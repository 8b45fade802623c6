package import PoolModel

extension PoolState {
    /// The index of the last change of the object that a command changes: a machine, server, task, rule, account, group,
    /// repository, volume or template, or the settings.
    ///
    /// - Returns: nil if the object does not exist, or if the command changes nothing that has a version.
    package func version(changedBy command: PoolCommand) -> LogIndex? {
        switch command {
        case .machine(_, .openConsole): nil
        case .machine(let machine, _): self.machine(machine)?.changedAt
        case .server(let server, _): member(server)?.changedAt
        case .changeSettings: pool == nil ? nil : settings.changedAt
        case .cancelTask(let task): tasks[task]?.changedAt
        case .rule(.numbered(let rule), _): rules[rule]?.changedAt
        case .rule(.named(let name), _): rule(named: name)?.changedAt
        case .account(.numbered(let account), _): accounts[account]?.changedAt
        case .account(.named(let name), _): account(named: name)?.changedAt
        case .group(.numbered(let group), _): groups[group]?.changedAt
        case .group(.named(let name), _): group(named: name)?.changedAt
        case .repository(let repository, _): self.repository(repository)?.changedAt
        case .volume(let volume, _): self.volume(volume)?.changedAt
        case .template(let template, _): self.template(template)?.changedAt
        default: nil
        }
    }

    /// Refuses an entry whose caller has not seen the newest change. This is certain only here, where the entry is applied.
    func checkExpectation(_ entry: PoolEntry) throws(Refused) {
        guard let expected = entry.expected else { return }
        let version = version(changedBy: entry.command)
        guard version != expected else { return }
        guard let version else {
            throw Refused(.changedMeanwhile, .objectDeletedMeanwhile)
        }
        throw Refused(.changedMeanwhile, .objectChangedMeanwhile(expected: expected, version: version))
    }
}

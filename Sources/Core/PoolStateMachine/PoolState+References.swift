package import PoolModel

// Finds the objects that a request names. A number is returned unchecked: the caller finds out whether the object exists.
extension PoolState {
    func number(of reference: MachineReference) throws(Refused) -> VirtualMachineID {
        switch reference {
        case .numbered(let id): return id
        case .named(let name):
            guard let id = machines.named(name) else { throw Self.notFound(reference) }
            return id
        }
    }

    func number(of reference: MemberReference) throws(Refused) -> ServerID {
        switch reference {
        case .numbered(let id): return id
        case .named(let name):
            guard let server = server(named: name) else {
                throw Refused(.serverNotFound, .noSuchServer(server: name))
            }
            return server.id
        }
    }

    func number(of reference: RuleReference) throws(Refused) -> RuleID {
        if case .numbered(let id) = reference { return id }
        guard let rule = rule(reference) else { throw Self.notFound(reference) }
        return rule.id
    }

    func number(of reference: AccountReference) throws(Refused) -> AccountID {
        switch reference {
        case .numbered(let id): return id
        case .named(let name):
            guard let account = account(named: name) else { throw Self.notFound(reference) }
            return account.id
        }
    }

    func number(of reference: GroupReference) throws(Refused) -> GroupID {
        switch reference {
        case .numbered(let id): return id
        case .named(let name):
            guard let group = group(named: name) else { throw Self.notFound(reference) }
            return group.id
        }
    }

    // MARK: Refusals

    // An object that the caller may not see gets the same answer as one that does not exist.

    static func notFound(_ reference: MachineReference) -> Refused {
        guard case .named(let name) = reference else {
            return Refused(.machineNotFound, .machineIsGone)
        }
        return Refused(.machineNotFound, .noSuchMachine(vm: name))
    }

    static func notFound(_ reference: RuleReference) -> Refused {
        guard case .named(let name) = reference else {
            return Refused(.ruleNotFound, .ruleIsGone)
        }
        return Refused(.ruleNotFound, .noSuchRule(rule: name))
    }

    static func notFound(_ reference: AccountReference) -> Refused {
        guard case .named(let name) = reference else {
            return Refused(.accountNotFound, .accountIsGone)
        }
        return Refused(.accountNotFound, .noSuchAccount(account: name.prefix(64)))
    }

    static func notFound(_ reference: GroupReference) -> Refused {
        guard case .named(let name) = reference else {
            return Refused(.groupNotFound, .groupIsGone)
        }
        return Refused(.groupNotFound, .noSuchGroup(group: name))
    }

    static func notFound(_ task: TaskID) -> Refused {
        Refused(.taskNotFound, .noSuchTask(task: task, limit: PoolLimits.tasks))
    }

    // MARK: Looking

    /// The machine that a request names. Nil if it does not exist.
    package func machine(_ reference: MachineReference) -> VirtualMachine? {
        switch reference {
        case .numbered(let id): machines[id]
        case .named(let name): machine(named: name)
        }
    }

    /// The server that a request names. Nil if it does not exist or was removed.
    package func member(_ reference: MemberReference) -> Server? {
        switch reference {
        case .numbered(let id): servers[id].flatMap { $0.isRemoved ? nil : $0 }
        case .named(let name): server(named: name)
        }
    }

    /// The rule that a request names. It looks for a rule with this name, then for a rule with this number.
    package func rule(_ reference: RuleReference) -> Rule? {
        switch reference {
        case .numbered(let id): rules[id]
        case .named(let name): rule(named: name) ?? UInt64(name.text).flatMap { rules[RuleID($0)] }
        }
    }
}

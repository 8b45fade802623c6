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
                throw Refused(.serverNotFound, "There is no server \(name) in the pool. `ovm server ls` lists the servers.")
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
            return Refused(.machineNotFound, "The requested virtual machine does not exist. `ovm vm ls` lists the virtual machines.")
        }
        return Refused(.machineNotFound, "There is no virtual machine \(name). `ovm vm ls` lists the virtual machines.")
    }

    static func notFound(_ reference: RuleReference) -> Refused {
        guard case .named(let name) = reference else {
            return Refused(.ruleNotFound, "The requested rule does not exist. `ovm rule ls` lists the rules.")
        }
        return Refused(.ruleNotFound, "There is no rule \"\(name)\". `ovm rule ls` lists the rules.")
    }

    static func notFound(_ reference: AccountReference) -> Refused {
        guard case .named(let name) = reference else {
            return Refused(.accountNotFound, "The requested account does not exist. `ovm account ls` lists the accounts.")
        }
        return Refused(.accountNotFound, "There is no account \(name.prefix(64)). `ovm account ls` lists the accounts.")
    }

    static func notFound(_ reference: GroupReference) -> Refused {
        guard case .named(let name) = reference else {
            return Refused(.groupNotFound, "The request refers to a group that does not exist. `ovm group ls` lists the groups.")
        }
        return Refused(.groupNotFound, "There is no group \"\(name)\". `ovm group ls` lists the groups.")
    }

    static func notFound(_ task: TaskID) -> Refused {
        Refused(
            .taskNotFound,
            "There is no task \(task). The pool keeps only the newest \(PoolLimits.tasks) tasks, and `ovm task ls` lists them.")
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

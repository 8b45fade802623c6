import PoolModel

// An object that the caller may not see gets the same answer as one that does not exist.
extension Refused {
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

    static func notFound(_ reference: VolumeReference) -> Refused {
        Refused(.volumeNotFound, .noSuchVolume(volume: reference.name))
    }

    static func notFound(_ reference: TemplateReference) -> Refused {
        Refused(.templateNotFound, .noSuchTemplate(template: reference.name))
    }

    static func notAllowed(_ principal: Principal, without role: OperatorRole?) -> Refused {
        guard let role else {
            return Refused(.notAllowed, .permissionMissing(requester: principal.subject))
        }
        return Refused(.notAllowed, .roleNeeded(requester: principal.subject, role: role))
    }

    static func notOwner(of kind: any MessageArgument, _ principal: Principal) -> Refused {
        Refused(.notAllowed, .ownerNeeded(requester: principal.subject, kind: kind))
    }

    static func unsupported(format version: Int, by servers: [Server]) -> Refused {
        Refused(.formatNotRaised, .formatNotSupported(version: version, servers: servers.map(\.name)))
    }
}

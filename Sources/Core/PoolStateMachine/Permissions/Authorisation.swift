import PoolModel

/// The permission that a command needs.
private enum Right {
    /// To manage virtual machines: a user those of the account and of its groups, a manager all of them.
    case own
    /// To manage all virtual machines, servers and storage.
    case manage
    /// To manage accounts, groups, tokens, settings and the certificate authority.
    case administer
    /// To change the caller's own credentials. Every account may do that.
    case itself

    /// The lowest role that has the permission.
    var role: OperatorRole {
        switch self {
        case .itself: .monitor
        case .own: .user
        case .manage: .manager
        case .administer: .administrator
        }
    }
}

/// The table of permissions. It is checked when a command is applied.
enum Authorisation {
    /// Checks that the principal may give this command. One table lists all permissions; everything else is denied.
    static func check(_ entry: PoolEntry, in state: PoolState) throws(Refused) {
        if state.pool == nil {
            if case .createPool = entry.command { return }
            throw Refused(.noPool, .poolMissing)
        }
        let role = state.role(of: entry.principal)
        guard isAllowed(entry, role, state) else {
            throw Refused.notAllowed(entry.principal, without: missingRole(for: entry, role, state))
        }
        if let role, role < .manager { try OwnershipReview(state).check(entry.command) }
        try TenantShares(state)?.check(entry.command)
        try AlertRights.check(entry, role, in: state)
        guard case .operator(_, let id, let token) = entry.principal, let account = state.accounts[id] else { return }
        try CredentialRule.check(entry.command, by: account, showing: token.flatMap { account.token($0, at: state.poolTime) }, in: state)
    }

    /// The role that the command needs. Nil if the command is refused for another reason than an account's role.
    private static func missingRole(for entry: PoolEntry, _ role: OperatorRole?, _ state: PoolState) -> OperatorRole? {
        guard case .operator(_, let id, _) = entry.principal, let account = state.accounts[id], let role,
            let permission = right(for: entry.command, by: account)
        else { return nil }
        let needed = permission == .itself ? account.role : permission.role
        return role < needed ? needed : nil
    }

    /// - Parameter role: the role of the entry's principal.
    private static func isAllowed(_ entry: PoolEntry, _ role: OperatorRole?, _ state: PoolState) -> Bool {
        switch entry.principal {
        case .operator(let name, let id, let number):
            guard let account = state.accounts[id], account.name == name, let role,
                let right = right(for: entry.command, by: account)
            else { return false }
            if right == .itself, role < account.role { return entry.command.endsToken(number) }
            return role >= right.role
        case .server(let server): return isWord(of: server, entry.command, state)
        case .root(let server):
            // Root could also make the agent write anything, so the rights of an administrator add nothing to that.
            return state.servers[server]?.isRemoved == false && right(for: entry.command, by: nil) != nil
        case .joiner(let token):
            if case .join(let request) = entry.command { return request.token == token }
            return false
        case .master(let server):
            guard let known = state.servers[server] else { return false }
            // A removed master stays in office while the other servers are no majority. It must report the one that is missing. Otherwise
            // nobody could declare that server dead, or remove it.
            if case .reachability = entry.command { return true }
            guard !known.isRemoved else { return false }
            switch entry.command {
            case .raiseFormat, .replaceAuthority, .recoverPool: return true
            case .lease(_, _, .renewal), .lease(_, _, .ordered), .lease(_, _, .fenced): return true
            // Machines leave a server that has lost their repository.
            case .machine(.numbered, .migrate), .machine(.numbered, .stop(.destroy)): return state.leaseTerms != nil
            // An administrator may have named a place meanwhile, or a server may have failed.
            case .changeSettings: return entry.command == SlotCensus.move && SlotCensus(of: state).destination(in: state) != nil
            case .backup(.runPlan), .backup(.begin): return true
            case .volume(.numbered(let id), .delete):
                return state.volumes[id].map(FileExpiry(state, at: entry.proposedAt).hasExpired) ?? false
            case .maintain(.advance), .maintain(.giveUp): return true
            case .machine(.numbered, .snapshot(.advance)): return true
            case .maintain(.balance): return state.settings.capacity.isBalanceAutomatic
            // The master starts only machines that wait for that. An operator may have stopped the machine meanwhile.
            case .machine(.numbered(let machine), .start): return state.machines[machine]?.waitsForStart ?? false
            default: return false
            }
        }
    }

    /// The permission that a command needs. Nil if no operator may give it.
    private static func right(for command: PoolCommand, by account: Account?) -> Right? {
        switch command {
        case .account(let reference, .replaceToken), .account(let reference, .addToken), .account(let reference, .removeToken),
            .account(let reference, .setPassword), .account(let reference, .changeKeys), .account(let reference, .secondFactor):
            account.map { reference == .numbered($0.id) || reference == .named($0.name) } ?? false ? .itself : .administer
        case .machine(_, .snapshot(.advance)): nil
        case .volume(_, .adoptFile): .administer
        case .backup(.backUp(_, nil, _, _)), .backup(.forget(_, _, .some)): .own
        case .backup(.begin(.check, _)), .backup(.begin(.saveDisk, _)): .administer
        case .backup(.begin): nil
        case .backup(.report), .backup(.wrote): nil
        case .backup: .administer
        case .network(.report), .addressReported, .secrets: nil
        case .network, .device: .administer
        case .restore(.reportTest), .restore(.failTest): nil
        case .restore: .own
        case .alerts(.configure), .alerts(.dismissSecrets): .administer
        case .alerts(.handle), .alerts(.putThreshold), .alerts(.deleteThreshold): .manage
        case .alerts(.report), .alerts(.delivered), .alerts(.noteSpace): nil
        case .machine(_, .assign(.some, _)), .volume(_, .approve), .template(_, .approve): .manage
        case .machine, .createMachine, .rule, .createRule, .cancelTask: .own
        case .volume, .createVolume, .template, .createTemplate: .own
        case .maintain(.evacuate), .maintain(.bringBack), .maintain(.rebootPool), .maintain(.balance): .manage
        case .maintain(.checkUpdates), .maintain(.updatePool): .manage
        case .maintain(.advance), .maintain(.giveUp), .maintain(.report): nil
        case .addRepository(let definition) where definition.source != nil: .administer
        case .repository(_, .source): .administer
        case .repository(_, .lock), .repository(_, .unlock), .repository(_, .compared), .repository(_, .marked): nil
        case .server, .addRepository, .repository: .manage
        case .account, .createAccount, .group, .createGroup, .changeSettings, .rotateAuthority, .setCertificate, .createToken, .revokeToken:
            .administer
        case .createPool, .recoverPool, .raiseFormat, .replaceAuthority, .hello, .released, .sessionBlocked, .serverFacts,
            .unmanagedDomains, .lease,
            .reachability, .join, .observed, .savedStateRemoved, .migrationReported, .leftoverGone, .storageReported, .disksResolved:
            nil
        }
    }

    /// Whether this server may give the command. A server reports only about itself, and about alerts.
    private static func isWord(of server: ServerID, _ command: PoolCommand, _ state: PoolState) -> Bool {
        guard let known = state.servers[server], !known.isRemoved else { return false }
        switch command {
        case .alerts(.report), .alerts(.delivered), .alerts(.noteSpace): return true
        case .hello(let hello): return hello.server == server
        case .restore(.test), .restore(.failTest): return true
        case .backup(.report), .repository(_, .compared): return true
        case .backup(.wrote(_, _, let turn, _)): return turn.server == server
        case .repository(_, .lock(let named, _)), .repository(_, .unlock(let named, _)): return named == server
        case .repository(_, .marked(let report)): return report.server == server
        case .addressReported(let report): return report.server == server
        case .secrets(let command): return SecretCommands.allows(command, from: known)
        case .restore(.reportTest(_, let named, _)): return named == server
        case .maintain(.report(let named, _, _)), .network(.report(let named, _, _)): return named == server
        case .released(let named, _), .sessionBlocked(let named, _, _), .serverFacts(let named, _, _), .unmanagedDomains(let named, _, _),
            .observed(_, let named, _, _, _),
            .savedStateRemoved(_, let named, _, _, _), .migrationReported(_, let named, _, _, _), .leftoverGone(_, let named, _, _),
            .storageReported(_, let named, _, _, _), .disksResolved(_, let named, _), .lease(let named, _, .holder):
            return named == server
        default: return false
        }
    }
}

extension PoolCommand {
    /// Whether the command only removes this token. A token whose scope is lower than the account's role may do no more to the account:
    /// with a new token or password it would get the whole role.
    fileprivate func endsToken(_ number: LogIndex?) -> Bool {
        if case .account(_, .removeToken(let removed)) = self { removed == number } else { false }
    }
}

extension Principal {
    /// The requester of work that can outlast a session. The rights of the account are checked again, but the token may have expired.
    var withoutToken: Principal {
        guard case .operator(let name, let account, _) = self else { return self }
        return .operator(name: name, account: account, token: nil)
    }
}

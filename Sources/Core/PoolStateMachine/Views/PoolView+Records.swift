package import PoolModel

// Events, tasks, accounts and join tokens.
extension PoolView {
    // MARK: Events

    /// The index up to which events were deleted.
    package var eventsDroppedUpTo: LogIndex { state.events.droppedUpTo }

    /// The index up to which events of tags were deleted.
    package var tagEventsDroppedUpTo: LogIndex { state.events.tagsDroppedUpTo }

    package var eventCount: Int { isComplete ? state.events.count : state.events.events.count(where: sees) }

    /// Returns the events after `index`, at most `most`. Nil if some events after `index` were already deleted.
    ///
    /// - Parameter isWanted: nil wants every event.
    package func events(after index: LogIndex, most: Int, where isWanted: ((PoolEvent) -> Bool)? = nil) -> [PoolEvent]? {
        guard !isComplete else {
            guard let isWanted else { return state.events.since(index, most: most) }
            return state.events.since(index, most: most, where: isWanted)
        }
        return state.events.since(index, most: most) { sees($0) && isWanted?($0) ?? true }
    }

    /// Whether the reader sees an event.
    package func sees(_ event: PoolEvent) -> Bool { state.sees(event, visibility) }

    // MARK: Tasks

    /// The tasks in no order. The task of a deleted machine is shown only to readers of the whole pool.
    package var tasks: [PoolTask] { state.tasks.values.filter { state.sees($0, visibility) } }

    package func task(_ id: TaskID) -> PoolTask? { state.tasks[id].flatMap { state.sees($0, visibility) ? $0 : nil } }

    // MARK: Accounts and join tokens

    /// The accounts. Readers of a part of the pool see only their own.
    package var accounts: [AccountID: Account] {
        switch visibility {
        case .everything: state.accounts
        case .some(let id, _): state.accounts[id].map { [id: $0] } ?? [:]
        case .nothing: [:]
        }
    }

    package func account(named name: String) -> Account? { accounts.values.first { $0.name == name } }

    /// The groups. Readers of a part of the pool see only their own.
    package var groups: [GroupID: AccountGroup] {
        switch visibility {
        case .everything: state.groups
        case .some(_, let ids): state.groups.filter { ids.contains($0.key) }
        case .nothing: [:]
        }
    }

    package func group(named name: GroupName) -> AccountGroup? { groups.values.first { $0.name == name } }

    /// The members of a group, by name. They see each other.
    package func members(of group: GroupID) -> [Account] { groups[group] == nil ? [] : state.members(of: group) }

    /// The virtual machines of a group, by number.
    package func machines(of group: GroupID) -> [VirtualMachineID] { groups[group] == nil ? [] : state.machines(of: group) }

    /// The resources that the machines of a group use now.
    package func usage(of group: GroupID) -> (memory: Mebibytes, virtualCPUs: Int) {
        groups[group] == nil ? (.zero, 0) : state.usage(of: group)
    }

    /// The join tokens in no order. Only readers of the whole pool see them.
    package var tokens: [StoredToken] { isComplete ? Array(state.tokens.values) : [] }
    package func token(_ id: TokenID) -> StoredToken? { isComplete ? state.tokens[id] : nil }
}

// A joining server has no account, and sees only the token whose secret it has.
extension PoolView {
    package func knows(_ token: TokenID) -> Bool { state.tokens[token] != nil }

    /// The token of a join request. Nil if the pool does not know it, or if the request has another secret.
    package func token(for request: JoinRequest) -> StoredToken? {
        state.tokens[request.token].flatMap { $0.token.secret == request.secret ? $0 : nil }
    }

    /// Returns the reason why the pool would refuse a join now. Nil if it would accept it.
    package func refusal(of request: JoinRequest, at now: PoolTime) -> PoolRefusal? {
        var copy = state
        let entry = PoolEntry(command: .join(request), principal: .joiner(request.token), proposedAt: now)
        guard case .refused(let refusal) = copy.apply(entry, at: state.appliedIndex.next).outcome else { return nil }
        return refusal
    }
}

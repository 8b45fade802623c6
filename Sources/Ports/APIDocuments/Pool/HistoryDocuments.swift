/// One page of the pool's state at an index of its log (`GET /v1/pool/state`). All pages show the same index.
package struct PoolStateDocument: PagedDocument, Hashable {
    package var index: UInt64
    /// The pool time at that index.
    package var time: APITime
    /// The first index whose state the answering server can still show; absent in an answer about the current state.
    package var firstIndex: UInt64?
    package var pool: PoolDocument
    /// Ordered by name. The master is not part of the state, so a former state has no master.
    package var servers: [ServerDocument]
    /// Ordered by name, without their vm.cfg.
    package var machines: [MachineDocument]
    /// The ids of the machines that only the state `base` has; absent without `base`.
    package var goneMachines: [UInt64]?
    /// The rules, ordered by name.
    package var rules: [RuleDocument]
    /// The tags of all virtual machines, ordered by machine name and key.
    package var tags: [MachineTagDocument]
    /// The number of tags in the whole state.
    package var tagCount: Int
    /// The number of rules on all pages together.
    package var ruleCount: Int
    /// The value of `after` for the following page.
    package var next: String?

    package init(
        index: UInt64, time: APITime, firstIndex: UInt64?, pool: PoolDocument, servers: [ServerDocument], machines: [MachineDocument],
        rules: [RuleDocument], tags: [MachineTagDocument], tagCount: Int, ruleCount: Int, next: String? = nil
    ) {
        self.index = index
        self.time = time
        self.firstIndex = firstIndex
        self.pool = pool
        self.servers = servers
        self.machines = machines
        self.rules = rules
        self.tags = tags
        self.tagCount = tagCount
        self.ruleCount = ruleCount
        self.next = next
    }

    package mutating func append(_ page: PoolStateDocument) {
        servers += page.servers
        machines += page.machines
        rules += page.rules
        tags += page.tags
        next = page.next
    }
}

/// A tag and its virtual machine.
package struct MachineTagDocument: Codable, Hashable, Sendable {
    package var machine: String
    package var key: String
    package var value: String

    package init(machine: String, key: String, value: String) {
        self.machine = machine
        self.key = key
        self.value = value
    }
}

/// The changes between two indexes of the log, with their originators and reasons (`GET /v1/pool/diff`).
package struct PoolDiffDocument: Codable, Hashable, Sendable {
    package var from: UInt64
    package var to: UInt64
    /// The pool time at `from`.
    package var fromTime: APITime
    /// The pool time at `to`.
    package var toTime: APITime
    /// The first index whose state the answering server can still show.
    package var firstIndex: UInt64
    /// The number of changed objects. It can be greater than the number in `objects`, which is limited.
    package var objectCount: Int
    /// Ordered by kind: pool, server, vm, rule, token, account.
    package var objects: [ObjectDiffDocument]

    package init(
        from: UInt64, to: UInt64, fromTime: APITime, toTime: APITime, firstIndex: UInt64, objectCount: Int,
        objects: [ObjectDiffDocument]
    ) {
        self.from = from
        self.to = to
        self.fromTime = fromTime
        self.toTime = toTime
        self.firstIndex = firstIndex
        self.objectCount = objectCount
        self.objects = objects
    }
}

/// One changed object.
package struct ObjectDiffDocument: Codable, Hashable, Sendable {
    /// `pool`, `server`, `vm`, `rule`, `token` or `account`, as in events.
    package var kind: String
    package var name: String
    /// `added`, `removed` or `changed`. An object that was removed and created again with the same name is listed as removed and as added.
    package var change: String
    /// The changed fields, ordered by name.
    package var fields: [FieldDiffDocument]
    /// The number of log entries that changed the object. It can be greater than the number in `entries`, which is limited.
    package var entryCount: Int
    /// The newest of these entries, oldest first.
    package var entries: [ChangeEntryDocument]

    package init(
        kind: String, name: String, change: String, fields: [FieldDiffDocument], entryCount: Int, entries: [ChangeEntryDocument]
    ) {
        self.kind = kind
        self.name = name
        self.change = change
        self.fields = fields
        self.entryCount = entryCount
        self.entries = entries
    }
}

/// One field before and after the change, as text. Long texts are cut after 1,024 characters.
package struct FieldDiffDocument: Codable, Hashable, Sendable {
    /// The path in the object's document, such as `requirements.memoryMiB`, or `tags.KEY` for a tag.
    package var name: String
    /// Absent if the field did not exist before.
    package var before: String?
    /// Absent if the field no longer exists.
    package var after: String?

    package init(name: String, before: String?, after: String?) {
        self.name = name
        self.before = before
        self.after = after
    }
}

/// A log entry that changed an object.
package struct ChangeEntryDocument: Codable, Hashable, Sendable {
    package var index: UInt64
    /// Pool time.
    package var time: APITime
    /// The originator, such as `operator admin`.
    package var principal: String
    /// Absent if none was given.
    package var reason: String?
    /// The kind of the event; absent if the entry recorded no event for this object.
    package var kind: String?
    /// The message of the event.
    package var message: String?

    package init(index: UInt64, time: APITime, principal: String, reason: String?, kind: String?, message: String?) {
        self.index = index
        self.time = time
        self.principal = principal
        self.reason = reason
        self.kind = kind
        self.message = message
    }
}

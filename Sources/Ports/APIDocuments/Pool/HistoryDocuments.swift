package struct PoolStateDocument: PagedDocument {
    package var index: UInt64
    package var time: APITime
    package var firstIndex: UInt64?
    package var pool: PoolDocument
    package var servers: [ServerDocument]
    package var machines: [MachineDocument]
    package var goneMachines: [UInt64]?
    package var rules: [RuleDocument]
    package var tags: [MachineTagDocument]
    package var tagCount: Int
    package var ruleCount: Int
    package var next: String?

    package static let schema = SchemaNotes(
        "PoolState", "One page of the pool's state at an index of its log. All pages show the same index.",
        [
            Field("index", "The log index of the state."),
            Field("time", "The pool time at that index."),
            Field(
                "firstIndex",
                "The first index whose state the answering server can still show; absent in an answer about the current state."),
            Field("pool", "The pool as a whole."),
            Field("servers", "The servers, ordered by name. The master is not part of the state, so a former state has no master."),
            Field("machines", "The virtual machines, ordered by name, without their vm.cfg."),
            Field("goneMachines", "The ids of the machines that only the state `base` has; absent without `base`."),
            Field("rules", "The rules, ordered by name."),
            Field("tags", "The tags of all virtual machines, ordered by machine name and key."),
            Field("tagCount", "The number of tags in the whole state."),
            Field("ruleCount", "The number of rules on all pages together."),
            Field("next", "The value of `after` for the following page."),
        ])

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

package struct MachineTagDocument: APIObject {
    package var vm: String
    package var key: String
    package var value: String

    package static let schema = SchemaNotes(
        "MachineTag", "A tag and its virtual machine.",
        [
            Field("vm", "The name of the virtual machine."),
            Field("key", "The tag's key."),
            Field("value", "The tag's value."),
        ])

    package init(vm: String, key: String, value: String) {
        self.vm = vm
        self.key = key
        self.value = value
    }
}

package struct PoolDiffDocument: APIObject {
    package var from: UInt64
    package var to: UInt64
    package var fromTime: APITime
    package var toTime: APITime
    package var firstIndex: UInt64
    package var objectCount: Int
    package var objects: [ObjectDiffDocument]

    package static let schema = SchemaNotes(
        "PoolDiff", "The changes between two indexes of the log.",
        [
            Field("from", "The earlier log index."),
            Field("to", "The later log index."),
            Field("fromTime", "The pool time at `from`."),
            Field("toTime", "The pool time at `to`."),
            Field("firstIndex", "The first index whose state the answering server can still show."),
            Field("objectCount", "The number of changed objects. It can be greater than the number in `objects`, which is limited."),
            Field("objects", "The changed objects, ordered by kind."),
        ])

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

package struct ObjectDiffDocument: APIObject {
    package var kind: String
    package var name: String
    package var change: String
    package var fields: [FieldDiffDocument]
    package var entryCount: Int
    package var entries: [ChangeEntryDocument]

    package static let schema = SchemaNotes(
        "ObjectDiff", "An object that was added, removed or changed.",
        [
            Field("kind", .changedObject, "The kind of the object, as in events."),
            Field("name", "The object's name."),
            Field(
                "change", .objectChange,
                """
                The kind of the change. An object that was removed and created again with the same name is listed as removed and as added.
                """),
            Field("fields", "The changed fields, ordered by name."),
            Field(
                "entryCount",
                "The number of log entries that changed the object. It can be greater than the number in `entries`, which is limited."),
            Field("entries", "The newest of these entries, oldest first."),
        ])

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

package struct FieldDiffDocument: APIObject {
    package var name: String
    package var before: String?
    package var after: String?

    package static let schema = SchemaNotes(
        "FieldDiff", "A field before and after a change, as text. Long texts are cut after 1,024 characters.",
        [
            Field("name", "The path in the object's document, such as `requirements.memoryMiB`, or `tags.KEY` for a tag."),
            Field("before", "The former value. Absent if the field did not exist before."),
            Field("after", "The new value. Absent if the field no longer exists."),
        ])

    package init(name: String, before: String?, after: String?) {
        self.name = name
        self.before = before
        self.after = after
    }
}

package struct ChangeEntryDocument: APIObject {
    package var index: UInt64
    package var time: APITime
    package var principal: String
    package var reason: String?
    package var kind: String?
    package var message: String?

    package static let schema = SchemaNotes(
        "ChangeEntry", "A log entry that changed an object, with its originator, time and reason.",
        [
            Field("index", "The log index."),
            Field("time", "The pool time of the entry."),
            Field("principal", .principal, "The originator, such as `operator admin`."),
            Field("reason", "The reason that the originator gave; absent if there is none."),
            Field("kind", .eventKind, "The kind of the event; absent if the entry recorded no event for this object."),
            Field("message", "The message of the event."),
        ])

    package init(index: UInt64, time: APITime, principal: String, reason: String?, kind: String?, message: String?) {
        self.index = index
        self.time = time
        self.principal = principal
        self.reason = reason
        self.kind = kind
        self.message = message
    }
}

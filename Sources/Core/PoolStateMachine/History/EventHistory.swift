package import PoolModel

/// The newest events of a pool: at most 10,000 and 16 MiB, and of tags at most 2,000 and 2 MiB.
///
/// Programs write tags all the time. If all events had one limit, tags would push out the changes of people.
package struct EventHistory: Sendable {
    private var others = EventShelf(limit: PoolLimits.events, byteLimit: PoolLimits.eventBytes)
    private var tags = EventShelf(limit: PoolLimits.tagEvents, byteLimit: PoolLimits.tagEventBytes)
    /// A chained digest of all events since the founding.
    package private(set) var digest: UInt64 = 0

    /// The index up to which events were deleted, except those of tags. A reader that resumes before this index has missed some.
    package var droppedUpTo: LogIndex { others.droppedUpTo }
    /// The index up to which events of tags were deleted. They are missing from what a reader gets.
    package var tagsDroppedUpTo: LogIndex { tags.droppedUpTo }
    package var count: Int { others.events.count + tags.events.count }
    /// All stored events, oldest first. This is a copy.
    package var events: [PoolEvent] { merged(from: 0, 0, most: count) { _ in true } }

    /// The same history without the events themselves.
    var emptied: EventHistory { EventHistory(restoring: [], droppedUpTo: droppedUpTo, tagsDroppedUpTo: tagsDroppedUpTo, digest: digest) }

    init() {}

    init(restoring events: [PoolEvent], droppedUpTo: LogIndex, tagsDroppedUpTo: LogIndex, digest: UInt64) {
        for event in events {
            if event.isOfTag { tags.append(event) } else { others.append(event) }
        }
        others.droppedUpTo = droppedUpTo
        tags.droppedUpTo = tagsDroppedUpTo
        self.digest = digest
    }

    /// - Parameter principal: the principal of the event's entry. The event can name the one that asked for the change instead.
    mutating func append(_ event: PoolEvent, reportedBy principal: Principal) {
        var next = StateDigest()
        next.add(digest)
        next.add(event.index.number)
        next.add(event.kind)
        next.add(event.object)
        next.add(event.message)
        next.add(principal.description)
        next.add(event.reason)
        next.add(UInt64(bitPattern: event.time.milliseconds))
        next.add(event.subject?.machine?.number ?? 0)
        next.add(event.subject?.owner?.number ?? 0)
        next.add(event.subject?.group?.number ?? 0)
        digest = next.result
        if event.isOfTag { tags.append(event) } else { others.append(event) }
    }

    /// Returns the wanted events after `index`, at most `most`. Nil if some events after `index` were already deleted. Deleted events of
    /// tags do not count: see ``tagsDroppedUpTo``.
    package func since(_ index: LogIndex, most: Int, where isWanted: (PoolEvent) -> Bool = { _ in true }) -> [PoolEvent]? {
        guard index >= droppedUpTo else { return nil }
        return merged(from: others.position(after: index), tags.position(after: index), most: most, where: isWanted)
    }

    /// The events of a kind that is not about tags, from the newest one back to the first time that `isRecent` refuses.
    func newest(of kind: PoolEventKind, while isRecent: (PoolTime) -> Bool) -> [PoolEvent] {
        let word = kind.rawValue
        var found: [PoolEvent] = []
        for position in (0..<others.events.count).reversed() {
            guard isRecent(others.events[position].time) else { break }
            if others.events[position].kind == word { found.append(others.events[position]) }
        }
        return found
    }

    /// Merges the events from these positions on, in the order of the log.
    private func merged(from other: Int, _ tag: Int, most: Int, where isWanted: (PoolEvent) -> Bool) -> [PoolEvent] {
        var (other, tag) = (other, tag)
        var found: [PoolEvent] = []
        while found.count < most {
            let event: PoolEvent
            let isTagNext =
                tag < tags.events.count
                && (other == others.events.count || tags.events[tag].precedes(others.events[other]))
            if isTagNext {
                event = tags.events[tag]
                tag += 1
            } else if other < others.events.count {
                event = others.events[other]
                other += 1
            } else {
                break
            }
            if isWanted(event) { found.append(event) }
        }
        return found
    }
}

extension PoolEvent {
    /// Whether a tag was set or deleted.
    package var isOfTag: Bool { kind == PoolEventKind.tagSet.rawValue || kind == PoolEventKind.tagDeleted.rawValue }

    fileprivate func precedes(_ other: PoolEvent) -> Bool { (index, ordinal) < (other.index, other.ordinal) }
}

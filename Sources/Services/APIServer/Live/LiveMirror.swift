import APIDocuments
import PoolModel
import PoolStateMachine

/// The pool's documents for all streams whose readers see the same. So ten browsers cost little more than one.
///
/// The mirror has no task of its own. A stream that finds an update due reads the state and updates the mirror for all.
actor LiveMirror {
    /// The work of the stream whose turn it is.
    struct Duty: Hashable, Sendable {
        let isReview: Bool
        let needsProgress: Bool
    }

    /// The changes since a message.
    struct News: Sendable {
        let version: UInt64
        let index: LogIndex
        /// The changed documents, as a part of a message; empty if there are none.
        let members: String
    }

    private var documents = LiveDocuments()
    private var alarms: [UInt64: AsyncStream<LiveFeed.Wake>.Continuation] = [:]
    private var streams: UInt64 = 0
    private var updateDue = ContinuousClock.now
    private var reviewDue = ContinuousClock.now
    /// The newest part of a message, with the version after which it begins. Most streams need the same one.
    private var latest: (after: UInt64, news: News)?

    // MARK: Streams

    /// Wakes a stream after each update, until it leaves with the returned number.
    func join(_ alarm: AsyncStream<LiveFeed.Wake>.Continuation) -> UInt64 {
        streams += 1
        alarms[streams] = alarm
        return streams
    }

    func leave(_ stream: UInt64) { alarms[stream] = nil }

    /// The changes after a version. Nil if the version is too old.
    func news(after version: UInt64) throws -> News? {
        if let latest, latest.after == version, latest.news.version == documents.version { return latest.news }
        guard let content = LiveContent(documents, after: version) else { return nil }
        let news = News(version: documents.version, index: documents.index, members: try content.members())
        latest = (version, news)
        return news
    }

    /// The documents for the first message of a stream. It may be long, so the stream encodes it by itself.
    func beginning(since index: LogIndex, former: PoolView?) -> (content: LiveContent, version: UInt64, index: LogIndex) {
        (LiveContent(documents, since: index, former: former), documents.version, documents.index)
    }

    // MARK: Updates

    /// Returns the work that is due now. The caller must do it, and no other stream gets the same.
    func duty() -> Duty? {
        let now = ContinuousClock.now
        guard now >= updateDue else { return nil }
        updateDue = now + APILimits.watchBatch
        let isReview = now >= reviewDue
        if isReview { reviewDue = now + APILimits.watchReview }
        return Duty(isReview: isReview, needsProgress: isReview && documents.hasRunningTasks)
    }

    /// Compares the documents with a state, and wakes the streams if something may have changed.
    func update(to state: PoolView, master: ServerID?, voters: [ServerID], isReview: Bool, progress: [UInt64: TaskProgressDocument]?) {
        let (start, former) = (ContinuousClock.now, documents.version)
        if let progress { documents.take(progress) }
        documents.update(to: state, master: master, voters: voters, isReview: isReview)
        // A large pool gets fewer updates, so that they never take more than a tenth of a processor.
        let end = ContinuousClock.now
        let pause = (end - start) * 9
        if isReview { reviewDue = max(reviewDue, end + pause) } else { updateDue = max(updateDue, end + pause) }
        guard documents.version != former else { return }
        for alarm in alarms.values { alarm.yield(.news) }
    }
}

/// The mirrors of this server. A mirror exists as long as a stream uses it.
actor LiveMirrors {
    private var mirrors: [Visibility: (mirror: LiveMirror, streams: Int)] = [:]

    var count: Int { mirrors.count }

    /// Returns the mirror for readers with this sight. Each call needs a call of `leave`.
    func join(_ visibility: Visibility) -> LiveMirror {
        let mirror = mirrors[visibility]?.mirror ?? LiveMirror()
        mirrors[visibility] = (mirror, (mirrors[visibility]?.streams ?? 0) + 1)
        return mirror
    }

    func leave(_ visibility: Visibility) {
        guard let (mirror, streams) = mirrors[visibility] else { return }
        mirrors[visibility] = streams > 1 ? (mirror, streams - 1) : nil
    }
}

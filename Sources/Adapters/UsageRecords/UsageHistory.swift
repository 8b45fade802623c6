package import AgentCore
package import AgentPorts
package import PoolModel

/// The resources that the pool's virtual machines used on this server: a day in steps of 15 seconds, and a year in hours.
package actor UsageHistory {
    /// The steps in seconds.
    package static let shortStep: Int64 = 15
    package static let longStep: Int64 = 3_600
    /// The seconds that are kept in short steps, and in long ones.
    package static let day: Int64 = 86_400
    package static let year: Int64 = 366 * day
    /// The steps of the last minute.
    private static let recentSteps: Int = 4
    private static let recency: Duration = .seconds(50)

    private let pool: UniqueIdentifier
    private let short: UsageFiles
    private let long: UsageFiles
    /// The counters of each domain at the last measurement.
    private var former: (time: MonotonicInstant, counters: ServerUse.Counters)?
    /// The start of the newest slot.
    private var newest: Int64?
    /// The last hour that was checked for a summary.
    private var summedUp: Int64?
    /// The files to which this process has written.
    private var isWritten: Set<Int64> = []
    /// The steps of the last minute with their ends, oldest first.
    private var steps: [(end: MonotonicInstant, use: ServerUse)] = []

    /// - Parameter folder: an absolute path. The folder is made when it is needed.
    package init(folder: String, pool: UniqueIdentifier) {
        self.pool = pool
        // The first day is deleted hour by hour, so an hour more is needed.
        short = UsageFiles(folder: folder, name: "seconds", step: Self.shortStep, span: Self.longStep, count: 26)
        long = UsageFiles(folder: folder, name: "hours", step: Self.longStep, span: 30 * Self.day, count: 14)
    }

    // MARK: Recording

    /// Measures the use in each step until the task is cancelled.
    ///
    /// - Parameters:
    ///   - usage: reads the resources in use from the hypervisor.
    ///   - surroundings: completes such a reading.
    ///   - report: gets the reason when nothing can be stored, once for each row of failures.
    package nonisolated func keepRecording(
        clock: any ClockPort, usage: @Sendable () async throws(HypervisorError) -> [DomainUsage],
        surroundings: @Sendable ([DomainUsage]) async -> UsageSurroundings, report: @Sendable (String) -> Void
    ) async {
        var isFailing = false
        while !Task.isCancelled {
            let step = Self.shortStep * 1_000
            let rest = step - clock.now().wall.milliseconds % step
            do { try await Task.sleep(for: .milliseconds(rest)) } catch { return }
            do {
                let domains: [DomainUsage] = try await usage()
                try await record(domains, in: await surroundings(domains), at: clock.now())
                isFailing = false
            } catch {
                let cause = (error as? HypervisorError)?.message ?? (error as? UsageFailure)?.message ?? "\(error)"
                // An agent that stops cancels the measurement. That is no failure.
                if !isFailing, !Task.isCancelled { report(cause) }
                isFailing = true
            }
        }
    }

    /// Stores the average use since the last measurement.
    ///
    /// - Throws: an error if nothing can be written. The next measurement tries again.
    package func record(_ usage: [DomainUsage], in surroundings: UsageSurroundings = UsageSurroundings(), at now: AgentTime) throws {
        let counters: ServerUse.Counters = ServerUse.Counters(
            domains: usage.filter { $0.ownership.pool == pool }, surroundings: surroundings)
        defer { former = (now.monotonic, counters) }
        guard let former, now.monotonic > former.time else { return }
        let passed = (now.monotonic - former.time).wholeNanoseconds / 1_000_000
        guard passed > 0 else { return }
        let use: ServerUse = ServerUse(from: former.counters, to: counters, milliseconds: passed)
        steps = Array(steps.filter { now.monotonic - $0.end < Self.recency }.suffix(Self.recentSteps - 1))
        steps.append((end: now.monotonic, use: use))
        let end = now.wall.milliseconds / 1_000 / Self.shortStep * Self.shortStep
        let start = end - Self.shortStep
        // The slots of a file must be in order, and the clock can be set back.
        guard start > newestSlot(before: start) else { return }
        var slot: UsageSlot = UsageSlot(start: start, levels: use.machines.mapValues(\.level))
        slot.repositories = use.repositories
        slot.domain0 = use.domain0
        let file = start / short.span
        try short.append(slot, isFirst: isWritten.insert(file).inserted)
        newest = start
        try sumUp(before: file * short.span)
    }

    /// The start of the newest slot; 0 without one. Slots from the future of a wrong clock are deleted, because they would block all others.
    private func newestSlot(before start: Int64) -> Int64 {
        let known = newest ?? short.newest ?? 0
        guard known > start + Self.longStep else { return known }
        short.prune(at: start)
        long.prune(at: start)
        return short.newest ?? 0
    }

    /// Stores the averages of the complete hours that have none yet.
    private func sumUp(before end: Int64) throws {
        guard summedUp != end else { return }
        let first = (long.newest ?? 0) + Self.longStep
        for hour in Self.hours(of: short.slots(since: first, until: end)) { try long.append(hour, isFirst: true) }
        short.prune(at: end)
        long.prune(at: end)
        isWritten = isWritten.filter { $0 * short.span >= end }
        summedUp = end
    }

    /// The averages of short slots in each hour, oldest first.
    private static func hours(of slots: [UsageSlot]) -> [UsageSlot] {
        Dictionary(grouping: slots) { $0.start / longStep }.sorted { $0.key < $1.key }.map { hour, slots in
            var mean: UsageSlot = UsageSlot(
                start: hour * longStep, levels: means(of: slots.map(\.levels)).mapValues { $0.level(over: slots.count) })
            mean.repositories = means(of: slots.map(\.repositories)).mapValues { $0.level(over: slots.count) }
            mean.domain0 = FigureMean(of: slots.map(\.domain0)).value
            return mean
        }
    }

    private static func means<Key: Hashable>(of steps: [[Key: UsageLevel]]) -> [Key: UsageMean] {
        var means: [Key: UsageMean] = [:]
        for levels in steps {
            for (key, level) in levels { means[key, default: UsageMean()].add(level) }
        }
        return means
    }

    // MARK: Reading

    /// The averages of the last minute. Nil if the measurements have not begun, or have stopped.
    package func recentUse(at now: MonotonicInstant) -> ServerUse? {
        guard let last = steps.last, now - last.end < Self.recency else { return nil }
        return last.use.averaged(with: steps.dropLast().map(\.use))
    }

    /// The average use of each machine in the steps in which it was here.
    ///
    /// - Parameter time: the beginning, in seconds since 1970, within the last day.
    package func averages(since time: Int64) -> [VirtualMachineID: UsageLevel] {
        Self.means(of: short.slots(since: time).map(\.levels)).mapValues(\.level)
    }

    /// The average use in equal steps. A step without a measurement is absent.
    ///
    /// - Parameters:
    ///   - machine: nil for all machines of the server together.
    ///   - repository: selects the disks and the jobs in it. `machine` must be nil then.
    ///   - time: the beginning, in seconds since 1970. Before the last day, only hours are known.
    ///   - step: in seconds; at least 1.
    package func levels(
        of machine: VirtualMachineID?, in repository: RepositoryID? = nil, since time: Int64, step: Int64, at now: PoolTime
    ) -> [(start: Int64, level: UsageLevel)] {
        let isRecent = time >= now.milliseconds / 1_000 - Self.day - Self.longStep
        var slots = (isRecent ? short : long).slots(since: time, only: machine)
        if !isRecent {
            // The present hour has no summary yet. Without it, a new machine would have an empty week.
            let next = slots.last.map { $0.start + Self.longStep } ?? time
            slots += Self.hours(of: short.slots(since: next, only: machine))
        }
        var means: [Int64: UsageMean] = [:]
        for slot in slots {
            let found: UsageLevel? = if let repository { slot.repositories[repository] } else { slot.level(of: machine) }
            guard let level = found else { continue }
            means[slot.start / step, default: UsageMean()].add(level)
        }
        return means.sorted { $0.key < $1.key }.map { ($0.key * step, $0.value.level) }
    }
}

import AgentCore
import PoolModel
import Testing

@Suite("The pacer of a migration")
struct MigrationPacerTests {
    /// A guest of 4 GiB with eight CPUs. The network copies 100 MiB a second.
    private struct Course {
        var pacer: MigrationPacer
        var now: Duration = .zero
        var processorTime: Duration = .zero

        init(limit: PauseLimit? = nil, ownCap: Int? = nil) {
            pacer = MigrationPacer(memory: Mebibytes(4_096), virtualCPUs: 8, ownCap: ownCap, limit: limit, at: .zero)
        }

        mutating func begin(_ mebibytes: Int) { pacer.beginRound(pages: mebibytes * 256, processorTime: processorTime, at: now) }

        /// Copies one round, while the guest wants two CPUs.
        ///
        /// - Returns: the guest's cap during the round.
        @discardableResult
        mutating func round(_ mebibytes: Int, use: Int = 200) -> Int? {
            begin(mebibytes)
            let cap: Int? = pacer.cap
            let length: Duration = .milliseconds(min(mebibytes, 4_096) * 10)
            now += length
            processorTime += length * min(use, cap ?? use) / 100
            pacer.endRound(at: now)
            return cap
        }

        mutating func rounds(_ sizes: [Int]) -> [Int?] { sizes.map { round($0) } }
    }

    @Test("a guest keeps its speed if the rounds shrink fast enough, or are short")
    func leavesQuietGuest() {
        for sizes in [[4_096, 1_000, 250, 60, 15], [4_096, 25, 25, 25, 25]] {
            var course: Course = Course(limit: .automatic)

            let caps: [Int?] = course.rounds(sizes)

            #expect(caps == [nil, nil, nil, nil, nil] && course.pacer.refusedPause == nil)
        }
    }

    @Test("the cap follows from the CPU time that the guest uses, and ends before the guest must suspend itself")
    func slowsBusyGuest() {
        var course: Course = Course()

        // Three rounds must shrink 10 s to 0.3 s, which needs a factor of 0.31. Rounds of equal size count as 4.
        // The third round uses up the 10 s below a tenth of the guest's speed.
        let caps: [Int?] = course.rounds([4_096, 1_000, 1_000, 300, 100])
        let last: Int? = course.pacer.cap
        course.pacer.guestSuspended(at: course.now + .milliseconds(40))

        #expect(caps == [nil, nil, 15, 20, 20] && last == nil)
        #expect(
            course.pacer.pause(at: course.now + .milliseconds(250)) == GuestPause(.milliseconds(250), slowedFor: .seconds(14), toPercent: 7)
        )
    }

    @Test("the suspend is near in the fifth round, or in a short one", arguments: [[4_096, 1_000, 1_000, 1_000, 1_000], [4_096, 20]])
    func announcesSuspend(sizes: [Int]) {
        var course: Course = Course()
        _ = course.rounds(Array(sizes.dropLast()))
        let isEarly: Bool = course.pacer.isSuspendNear

        course.begin(sizes[sizes.count - 1])

        #expect(!isEarly && course.pacer.isSuspendNear)
    }

    @Test("the holes in the first round do not make the network look faster")
    func ignoresHoles() {
        var course: Course = Course()

        #expect(course.rounds([16_384, 1_000, 1_000]) == [nil, nil, 15])
    }

    @Test("a guest runs at its own speed again if the lowest cap does not help, and the migration goes on")
    func endsFutileSlowdown() {
        var course: Course = Course()

        let caps: [Int?] = course.rounds([4_096, 4_096, 4_096, 4_096, 4_096])

        #expect(caps == [nil, 14, nil, nil, nil] && course.pacer.refusedPause == nil)
    }

    @Test("a guest stays below a tenth of its speed for 10 s at most, also within a long round")
    func boundsStarvation() {
        var course: Course = Course()
        course.round(4_096)
        course.begin(4_096)

        course.pacer.timePassed(to: course.now + .milliseconds(9_900))
        let early: Int? = course.pacer.cap
        course.pacer.timePassed(to: course.now + .seconds(10))
        let late: Int? = course.pacer.cap

        #expect(early == 14)
        #expect(late == 20)
        #expect(course.pacer.hasStarved && course.pacer.endOfStarvation == nil)
    }

    @Test("a guest never gets more than its own cap")
    func keepsOwnCap() {
        var course: Course = Course(ownCap: 6)

        let caps: [Int?] = [4_096, 1_000, 1_000].map { course.round($0, use: 6) }

        #expect(caps == [nil, nil, nil])
    }

    @Test("a migration of the balance takes at most half of the guest's speed, and gives up while the guest runs")
    func sparesGuest() {
        var course: Course = Course(limit: .automatic)

        let caps: [Int?] = course.rounds([4_096, 500, 500])
        let before: Duration? = course.pacer.refusedPause
        course.begin(500)

        #expect(caps == [nil, nil, 100] && before == nil)
        #expect(course.pacer.refusedPause == .seconds(5) && course.pacer.cap == nil && course.pacer.pause(at: course.now) == nil)
    }

    @Test("the size of the last round ends a migration only if it has a limit", arguments: [nil, PauseLimit.requested(milliseconds: 500)])
    func judgesLastRound(limit: PauseLimit?) {
        var course: Course = Course(limit: limit)
        _ = course.rounds([4_096, 20, 20, 20, 20])
        course.pacer.guestSuspended(at: course.now)

        course.begin(300)

        #expect(course.pacer.refusedPause == (limit == nil ? nil : Duration.seconds(3)))
    }

    @Test("a last round that hangs ends at the limit, and a finished one does not", arguments: [true, false])
    func watchesTime(isFinished: Bool) {
        var course: Course = Course(limit: .automatic)
        _ = course.rounds([4_096, 20, 20, 20, 20])
        course.pacer.guestSuspended(at: course.now)
        if isFinished { course.round(20) } else { course.begin(20) }

        course.pacer.timePassed(to: course.now + .milliseconds(700))
        let early: Duration? = course.pacer.refusedPause
        course.pacer.timePassed(to: course.now + .milliseconds(1_100))

        #expect(early == nil && course.pacer.refusedPause == (isFinished ? nil : Duration.milliseconds(1_100)))
    }

    @Test("empty rounds and an unknown CPU time lead to no cap")
    func takesOddReports() {
        var course: Course = Course()
        _ = course.rounds([0, 0, 4_096])
        course.pacer.beginRound(pages: .max, processorTime: nil, at: course.now)

        #expect(course.pacer.cap == nil)
    }
}

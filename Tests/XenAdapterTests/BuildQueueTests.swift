import AgentCore
import PoolModel
import Synchronization
import Testing

@testable import XenAdapter

@Suite("Many starts at once", .timeLimit(.minutes(1)))
struct BuildQueueTests {
    private static let done = BuildQueue.Outcome(result: .done, hasTimedOut: false)

    /// Begins builds that hang, and then one more. Returns the number of observations before that one began.
    private func observations(beside hanging: Int, processors: Int, idle: Int) async -> Int {
        let count = Mutex(0)
        let queue = BuildQueue(processors: processors) {
            count.withLock { $0 += 1 }
            return idle
        }
        let (began, beginning) = AsyncStream.makeStream(of: Void.self)
        return await withTaskGroup(of: Void.self) { group in
            for _ in 0..<hanging {
                group.addTask {
                    _ = await queue.run {
                        beginning.yield()
                        let (never, open) = AsyncStream.makeStream(of: Void.self)
                        for await _ in never {}
                        open.finish()
                        return Self.done
                    }
                }
            }
            for await _ in began.prefix(hanging) {}
            _ = await queue.run { Self.done }
            group.cancelAll()
            return count.withLock { $0 }
        }
    }

    @Test("each CPU gets a build at once")
    func usesAllProcessors() async { #expect(await observations(beside: 3, processors: 4, idle: 0) == 0) }

    @Test("a further build waits for a busy server, but not for ever")
    func waitsWhileBusy() async { #expect(await observations(beside: 1, processors: 1, idle: 499) == BuildQueue.mostObservations) }

    @Test("builds that hang on an idle server hold up no other")
    func passesHangingBuilds() async { #expect(await observations(beside: 5, processors: 1, idle: 500) == 5) }

    @Test("the next build begins at the end of the former one, also within an observation")
    func endsObservation() async {
        let (observed, observing) = AsyncStream.makeStream(of: Void.self)
        let queue = BuildQueue(processors: 1) {
            observing.finish()
            let (never, open) = AsyncStream.makeStream(of: Void.self)
            for await _ in never {}
            open.finish()
            return 0
        }
        let build: @Sendable () async -> BuildQueue.Outcome = {
            for await _ in observed {}
            return Self.done
        }

        async let first = queue.run(build)
        async let second = queue.run(build)

        let results = await [first, second]
        #expect(results == [.done, .done])
    }

    @Test(
        "a build that reached a time limit of libxl is repeated, up to a limit, and no other failure is",
        arguments: [(timeouts: 0, attempts: 1), (2, 3), (100, BuildQueue.mostAttempts)])
    func repeatsSlowBuilds(timeouts: Int, attempts: Int) async {
        let count = Mutex(0)

        let result = await BuildQueue(processors: 1) { 0 }.run {
            let attempt = count.withLock { count in
                count += 1
                return count
            }
            return BuildQueue.Outcome(result: .failed(cause: "\(attempt)"), hasTimedOut: attempt <= timeouts)
        }

        #expect(result == .failed(cause: "\(attempts)"))
    }

    @Test(
        "libxl's log shows that it has given up waiting",
        arguments: [
            ("libxl_aoutils.c:539:async_exec_timeout:killing execution of /var/lib/xen/ovm-vif online because of timeout", true),
            ("libxl_exec.c:403:spawn_watch_event:domain 3 device model: startup timed out", true),
            ("libxl_bootloader.c:738:bootloader_timeout:Domain 3:killing bootloader because of timeout", false),
            ("libxl_device.c:1337:device_hotplug_child_death_cb:script: /a.img does not exist", false),
        ])
    func readsTimeouts(line: String, hasTimedOut: Bool) {
        let log = CallLog()

        log.add(line, level: 8)

        #expect(log.cause != nil && log.hasTimedOut == hasTimedOut)
    }

    @Test("the wait for a disk counts as idle, and the time of guests does not")
    func readsIdleTime() {
        #expect(ProcessorTime.idleTime(in: "cpu  1 2 3 400 50 6 7 9000 0 0\ncpu0 1 2 3 4 5 6 7 8 0 0\n") == .milliseconds(4_500))
        #expect(ProcessorTime.idleTime(in: "") == nil)
    }
}

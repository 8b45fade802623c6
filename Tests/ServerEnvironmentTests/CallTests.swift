import Dispatch
import ServerEnvironment
import Testing

@Suite("Blocking calls")
struct CallTests {
    private static func run(_ threads: CallThreads, timeout: Duration?, _ work: @escaping @Sendable () -> Int) async throws -> Int {
        try await threads.run(timeout: timeout, slowness: .seconds(60), onSlow: { _ in }, work)
    }

    @Test("a hanging call ends at its timeout, and other calls continue")
    func outlivesHungCall() async throws {
        let threads = CallThreads(most: 2, mostWaiting: 4)
        let release = DispatchSemaphore(value: 0)
        defer { release.signal() }

        await #expect(throws: CallEnd.timedOut) {
            try await Self.run(threads, timeout: .milliseconds(20)) {
                release.wait()
                return 1
            }
        }

        for number in 0..<8 { #expect(try await Self.run(threads, timeout: .seconds(30), { number }) == number) }
    }

    @Test("if all threads hang, calls wait in a queue, and a full queue rejects them")
    func boundsWaitingCalls() async throws {
        let threads = CallThreads(most: 1, mostWaiting: 1)
        let release = DispatchSemaphore(value: 0)

        for _ in 0..<2 {
            await #expect(throws: CallEnd.timedOut) {
                try await Self.run(threads, timeout: .milliseconds(20)) {
                    release.wait()
                    return 1
                }
            }
        }
        await #expect(throws: CallEnd.refused) { try await Self.run(threads, timeout: nil) { 3 } }

        release.signal()
        release.signal()
        // The two cancelled calls have ended or end now, so the queue has space again.
        var answer: Int?
        while answer == nil {
            do { answer = try await Self.run(threads, timeout: nil) { 4 } } catch { await Task.yield() }
        }
        #expect(answer == 4)
    }

    @Test("a cancelled caller does not wait for the call")
    func stopsWaiting() async {
        let threads = CallThreads(most: 1, mostWaiting: 1)
        let release = DispatchSemaphore(value: 0)
        defer { release.signal() }
        let caller = Task {
            try await Self.run(threads, timeout: nil) {
                release.wait()
                return 1
            }
        }

        caller.cancel()

        await #expect(throws: CallEnd.cancelled) { try await caller.value }
    }

    @Test("a slow call is reported repeatedly")
    func namesSlowCall() async throws {
        let threads = CallThreads(most: 1, mostWaiting: 1)
        let release = DispatchSemaphore(value: 0)

        let answer = try await threads.run(timeout: nil, slowness: .milliseconds(5), onSlow: { _ in release.signal() }) {
            release.wait()
            release.wait()
            return 5
        }

        #expect(answer == 5)
    }
}

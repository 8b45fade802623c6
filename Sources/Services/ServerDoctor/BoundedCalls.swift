import SystemBasics
import DiskImages
import ServerEnvironment
import Synchronization

/// Runs blocking calls with a time limit. Each subject has one thread, so storage that hangs for days uses only that thread.
final class BoundedCalls: Sendable {
    let limit: Duration
    private let threads = Mutex<[String: CallThreads]>([:])

    init(limit: Duration = .seconds(20)) { self.limit = limit }

    /// The limit as a part of a sentence.
    var within: String { "within \(limit.components.seconds) s" }

    /// - Returns: nil if the call has not ended in time, or if the task was cancelled.
    func run<Value: Sendable>(_ subject: String, _ work: @escaping @Sendable () -> Value) async -> Value? {
        let thread = threads.withLock { threads in
            // One call may wait, because the thread of the last call ends a moment after its result.
            let thread = threads[subject] ?? CallThreads(name: "ovm.doctor", most: 1, mostWaiting: 1)
            threads[subject] = thread
            return thread
        }
        do { return try await thread.run(timeout: limit, slowness: limit, onSlow: { _ in }, work) } catch { return nil }
    }

    /// The result of a program.
    struct Output: Sendable {
        var bytes: [UInt8] = []
        /// Whether the program wrote more than the limit. `bytes` then has the last whole lines.
        var isCut = false
        /// Nil if the program ended with status 0. Otherwise the reason, with its error output.
        var failure: String?
    }

    private struct Overdue: Error {}

    /// Runs a program. It is killed shortly before the time limit, so that its output until then is returned.
    func output(of path: String, _ arguments: [String], most: Int = 64 * 1_024) async -> Output {
        let end = ContinuousClock.now + limit * 0.9
        let overdue = "The program did not end \(within)."
        let output = await run(path) {
            var output = Output()
            do throws(Overdue) {
                let result = try ChildProgram(path: path, arguments: arguments).run(
                    check: { () throws(Overdue) in if ContinuousClock.now >= end { throw Overdue() } },
                    onOutput: { (part) throws(Overdue) in
                        output.bytes += part
                        if output.bytes.count > 2 * most { output.cut(to: most) }
                    })
                switch result {
                case .success(let end):
                    output.failure = end.status == 0 ? nil : "The program ended with status \(end.status).\n\(end.errors)"
                case .failure(let failure): output.failure = "The program could not be started: \(ErrorText.of(failure.code))."
                }
            } catch {
                output.failure = overdue
            }
            output.cut(to: most)
            return output
        }
        return output ?? Output(failure: overdue)
    }
}

extension BoundedCalls.Output {
    /// Keeps whole lines only. The rest of a cut line could be a secret without the word that marks it.
    mutating func cut(to most: Int) {
        guard bytes.count > most else { return }
        bytes = Array(bytes.suffix(most).drop { $0 != UInt8(ascii: "\n") }.dropFirst())
        isCut = true
    }
}

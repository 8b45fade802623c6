package import AgentPorts
import PoolModel
import Synchronization
import VMConfigFile

/// Asks the guest of the self-test through its text console, one question at a time.
///
/// A question is repeated until the guest answers, so it can be asked during a boot or a migration. The guest carries it out once.
package struct GuestLink: Sendable {
    package typealias Opener = @Sendable () async throws(ConsoleFailure) -> any ConsoleStream

    private let timeout: Duration
    private let repetition: Duration
    private let open: Opener

    /// - Parameters:
    ///   - timeout: the limit for each question. A cancelled task ends the wait too.
    ///   - repetition: the time after which a question is sent again.
    ///   - open: opens the text console of the machine's present placement. It is called for each question, and again after a failure.
    package init(timeout: Duration, repetition: Duration = .seconds(2), open: @escaping Opener) {
        self.timeout = timeout
        self.repetition = repetition
        self.open = open
    }

    /// The first answer shows that the guest has booted. It needs no disk.
    package func status() async throws(GuestFailure) -> GuestStatus { try GuestStatus(await ask("status")) }

    /// Lets the longest pause begin at zero again.
    package func resetPause() async throws(GuestFailure) -> GuestStatus { try GuestStatus(await ask("reset")) }

    /// Writes one block at once, and then two in a second, after those that the disk has. The longest pause begins at zero again.
    package func startWriting() async throws(GuestFailure) -> GuestStatus { try GuestStatus(await ask("write")) }

    package func stopWriting() async throws(GuestFailure) -> GuestStatus { try GuestStatus(await ask("rest")) }

    /// Reads all blocks past the guest's cache, and compares their bytes.
    ///
    /// - Parameter expected: the blocks that the disk must have, such as `acknowledged` from before a snapshot or a fence.
    package func check(expecting expected: Int = 0) async throws(GuestFailure) -> BlockCheck {
        try BlockCheck(await ask("check"), expecting: expected)
    }

    /// Writes 1 to 1,000 further blocks without a pause.
    package func measureWrites(count: Int = 32) async throws(GuestFailure) -> WriteLatency {
        let answer: GuestAnswer = try await ask("measure \(count)")
        return WriteLatency(mean: .microseconds(try answer.number("mean")), longest: .milliseconds(try answer.number("longest")))
    }

    /// Writes random bytes behind the room of the blocks, so that a copy has work to do.
    ///
    /// - Returns: the digest of the bytes that the guest has sent to the disk.
    package func fill(mebibytes: Int) async throws(GuestFailure) -> String { try await ask("fill \(mebibytes)").text("digest") }

    /// Reads the bytes of `fill` from the disk, and returns their digest.
    package func digest(mebibytes: Int) async throws(GuestFailure) -> String { try await ask("digest \(mebibytes)").text("digest") }

    /// Sends echo requests to another guest of the self-test: small ones, and ones of `mtu` bytes. Each size gets five attempts.
    ///
    /// - Parameters:
    ///   - peer: the MAC address of the other guest's interface.
    ///   - own: the MAC address of this guest's interface in the same network.
    package func reach(_ peer: UInt64, from own: UInt64, mtu: Int) async throws(GuestFailure) -> GuestReach {
        let answer: GuestAnswer = try await ask("reach \(MACAddress(value: own)) \(MACAddress(value: peer)) \(mtu)")
        guard let reach = GuestReach(rawValue: try answer.text("reach")) else { throw .unreadable }
        return reach
    }

    private final class LastFailure: Sendable {
        let value: Mutex<ConsoleFailure?> = Mutex(nil)
    }

    private func ask(_ order: String) async throws(GuestFailure) -> GuestAnswer {
        let question: UInt32 = UInt32.random(in: 1 ... .max)
        let last: LastFailure = LastFailure()
        let answer: GuestAnswer? = await withTaskGroup(of: GuestAnswer?.self) { group in
            group.addTask {
                do { try await Task.sleep(for: timeout) } catch { return nil }
                return nil
            }
            group.addTask { await keepAsking(question, order, last) }
            defer { group.cancelAll() }
            return await group.next() ?? nil
        }
        guard let answer else { throw .silent(last.value.withLock { $0 }) }
        if let refusal = answer.refusal { throw refusal }
        return answer
    }

    /// Returns nil only if the task is cancelled.
    private func keepAsking(_ question: UInt32, _ order: String, _ last: LastFailure) async -> GuestAnswer? {
        repeat {
            do throws(ConsoleFailure) {
                let console: any ConsoleStream = try await open()
                last.value.withLock { $0 = nil }
                if let answer = await exchange(question, order, on: console) { return answer }
            } catch {
                if !Task.isCancelled { last.value.withLock { $0 = error } }
            }
        } while await Cadence.wait(.milliseconds(250))
        return nil
    }

    /// Returns nil if the console has ended.
    private func exchange(_ question: UInt32, _ order: String, on console: any ConsoleStream) async -> GuestAnswer? {
        defer { console.close(nil) }
        // The first line end finishes the rest of a question that was cut.
        let line: [UInt8] = Array("\nask \(question) \(order) end\n".utf8)
        return await withTaskGroup(of: GuestAnswer?.self) { group in
            group.addTask {
                repeat {
                    do { try await console.write(line) } catch { break }
                } while await Cadence.wait(repetition)
                return nil
            }
            group.addTask { await Self.answer(to: question, on: console) }
            defer { group.cancelAll() }
            return await group.next() ?? nil
        }
    }

    private static func answer(to question: UInt32, on console: any ConsoleStream) async -> GuestAnswer? {
        var line: [UInt8] = []
        do {
            while let bytes = try await console.read() {
                for byte in bytes {
                    if byte == UInt8(ascii: "\n") || byte == UInt8(ascii: "\r") {
                        if let answer = GuestAnswer(line, to: question) { return answer }
                        line = []
                    } else if line.count < GuestAnswer.lineBytes {
                        line.append(byte)
                    }
                }
            }
        } catch { return nil }
        return nil
    }
}

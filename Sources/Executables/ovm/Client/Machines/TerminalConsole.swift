import AgentPorts
import ArgumentParser
import Dispatch
import Glibc
import SystemBasics

/// Standard input and output as one end of a console connection.
final class TerminalConsole: ConsoleStream {
    /// Ctrl-].
    private static let escape: UInt8 = 0x1D
    private static let pieceBytes = 4_096

    /// Whether standard input is a terminal.
    let isInteractive = isatty(STDIN_FILENO) == 1

    private let saved: termios?
    private let pieces: AsyncStream<[UInt8]>
    private let typed: AsyncStream<[UInt8]>.Continuation
    /// The number of pieces that the reading thread may read ahead.
    private let demand = DispatchSemaphore(value: 0)
    /// Writes run on their own queue, because a terminal can block.
    private let output = DispatchQueue(label: "ovm.console.output")

    /// - Throws: `ExitCode(1)`, with the cause on standard error.
    init() throws {
        var settings = termios()
        if isInteractive {
            guard tcgetattr(STDIN_FILENO, &settings) == 0 else {
                Console.complain("The terminal's settings cannot be read: \(String(cString: strerror(errno))). Use another terminal.")
                throw ExitCode(1)
            }
        }
        saved = isInteractive ? settings : nil
        (pieces, typed) = AsyncStream.makeStream(of: [UInt8].self)
    }

    /// Switches the terminal to raw mode, so that each key goes to the guest, and starts to read.
    func enterRawMode() throws {
        if var raw = saved {
            cfmakeraw(&raw)
            guard tcsetattr(STDIN_FILENO, TCSADRAIN, &raw) == 0 else {
                Console.complain("The terminal cannot be switched to raw mode: \(String(cString: strerror(errno))). Use another terminal.")
                throw ExitCode(1)
            }
        }
        // This thread may live until the process ends. A blocking read cannot be interrupted, and the shell's descriptor must not become
        // non-blocking.
        let typed = typed
        let demand = demand
        let isInteractive = isInteractive
        // The first permit is signalled, not given as the initial value: a semaphore that is freed while its value is below the initial one
        // crashes the process.
        demand.signal()
        let isStarted = SystemThread.start(name: "ovm.console") {
            while true {
                demand.wait()
                var bytes = [UInt8](repeating: 0, count: Self.pieceBytes)
                let count = Glibc.read(STDIN_FILENO, &bytes, bytes.count)
                if count < 0, errno == EINTR { continue }
                // The end of a terminal's input ends the console. The end of a pipe or file does not.
                guard count > 0 else { return isInteractive ? typed.finish() : () }
                typed.yield(Array(bytes[..<count]))
            }
        }
        guard isStarted else {
            leaveRawMode()
            Console.complain("The system refuses another thread. End some programs, then try again.")
            throw ExitCode(1)
        }
    }

    /// Restores the terminal's settings.
    func leaveRawMode() {
        guard var saved else { return }
        tcsetattr(STDIN_FILENO, TCSADRAIN, &saved)
    }

    func read() async throws(ConsoleFailure) -> [UInt8]? {
        for await piece in pieces {
            demand.signal()
            guard isInteractive, let end = piece.firstIndex(of: Self.escape) else { return piece }
            // The bytes before Ctrl-] are still sent. Then the stream ends.
            typed.finish()
            if end > 0 { return Array(piece[..<end]) }
            return nil
        }
        return nil
    }

    func write(_ bytes: [UInt8]) async throws(ConsoleFailure) {
        let isWritten = await withCheckedContinuation { continuation in
            output.async { continuation.resume(returning: Self.writeAll(bytes)) }
        }
        guard isWritten else {
            throw .faulty(cause: "Standard output cannot be written. If you redirected it to a file, check whether that disk is full.")
        }
    }

    func close(_ cause: ConsoleFailure?) { typed.finish() }

    private static func writeAll(_ bytes: [UInt8]) -> Bool {
        do { try FileStream.standardOutput.write(bytes) } catch { return false }
        return true
    }
}

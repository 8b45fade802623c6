import AgentPorts
import Glibc
import ServerEnvironment

/// Makes the program of a sandbox keep a pace that changes. `qemu-img` takes only a fixed rate, so the agent stops and continues it.
///
/// The program writes into the page cache, and the pace brings these pages to the storage. The walls of the sandbox stay as they are.
final class ProgramBrake {
    /// The time between two calls of `apply`, in milliseconds. QEMU writes about one buffer of 2 MiB in this time.
    static let period: Int32 = 2

    private let pace: any WritePace
    private let draft: WrittenFile
    private var sandbox: Int32?
    private(set) var program: Int32?
    private var counted: (read: Int, written: Int) = (0, 0)
    private var isStopped: Bool = false
    private var resumption: ContinuousClock.Instant = .now
    private var ordered: Duration = .zero

    /// The time that the program has spent in the pauses of its pace.
    var pausedTime: Duration { ordered - max(Duration.zero, ContinuousClock.now.duration(to: resumption)) }

    init(_ pace: any WritePace, draft: WrittenFile) {
        self.pace = pace
        self.draft = draft
    }

    /// - Parameter process: the child of this process that runs bubblewrap, or will run it.
    func attach(to process: Int32) { sandbox = process }

    func apply() throws(VolumeError) {
        guard ContinuousClock.now >= resumption else { return }
        program = program ?? findProgram()
        if !isStopped, let total: (read: Int, written: Int) = program.flatMap({ Self.bytes(of: $0) }), total != counted {
            let read: Int = max(0, total.read - counted.read)
            let written: Int = max(0, total.written - counted.written)
            counted = total
            let pause: Duration = try pace.pause(afterReading: read, writing: written, to: draft) { self.setStopped(true) }
            resumption = .now + pause
            ordered += max(Duration.zero, pause)
            if pause > .zero { return setStopped(true) }
        }
        setStopped(false)
    }

    private func setStopped(_ isWanted: Bool) {
        // The number of a program that has ended can belong to another process.
        guard isWanted != isStopped, let found: Int32 = findProgram(), found == program else { return }
        kill(found, isWanted ? SIGSTOP : SIGCONT)
        isStopped = isWanted
    }

    /// bubblewrap has a second process within the namespace, and the program is the first child of that.
    private func findProgram() -> Int32? {
        sandbox.flatMap { SandboxEnd.children(of: $0).first }.flatMap { SandboxEnd.children(of: $0).first }
    }

    /// The bytes of all calls of read(2) and write(2): proc_pid_io(5).
    private static func bytes(of process: Int32) -> (read: Int, written: Int)? {
        let words: [Substring] = (SystemFile.text("/proc/\(process)/io") ?? "").split(whereSeparator: \.isWhitespace)
        guard words.count >= 4, let read: Int = Int(words[1]), let written: Int = Int(words[3]) else { return nil }
        return (read, written)
    }
}

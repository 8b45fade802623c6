import Glibc
import ServerEnvironment

/// Ends a sandbox with all its processes.
///
/// `--die-with-parent` takes effect in bubblewrap's second process only after that has started the program. If the first process is killed
/// before, the second one waits for ever, or the program runs on and keeps writing to its draft.
package enum SandboxEnd {
    /// A process that waits for storage does not stop.
    private static let stopTime: Duration = .seconds(5)

    /// - Parameter process: the child of this process that runs bubblewrap, or will run it. The caller collects its exit status.
    package static func kill(_ process: Int32) {
        // A stopped process starts no child and collects none. So the list is complete, and no other program gets one of its numbers.
        Glibc.kill(process, SIGSTOP)
        let deadline: ContinuousClock.Instant = ContinuousClock.now + stopTime
        while !hasStopped(process), ContinuousClock.now < deadline { poll(nil, 0, 1) }
        // The child is the first process of its namespace, so the kernel ends all others with it.
        for child in children(of: process) { Glibc.kill(child, SIGKILL) }
        Glibc.kill(process, SIGKILL)
    }

    static func children(of process: Int32) -> [Int32] {
        let numbers: String = SystemFile.text("/proc/\(process)/task/\(process)/children") ?? ""
        return numbers.split(whereSeparator: \.isWhitespace).compactMap { Int32($0) }
    }

    /// The state follows the name of the program, which is in parentheses (proc_pid_stat(5)).
    private static func hasStopped(_ process: Int32) -> Bool {
        guard let state: Character = SystemFile.text("/proc/\(process)/stat")?.split(separator: ")").last?.dropFirst().first else {
            return true
        }
        return "TtZX".contains(state)
    }
}

import SystemBasics
import Glibc
package import ServerEnvironment

/// Another process of this program, in its own session, so that it survives the terminal.
package struct ChildProcess: Hashable, Sendable {
    package let pid: Int32

    package init(pid: Int32) { self.pid = pid }

    /// Starts `executable` with its output appended to a log file.
    package static func start(executable: String, arguments: [String], log: String) throws(EnvironmentError) -> ChildProcess {
        // A backtracer would keep the connections of a dead agent open, and the other agents would notice its death late.
        let environment = ["PATH=/usr/bin:/bin", "SWIFT_BACKTRACE=enable=no"] + libraryPath()
        switch ProgramStart(path: executable, arguments: arguments, environment: environment, streams: .log(log), group: .session).start() {
        case .success(let pid): return ChildProcess(pid: pid)
        case .failure(let failure): throw .system(operation: "run", path: executable, code: failure.code)
        }
    }

    private static func libraryPath() -> [String] {
        guard let path = getenv("LD_LIBRARY_PATH") else { return [] }
        return ["LD_LIBRARY_PATH=" + String(cString: path)]
    }

    /// Whether the process runs and has `word` among its arguments. This excludes another process that got the same number.
    package func isRunning(with word: String) -> Bool {
        guard let file = fopen("/proc/\(pid)/cmdline", "r") else { return false }
        defer { fclose(file) }
        var bytes = [UInt8](repeating: 0, count: 4_096)
        let count = fread(&bytes, 1, bytes.count, file)
        return bytes.prefix(count).split(separator: 0).contains { String(decoding: $0, as: UTF8.self) == word }
    }

    /// Whether all threads of the process have ended. Its command line is gone earlier, while it still has its locks and its ports.
    package var hasEnded: Bool {
        guard let file = fopen("/proc/\(pid)/status", "r") else { return true }
        defer { fclose(file) }
        var bytes = [UInt8](repeating: 0, count: 4_096)
        let count = fread(&bytes, 1, bytes.count, file)
        let lines = String(decoding: bytes.prefix(count), as: UTF8.self).split(separator: "\n")
        return lines.isEmpty || lines.contains("Threads:\t1") && lines.contains { $0.hasPrefix("State:\tZ") }
    }

    package func send(_ signal: Int32) { kill(pid, signal) }

    /// Collects the exit status of a child that has ended.
    package func reap() { waitpid(pid, nil, WNOHANG) }
}

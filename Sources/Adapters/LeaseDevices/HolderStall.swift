import Glibc
import ServerEnvironment

/// Stops the process of the lease holder, so that the watchdog resets the server. Only the self-test does that.
///
/// A file in the holder's folder names the stopped process. So the next agent can let it continue, if no reset has come.
package struct HolderStall: Sendable {
    private let folder: HolderFolder
    private var file: String { "\(folder.path)/stalled" }

    package init(folder: HolderFolder) { self.folder = folder }

    /// Returns false, and changes nothing, if no holder runs or its watchdog is not armed.
    package func begin() -> Bool {
        guard SystemFile.exists(folder.armedMark), let connection = HolderSocket.connect(to: folder.thawSocket) else { return false }
        defer { close(connection) }
        guard let holder = HolderSocket.peer(of: connection), holder > 1 else { return false }
        let record: [UInt8] = AgentJobs.record(of: holder)
        let descriptor: Int32 = open(file, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else { return false }
        defer { close(descriptor) }
        return write(descriptor, record, record.count) == record.count && kill(holder, SIGSTOP) == 0
    }

    /// Lets the holder continue. Without a stall, nothing happens.
    package func end() {
        guard let record = SystemFile.text(file) else { return }
        if let holder = pid_t(String(record.prefix { $0 != " " })), holder > 1, AgentJobs.record(of: holder) == Array(record.utf8) {
            kill(holder, SIGCONT)
        }
        unlink(file)
    }
}

import XenAdapter
import AgentRuntime
import ArgumentParser
import Glibc
import Logging
import ServerEnvironment
import WebPages

/// `ovm agent run`, which systemd starts.
struct AgentRunCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "run",
        abstract: "Run this server's agent until SIGTERM or Ctrl-C.",
        discussion: """
            Virtual machines keep running when the agent stops. When the agent starts again, it resumes managing them.

            When systemd shuts the whole server down, the agent first has the virtual machines migrated to other servers, for at most 5 \
            minutes. Without systemd, SIGUSR1 announces a shutdown.

            After the server boots, the agent waits up to 5 minutes for Xen. If Xen is still not ready, the agent stops with exit status 1.

            If an error halts the agent while protected machines run here, it does not exit. It logs the error, and only renews \
            the server's lease until you restart it.

            Exit status 0: the agent stopped normally.
            Exit status 1: an error stopped the agent. The end of the output shows the error. Fix the cause before you restart the \
            agent.

              ovm agent run
              ovm agent run --data /srv/ovm --log-level debug
            """)

    @Option(help: "The data directory that `ovm pool bootstrap` or `ovm pool join` created.", completion: .directory)
    var data = DataDirectory.standardPath

    @Option(help: "The minimum log level: trace, debug, info, notice, warning, error or critical.")
    var logLevel = "info"

    @Option(help: "For developers: serve the web UI from this folder (default: the built-in web UI).", completion: .directory)
    var pages: String?

    /// The web UI that the agent serves.
    private func findPages() throws -> (any PageSource)? {
        guard let pages else { return PackedPages() }
        guard let folder = PageFolder(pages) else {
            throw ValidationError("The folder \(pages) has no index.html. Set --pages to the folder `Sources/WebUI` in ovm's source tree.")
        }
        return folder
    }

    func run() async throws {
        ProcessSettings.disableCoreDumps()
        ProcessSettings.raiseFileLimit()
        XenStart.restrictBootloaders()
        guard let level = Logger.Level(rawValue: logLevel) else {
            throw ValidationError("There is no log level \"\(logLevel)\". Use trace, debug, info, notice, warning, error or critical.")
        }
        let pages = try findPages()
        LoggingSystem.bootstrap { AgentLogHandler(label: $0, level: level) }
        do {
            try await AgentProcess(directory: DataDirectory(data), pages: pages).run()
        } catch {
            throw Refusal.exit(with: error)
        }
    }
}

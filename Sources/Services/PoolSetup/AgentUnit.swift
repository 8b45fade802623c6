import FoundationEssentials

/// The agent's systemd unit on this server.
package struct AgentUnit: Sendable {
    package static let name = "ovm-agent.service"

    /// A folder that exists only if systemd runs the machine: sd_booted(3).
    private let runningMark: String
    /// The folders in which systemd looks for units: systemd.unit(5).
    private let folders: [String]
    private let systemctl: Systemctl

    package init() {
        self.init(
            runningMark: "/run/systemd/system",
            folders: ["/etc/systemd/system", "/usr/local/lib/systemd/system", "/usr/lib/systemd/system", "/lib/systemd/system"],
            program: Systemctl.standardPath)
    }

    init(runningMark: String, folders: [String], program: String) {
        self.runningMark = runningMark
        self.folders = folders
        systemctl = Systemctl(program: program)
    }

    /// Whether systemd runs here and knows the unit.
    package var isInstalled: Bool {
        FileManager.default.fileExists(atPath: runningMark)
            && folders.contains { FileManager.default.fileExists(atPath: "\($0)/\(Self.name)") }
    }

    /// Enables the unit and starts it now.
    package func start() throws(SetupError) {
        if let reason = systemctl.run(["enable", "--now", Self.name]) { throw Self.notStarted(reason) }
    }

    private static func notStarted(_ reason: Systemctl.Failure) -> SetupError {
        let firstStep: String =
            switch reason {
            case .notRun: "Check that systemctl works"
            case .ended: "Look at `journalctl -u \(name)`"
            }
        return .invalid(
            cause: "This server is now a member of the pool, but its agent was not started, because \(reason).",
            remedy: "\(firstStep), then run `systemctl enable --now \(name)`.")
    }
}

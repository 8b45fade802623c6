import Glibc
package import ServerEnvironment

/// The agent and the lease holder of a simulated server. On a real server, systemd starts them, and a reset ends them.
package struct SimulatedServices: Sendable {
    private let directory: DataDirectory
    private let executable: String

    /// - Parameter executable: the path of this program.
    package init(directory: DataDirectory, executable: String) {
        self.directory = directory
        self.executable = executable
    }

    @discardableResult
    package func startHolder() throws(EnvironmentError) -> ChildProcess { try start(["lease-holder"]) }

    @discardableResult
    package func startAgent() throws(EnvironmentError) -> ChildProcess { try start(["agent", "run"]) }

    /// Kills both, whoever has started them.
    package func kill() async {
        let found = ["lease-holder", "agent"].flatMap { DemoStop.processes(with: [directory.path], matching: $0) }
        for (process, _) in found { process.send(SIGKILL) }
        await DemoStop.wait(for: found, seconds: 5)
    }

    private func start(_ verbs: [String]) throws(EnvironmentError) -> ChildProcess {
        try ChildProcess.start(
            executable: executable, arguments: verbs + ["--data", directory.path], log: "\(directory.path)/\(verbs[0]).log")
    }
}

import APIClient
import Foundation
import PoolSetup
import Testing

/// A pool of real agents on simulated hosts, made by the demonstration. The test can kill and restart its agents.
final class KilledPool {
    let scene: ProgramScene
    let folder: String
    let file: PoolFile
    private var agents: [String: Process] = [:]

    /// - Parameter hasHolders: false if a killed agent shall be the only sign of life of its server.
    init(servers: Int, hasHolders: Bool = false) throws {
        scene = try ProgramScene()
        folder = "\(scene.folder)/d"
        let made = try scene.run(
            ["pool", "demo", "--small", "--dir", folder, "--servers", "\(servers)", "--detach"] + (hasHolders ? [] : ["--without-holders"]))
        try #require(made.status == 0, "\(made.output)\(made.errors)")
        file = try PoolFile(path: "\(folder)/pool.json")
        for server in file.servers {
            // The demonstration's agents are replaced, because this process can only wait for its own children.
            let agent = ChildProcess(pid: try #require(server.pid))
            agent.send(SIGKILL)
            try scene.eventually("the agent of \(server.name) to end") { agent.hasEnded }
            try start(server.name)
        }
    }

    deinit {
        // Processes that remain are visible in the list of processes, with this folder.
        do { _ = try scene.run("pool", "demo", "--dir", folder, "--stop") } catch { print("could not end \(folder)") }
    }

    func directory(_ name: String) -> String { "\(folder)/\(name)" }

    /// Starts an agent, also after it was killed.
    ///
    /// - Parameter program: the path of another program than the one that was built.
    func start(_ name: String, program: String? = nil) throws {
        agents[name] = try scene.start("agent", "run", "--data", directory(name), "--log-level", "error", program: program)
    }

    /// Kills an agent as in a crash, and waits until it is gone.
    func kill(_ name: String) {
        guard let agent = agents[name] else { return }
        Foundation.kill(agent.processIdentifier, SIGKILL)
        agent.waitUntilExit()
    }

    /// Kills the host, the holder and the agent of a server.
    func cutPower(_ name: String) throws {
        kill(name)
        let processes = try FileManager.default.contentsOfDirectory(atPath: "/proc").compactMap { Int32($0).map(ChildProcess.init) }
        for process in processes where process.isRunning(with: directory(name)) { process.send(SIGKILL) }
    }

    /// Suspends an agent. Its connections stay open.
    func suspend(_ name: String) { agents[name].map { _ = Foundation.kill($0.processIdentifier, SIGSTOP) } }
    func resume(_ name: String) { agents[name].map { _ = Foundation.kill($0.processIdentifier, SIGCONT) } }

    func isRunning(_ name: String) -> Bool { agents[name]?.isRunning ?? false }
}

import APIDocuments
import Dispatch
import FoundationEssentials
import Glibc
import ServerEnvironment

/// Stops a demonstration that was left running.
package enum DemoStop {
    /// The processes of one server. The host ends first, because a host that is reset starts its agent and its holder again.
    private static let verbs = ["simulated-host", "lease-holder", "agent"]

    /// Whether an agent of this folder's demonstration is running.
    static func isRunning(folder: String) -> Bool { !agents(in: folder).isEmpty }

    /// Stops the agents normally, then kills their hosts and holders, as a power failure would.
    ///
    /// - Returns: the number of stopped processes.
    package static func run(folder: String) async throws -> Int {
        guard FileManager.default.fileExists(atPath: "\(folder)/\(DemoPool.markerName)") else {
            throw DemoError("There is no demo in \(folder). Use the same --dir that you started the demo with.")
        }
        // A process can end by itself during the stop. And a new child has its parent's arguments, until it runs its own program.
        let counts = verbs.map { Set(processes(in: folder, matching: $0).map(\.1)).count }
        await end(folder: folder)
        return counts.reduce(0, +)
    }

    static func end(folder: String) async {
        let found = agents(in: folder)
        for (agent, _) in found { agent.send(SIGTERM) }
        await wait(for: found, seconds: 8)
        var killed: [(ChildProcess, String)] = []
        for verb in verbs {
            let running = processes(in: folder, matching: verb)
            for (process, _) in running { process.send(SIGKILL) }
            killed += running
        }
        await wait(for: killed, seconds: 5)
    }

    private static func agents(in folder: String) -> [(ChildProcess, String)] { processes(in: folder, matching: "agent") }

    private static func processes(in folder: String, matching verb: String) -> [(ChildProcess, String)] {
        processes(with: DemoServer.names.map { "\(folder)/\($0)" }, matching: verb)
    }

    /// Finds the processes with one of these data directories. They are identified by their arguments, because a process number can be
    /// reused.
    static func processes(with directories: [String], matching verb: String) -> [(ChildProcess, String)] {
        let entries: [String]
        do { entries = try FileManager.default.contentsOfDirectory(atPath: "/proc") } catch { return [] }
        return entries.compactMap { Int32($0) }.compactMap { pid in
            let process = ChildProcess(pid: pid)
            guard process.isRunning(with: verb) else { return nil }
            let directory = directories.first { process.isRunning(with: $0) }
            return directory.map { (process, $0) }
        }
    }

    /// Waits 20 ms, even in a cancelled task, because the started processes must be stopped in any case.
    private static func pause() async {
        await withCheckedContinuation { continuation in
            DispatchQueue.global().asyncAfter(deadline: .now() + .milliseconds(20)) { continuation.resume() }
        }
    }

    /// Waits until the processes have ended.
    static func wait(for processes: [(ChildProcess, String)], seconds: Int) async {
        let deadline = ContinuousClock.now + .seconds(seconds)
        for (process, _) in processes {
            while !process.hasEnded, ContinuousClock.now < deadline {
                process.reap()
                await pause()
            }
        }
    }
}

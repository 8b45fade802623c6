import APIClient
import ArgumentParser
import FoundationEssentials
import Glibc
import NIOPosix
import PoolSetup
import UnixSignals

/// `ovm pool demo`
struct PoolDemoCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "demo",
        abstract: "Run a demonstration pool on this computer.",
        discussion: """
            The agents and the disks are real, but Xen is simulated. Each server has its own data directory, certificates and ports on \
            127.0.0.1.

            The demonstration creates a pool with several servers and a repository for disks, and starts some virtual machines. To show a \
            failover, the demo then kills and restarts the master's agent. At the end, the pool has the 30 machines of a small hospital, \
            with a made-up day of load. A plan backs them up if restic is installed. The pool keeps running until you press Ctrl-C.

              ovm pool demo --power-cut
              ovm pool demo --servers 5 --detach
              ovm pool demo --stop
            """)

    @Option(help: "The number of servers, 1 to 9.")
    var servers = 3

    @Option(help: "The folder for the servers' data; its old content is deleted (default: ~/.cache/ovm-demo).", completion: .directory)
    var dir: String?

    @Flag(help: "Exit after the demonstration, with status 0 if every step succeeded.")
    var once = false

    @Flag(help: "Leave the pool running in the background. To use it, set OVM_POOL to the file pool.json in the --dir folder.")
    var detach = false

    @Flag(help: "Stop the pool that --detach has left running.")
    var stop = false

    @Flag(help: "Also cut the power of a server, and show how its virtual machines start on the others.")
    var powerCut = false

    @Flag(help: "Create only five virtual machines, from typical vm.cfg files. They have no real disks and no backups.")
    var small = false

    @Flag(help: "Add no backup target and no plan.")
    var withoutBackups = false

    @Flag(help: "Run no lease holders. The pool then protects no virtual machine.")
    var withoutHolders = false

    func validate() throws {
        guard !powerCut || (servers >= 3 && !withoutHolders) else {
            throw ValidationError("--power-cut needs at least 3 servers, with their lease holders.")
        }
        guard [once, detach, stop].filter({ $0 }).count <= 1 else { throw ValidationError("Use only one of --once, --detach and --stop.") }
    }

    func run() async throws {
        let folder = URL(filePath: dir ?? "\(URL.homeDirectory.path)/.cache/ovm-demo").standardizedFileURL.path
        do {
            if stop {
                print("Stopped \(try await DemoStop.run(folder: folder)) processes.")
                return
            }
            var settings = try DemoSettings(servers: servers, folder: folder, executable: try Self.ownPath())
            settings.cutsPower = powerCut
            settings.hasHolders = !withoutHolders
            settings.backsUp = !small && !withoutBackups
            settings.isSmall = small
            settings.isOnce = once
            try await untilSignalled { [settings] in try await show(settings) }
        } catch {
            throw Refusal.exit(with: error)
        }
    }

    /// Runs `work`, and cancels it at Ctrl-C. The signals are caught before any process is started, because the started processes would
    /// survive if a signal ended this one.
    private func untilSignalled(_ work: @escaping @Sendable () async throws -> Void) async throws {
        let signals = await UnixSignalsSequence(trapping: .sigint, .sigterm)
        try await withThrowingTaskGroup(of: Bool.self) { group in
            group.addTask {
                try await work()
                return true
            }
            group.addTask {
                for await _ in signals { break }
                return false
            }
            let hasEnded = try await group.next() ?? true
            group.cancelAll()
            if hasEnded { return }
            do {
                // The task stops its processes first. An error means that the demonstration was interrupted before its end.
                _ = try await group.next()
            } catch {
                // The present step failed because of the interruption.
                throw DemoError("The demonstration was interrupted, and its processes were stopped. To start over, run the command again.")
            }
        }
    }

    private func show(_ settings: DemoSettings) async throws {
        let pool = DemoPool(settings: settings, storage: SQLiteFounding(), eventLoopGroup: MultiThreadedEventLoopGroup.singleton) { line in
            print(line)
            fflush(nil)
        }
        do {
            try await pool.tell()
            if !small {
                for (directory, machines) in try await pool.placements() { try await DemoPast(machines: machines).write(to: directory) }
            }
        } catch {
            await pool.closeClients()
            await pool.endProcesses()
            throw error
        }
        await pool.closeClients()
        if detach {
            pool.showInvitation()
            print("The pool keeps running. To stop it: ovm pool demo --dir \(settings.folder) --stop")
            return
        }
        if !once {
            pool.showInvitation()
            print("Press Ctrl-C to stop.")
            fflush(nil)
            await Self.untilCancelled()
        }
        await pool.endProcesses()
    }

    private static func untilCancelled() async {
        while true {
            do { try await Task.sleep(for: .seconds(3_600)) } catch { return }
        }
    }

    static func ownPath() throws -> String {
        try FileManager.default.destinationOfSymbolicLink(atPath: "/proc/self/exe")
    }
}

import ArgumentParser
import Glibc
import SimulationKit

/// `ovm simulate`
struct SimulateCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "simulate",
        abstract: "Test the agent by injecting faults into simulated pools.",
        discussion: """
            The simulation runs the real agent code with simulated servers, disks and clocks. It checks the pool's guarantees, for example \
            that no virtual machine runs on two servers at once.

            The simulated faults include lost and late messages, crashes, power failures, network partitions, hypervisor errors, wrong \
            clocks and disk failures. Some simulated guests are also started without the pool's knowledge, as with `xl create`. Simulated \
            clients create, clone, resize and delete disks on shared storage. They also take snapshots, and roll back to them.

            In pools with protection, each server also runs the real lease holder. Servers then lose their storage and their networks, \
            stall between any two steps, and are reset by their watchdog.

            Each seed gives one reproducible run. If a guarantee is broken, the command stops with exit status 1, and prints the command \
            that repeats the run.

              ovm simulate --seeds 1..1000 --servers 5
            """)

    @Option(help: "The seed of a single run.")
    var seed: UInt64?

    @Option(help: "A range of seeds, such as 1..1000. Each seed is one run.")
    var seeds: String?

    @Option(help: "The number of servers, 1 to 7.")
    var servers = 3

    @Option(help: "How long to apply load and faults, in simulated seconds (1 to 3600).")
    var seconds = 20

    @Option(
        help: """
            Whether the pools protect their virtual machines. With `mixed`, those of the even seeds do. With `pairs`, each run has only \
            two overlapping faults that must do no harm, and then a power cut.
            """)
    var protection = SimulatedProtection.mixed

    @Flag(help: "Also move the disks of writing guests, and migrate machines with their local disks.")
    var moves = false

    @Flag(help: "Let each seed choose its shared storage: a SAN, Ceph, NFS or SMB.")
    var storage = false

    @Flag(help: "Give each server other CPU features.")
    var mixedCpus = false

    @Flag(help: "Print one line per seed.")
    var verbose = false

    func validate() throws {
        guard (seed == nil) != (seeds == nil) else { throw ValidationError("Use either --seed N or --seeds A..B.") }
        guard (1...7).contains(servers) else { throw ValidationError("--servers must be from 1 to 7.") }
        guard (1...3_600).contains(seconds) else { throw ValidationError("--seconds must be from 1 to 3600.") }
        _ = try range()
    }

    func run() async throws {
        var settings = SimulationSettings(seed: 1, servers: servers, seconds: seconds)
        settings.protection = protection
        settings.workload.snapshotMillionths = 60_000
        settings.workload.backupMillionths = 200_000
        settings.workload.networkMillionths = 200_000
        settings.workload.passthroughMillionths = 100_000
        settings.workload.restoreMillionths = 60_000
        settings.workload.movesDisks = moves
        settings.workload.variesStorage = storage
        settings.workload.variesProcessors = mixedCpus
        // The check of moves counts each write, and a rollback or a restore discards some on purpose.
        if moves { (settings.workload.snapshotMillionths, settings.workload.restoreMillionths) = (0, 0) }
        let start = clock()
        let totals = SimulationRunner.run(seeds: try range(), settings: settings, isVerbose: verbose || seed != nil) { line in
            print(line)
            fflush(nil)
        }
        let tenths = Int((Double(clock() - start) * 10 / Double(CLOCKS_PER_SEC)).rounded())
        let simulated = Int((Double(totals.simulatedNanoseconds) / 1_000_000_000).rounded())
        print(
            "\(totals.seeds) seeds, \(totals.events) events, \(simulated) s simulated, \(tenths / 10).\(tenths % 10) s of processor time: "
                + (totals.isClean ? "no violation" : "violation at seed \(totals.failingSeed ?? 0)"))
        if let seed = totals.failingSeed {
            print(
                """
                Seed \(seed) broke a guarantee of the pool. Repeat this run: ovm simulate --seed \(seed) --servers \(servers) --seconds \
                \(seconds) --protection \(protection.rawValue)\(moves ? " --moves" : "")\(storage ? " --storage" : "")\
                \(mixedCpus ? " --mixed-cpus" : "")
                """
            )
        }
        if !totals.isClean { throw ExitCode(1) }
    }

    private func range() throws -> ClosedRange<UInt64> {
        if let seed { return seed...seed }
        let parts = (seeds ?? "").split(separator: "..").compactMap { UInt64($0) }
        guard parts.count == 2, parts[0] <= parts[1], parts[1] - parts[0] < 10_000_000 else {
            throw ValidationError("\(seeds ?? "") is not a range of seeds. Write a range with two dots, such as 1..100.")
        }
        return parts[0]...parts[1]
    }
}

extension SimulatedProtection: ExpressibleByArgument {}

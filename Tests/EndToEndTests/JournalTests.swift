import APIClient
import Dispatch
import Foundation
import PoolModel
import PoolSetup
import SimulatedHost
import Testing

@Suite("No virtual machine runs twice at the same time")
struct JournalTests {
    /// A period in which a virtual machine ran on a host: CLOCK_MONOTONIC in nanoseconds, as long as the journal allows.
    private struct Run {
        let machine: UInt64
        let host: String
        let start: Int64
        let end: Int64
    }

    @Test("the hosts' journals show no overlap, although agents are killed during operations and one host loses its power")
    func noOverlap() throws {
        let pool = try KilledPool(servers: 3)
        let seed = UInt64.random(in: 1...UInt64.max)
        var generator = SplitMix64(seed: seed)
        let machines = ["erp-db01", "web01", "win2003", "build-agent-3", "edge-router", "mover"]
        var cut: (host: String, at: Int64)?

        try pool.scene.eventually("the pool to answer") {
            try pool.scene.run("pool", "master", "--pool", "\(pool.folder)/pool.json").status == 0
        }
        try pool.startMover("mover")
        for round in 0..<12 {
            let server = pool.file.servers[Int.random(in: 0..<3, using: &generator)].name
            // The other virtual machines have local disks and cannot migrate.
            let isMove = Int.random(in: 0..<3, using: &generator) == 0
            let machine = isMove ? "mover" : machines[Int.random(in: 0..<machines.count, using: &generator)]
            let verb = isMove ? "migrate" : ["reboot", "stop", "start"][Int.random(in: 0..<3, using: &generator)]
            let command = try pool.scene.launch(["vm", verb, machine, "--pool", "\(pool.folder)/pool.json"])
            usleep(UInt32.random(in: 0...200_000, using: &generator))
            pool.kill(server)
            try pool.start(server)
            if round == 6 { cut = (server, try cutPower(of: server, pool)) }
            // The result does not matter. The command must only have ended before the next one.
            _ = try command.outcome()
        }

        let runs = try pool.file.servers.flatMap { server in
            try Self.runs(
                on: server.name, journal: "\(pool.directory(server.name))/journal.jsonl",
                cut: cut.flatMap { $0.host == server.name ? $0.at : nil })
        }
        #expect(runs.count > 5, "seed \(seed): \(runs.count) runs")
        let byMachine = Dictionary(grouping: runs, by: \.machine)
        for (machine, own) in byMachine {
            let sorted = own.sorted { $0.start < $1.start }
            for (earlier, later) in zip(sorted, sorted.dropFirst()) {
                #expect(earlier.end <= later.start, "seed \(seed): machine \(machine) ran on \(earlier.host) and on \(later.host)")
            }
        }
    }

    /// Kills the host's process, waits for its end, and starts it again as a new boot.
    ///
    /// - Returns: the time at which the host was certainly off.
    private func cutPower(of server: String, _ pool: KilledPool) throws -> Int64 {
        let directory = pool.directory(server)
        let processes = try FileManager.default.contentsOfDirectory(atPath: "/proc").compactMap { Int32($0) }.map { ChildProcess(pid: $0) }
        let host = try #require(processes.first { $0.isRunning(with: "simulated-host") && $0.isRunning(with: directory) })
        host.send(SIGKILL)
        try pool.scene.eventually("the host of \(server) to be gone") { host.hasEnded }
        let gone = Int64(DispatchTime.now().uptimeNanoseconds)
        _ = try pool.scene.start("simulated-host", "--data", directory)
        return gone
    }

    /// - Parameter cut: the time of the host's power failure; nil if there was none.
    private static func runs(on host: String, journal: String, cut: Int64?) throws -> [Run] {
        var runs: [Run] = []
        var open: [UInt32: (machine: UInt64, start: Int64)] = [:]
        for line in try HostJournalLine.read(path: journal) {
            switch line.kind {
            case "booted":
                runs += open.values.map { Run(machine: $0.machine, host: host, start: $0.start, end: cut ?? line.written) }
                open = [:]
            case "started":
                if let domain = line.domain, let machine = line.machine { open[domain] = (machine, line.at) }
            default:
                guard let domain = line.domain, let begun = open.removeValue(forKey: domain) else { continue }
                runs.append(Run(machine: begun.machine, host: host, start: begun.start, end: line.written))
            }
        }
        return runs + open.values.map { Run(machine: $0.machine, host: host, start: $0.start, end: .max) }
    }
}

import Foundation
import Leases
import PoolModel
import Testing

@testable import SimulationKit

private enum Repository {
    static let root = URL(filePath: #filePath).deletingLastPathComponent().deletingLastPathComponent().deletingLastPathComponent()

    static func text(_ path: String) throws -> String { try String(contentsOf: root.appending(path: path), encoding: .utf8) }

    /// The cells of the lines with this number of cells, without backquotes.
    static func rows(_ path: String, cells: Int) throws -> [[String]] {
        try text(path).split(separator: "\n").filter { !$0.hasPrefix("#") && $0.contains("|") }.map { line in
            line.trimmingCharacters(in: ["|"]).components(separatedBy: "|").map { $0.trimmingCharacters(in: [" ", "`"]) }
        }.filter { $0.count == cells }
    }

    static let page = "docs/explanation/fencing-tests.md"
}

@Suite("Simulated pools with protection") struct ProtectedSimulationTests {
    @Test("random faults violate no invariant, and each kind of outage happens", arguments: [3, 5])
    func faults(servers: Int) {
        var settings = SimulationSettings(seed: 1, servers: servers, seconds: 30)
        settings.protection = .on

        var missing = [\SimulationCounts.freezes, \.fences, \.resets, \.killedHolders, \.haltedAgents, \.leaseStalls]

        for number in 1...8 where runsAllSeeds || number <= 2 || !missing.isEmpty {
            settings.seed = UInt64(100 * servers + number)
            let report = PoolSimulation(settings).run()
            #expect(report.violations == [], "seed \(report.seed) with \(servers) servers")
            missing.removeAll { report.counts[keyPath: $0] > 0 }
        }

        #expect(missing.isEmpty, "\(missing)")
    }

    /// Faults that leave each server one way to renew its lease.
    static var harmless: SimulationSettings {
        var settings = SimulationSettings(seed: 1, servers: 3, seconds: 30, faults: .none)
        settings.protection = .on
        settings.workload.requestMilliseconds = 0
        settings.faults.leases.areHarmless = true
        settings.faults.clockDriftMillionths = LeaseTiming.driftMillionths
        settings.faults.lossMillionths = 2_000
        let times: [WritableKeyPath<SimulationFaults, Int>] = [
            \.crashMilliseconds, \.pauseMilliseconds, \.clockStepMilliseconds, \.partitionMilliseconds, \.transferMilliseconds,
            \.stalledDiskMilliseconds,
        ]
        for time in times { settings.faults[keyPath: time] = 4_000 }
        return settings
    }

    @Test("crashes, partitions, stalled disks and wrong wall clocks freeze no machine", arguments: UInt64(1)...6)
    func freezesNothing(seed: UInt64) {
        var settings = Self.harmless
        settings.seed = seed

        #expect(PoolSimulation(settings).run().violations == [])
    }

    @Test("the same seed gives the same run")
    func sameSeedSameRun() {
        var settings = SimulationSettings(seed: 4, servers: 3, seconds: 15)
        settings.protection = .mixed
        let (first, second) = (PoolSimulation(settings), PoolSimulation(settings))

        #expect(first.run() == second.run())
        #expect(first.leases.timeline == second.leases.timeline && !first.leases.timeline.isEmpty)
    }
}

@Suite("Mutations of fencing") struct MutationTests {
    /// The name of each mutation, and its run without the seed.
    static let mutations: [(name: String, settings: SimulationSettings)] = {
        // Other faults would mostly hide a mutation. They would also make the seeds depend on each step of the agent.
        var base = SimulationSettings(seed: 1, servers: 3, seconds: 30, faults: .none)
        base.protection = .on
        base.workload.requestMilliseconds = 0
        base.faults.leases.outageMilliseconds = 3_000
        let ofLeases = LeaseMutation.allCases.map { mutation in
            var settings = mutation == .wallClock ? ProtectedSimulationTests.harmless : base
            settings.leaseMutation = mutation
            return (mutation.rawValue, settings)
        }
        let planted = [PlantedBug.replaysStarts, .resumesBySelf].map { bug in
            var settings = base
            settings.plantedBug = bug
            if bug == .resumesBySelf { settings.workload.requestMilliseconds = 40 }
            return (bug.rawValue, settings)
        }
        return ofLeases + planted
    }()

    /// Whether the run ends in the fault that the page names.
    static func shows(_ words: String, _ settings: SimulationSettings, seed: UInt64) -> Bool {
        var own = settings
        own.seed = seed
        return PoolSimulation(own).run().violations.first?.sentence.contains(words) ?? false
    }

    @Test("the simulator finds each mutation with the seed that the documents name", arguments: mutations.map(\.name))
    func findsMutation(name: String) throws {
        let settings = try #require(Self.mutations.first { $0.name == name }).settings
        let row = try #require(try Repository.rows(Repository.page, cells: 4).first { $0[0] == name })
        let seed = try #require(UInt64(row[2]))

        guard !Self.shows(row[3], settings, seed: seed) else { return }

        // A change of the agent can make a seed miss its mutation.
        let other = (UInt64(1)...200).first { Self.shows(row[3], settings, seed: $0) }
        let found = try #require(other, "no seed up to 200 finds \(name)")
        guard ProcessInfo.processInfo.environment["OVM_WRITE_GOLDEN"] != nil else {
            Issue.record("Seed \(found) finds \(name), and seed \(seed) does not. OVM_WRITE_GOLDEN=1 writes that into \(Repository.page).")
            return
        }
        try Self.lock.withLock {
            let page = try Repository.text(Repository.page).replacing("\(row[1]) | \(seed) |", with: "\(row[1]) | \(found) |")
            try page.write(to: Repository.root.appending(path: Repository.page), atomically: true, encoding: .utf8)
        }
    }

    private static let lock = NSLock()
}

/// `make test-all SUITES=model` checks the model itself, which takes minutes.
@Suite("The model of fencing is in step with the code") struct FencingModelTests {
    private let model: String
    private let verdicts: [[String]]

    init() throws {
        model = try Repository.text("Tests/System/FencingModel/fencing.pml")
        verdicts = try Repository.rows("Tests/System/FencingModel/verdicts.txt", cells: 3)
    }

    @Test("the model names the constants of the code")
    func constants() {
        let times = [
            ("interval", LeaseTiming.interval), ("slowestTimerCall", LeaseTiming.slowestTimerCall),
            ("latestReset", LeaseTiming.latestReset), ("settling", LeaseTiming.settling),
        ].map { "\($0) \($1.wholeNanoseconds / 1_000_000) ms" }

        #expect(model.contains(times.joined(separator: ", ") + ", drift \(LeaseTiming.driftMillionths) millionths"))
    }

    @Test(
        "the code waits as the model does: for the lease, the latest reset and one more tick", arguments: [3_000, 10_000, 45_000, 60_000])
    func wait(milliseconds: Int) {
        let timing = LeaseTiming(leaseMilliseconds: milliseconds)
        let drift = timing.wait * (2 * LeaseTiming.driftMillionths) / 1_000_000

        #expect(model.contains("#define T (D + R + 1 - (BREAK == 1))"))
        #expect(LeaseTiming.latestReset >= .seconds(2) + LeaseTiming.slowestTimerCall)
        #expect(timing.wait >= timing.lease + LeaseTiming.latestReset + .seconds(1) + drift)
    }

    @Test("each broken rule of the model has a verdict, and the documents name the code that keeps the rule")
    func brokenRules() throws {
        let inModel = Set(model.matches(of: #/BREAK [!=]= (\d+)/#).map { String($0.output.1) })
        let failing = verdicts.filter { $0[0] == "fails" }
        let rows = try Repository.rows(Repository.page, cells: 3).filter { $0[0].hasPrefix("-D") }

        #expect(Set(failing.compactMap { $0[1].components(separatedBy: "BREAK=").last }) == inModel)
        #expect(rows.map { [$0[0], $0[1]] } == failing.map { [$0[1], $0[2]] })
        for row in rows {
            let place = row[2].split(separator: ".").map(String.init)
            let folder = ["LeaseHolder", "HostKeeper", "LeaseTiming", "SlotMemory"].contains(place[0]) ? "Leases" : "AgentCore/Leasing"
            let path = place[0] == "ServerTable" ? "PoolStateMachine/Servers" : folder
            let code = try Repository.text("Sources/Core/\(path)/\(place[0]).swift")
            #expect(code.contains("func \(place[1])(") || code.contains("var \(place[1]):"), "\(row[2])")
        }
    }
}

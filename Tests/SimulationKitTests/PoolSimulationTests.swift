import SimulationKit
import Testing

@Suite("Simulated pools") struct PoolSimulationTests {
    @Test("three servers on a clean network acknowledge writes and start virtual machines")
    func cleanNetwork() {
        let settings = SimulationSettings(seed: 1, servers: 3, seconds: 5, faults: .none)

        let report = PoolSimulation(settings).run()

        #expect(report.violations == [])
        #expect(report.counts.acknowledgedWrites > 50)
        #expect(report.counts.starts > 0)
        #expect(report.counts.comparedDigests > 0)
    }

    @Test("random faults violate no invariant", arguments: [1, 2, 3, 5, 7])
    func faults(servers: Int) {
        let settings = SimulationSettings(seed: 1, servers: servers, seconds: 8)

        for seed in chosenSeeds(UInt64(100 * servers)...UInt64(100 * servers + 4)) {
            let totals = SimulationRunner.run(seeds: seed...seed, settings: settings) { line in Issue.record("\(line)") }

            #expect(totals.isClean, "seed \(seed) with \(servers) servers")
        }
    }

    /// Runs one seed after the other until each of these events has happened, and expects that within 40 seeds.
    @discardableResult
    private func expect(
        _ events: [KeyPath<SimulationCounts, Int>], in settings: SimulationSettings, sourceLocation: SourceLocation = #_sourceLocation
    ) -> [SimulationCounts] {
        var runs: [SimulationCounts] = []
        var missing = events
        while !missing.isEmpty, runs.count < 40 {
            var own = settings
            own.seed = UInt64(runs.count + 1)
            let counts = PoolSimulation(own).run().counts
            missing.removeAll { counts[keyPath: $0] > 0 }
            runs.append(counts)
        }
        #expect(missing.isEmpty, "\(missing)", sourceLocation: sourceLocation)
        return runs
    }

    @Test("each kind of fault happens")
    func faultsHappen() {
        var settings = SimulationSettings(seed: 1, servers: 3, seconds: 15)
        settings.faults.crashMilliseconds = 1_500
        settings.faults.powerCutMilliseconds = 2_500

        let runs = expect(
            [
                \.crashes, \.powerCuts, \.gracefulStops, \.partitions, \.pauses, \.suspensions, \.clockSteps, \.hostFaults,
                \.membershipChanges, \.stateSnapshots, \.restores, \.reads, \.refusedWrites, \.lostMessages, \.doubledMessages,
                \.delayedMessages, \.overtakingMessages, \.slowDisks, \.stalledDisks, \.blackouts, \.foreignDomains,
                \.storageOperations,
            ], in: settings)

        #expect(runs.allSatisfy { $0.elections > 2 })
    }

    @Test("machines migrate, resume and are dumped, and servers are declared dead")
    func slowEventsHappen() {
        // These events take up to several seconds. With all faults and more requests, most of them would be interrupted.
        var settings = SimulationSettings(seed: 1, servers: 5, seconds: 15, faults: .none)
        settings.workload.requestMilliseconds = 40
        settings.faults.powerCutMilliseconds = 3_000
        settings.faults.declarationMillionths = 1_000_000
        settings.faults.guestEndMilliseconds = 2_000

        expect([\.receptions, \.migrations, \.resumes, \.dumps, \.declarations], in: settings)
    }

    @Test("after a power cut during several writes, only some of them are on disk")
    func batchesBreak() {
        let hasBroken = (UInt64(1)...20).contains { seed in
            var settings = SimulationSettings(seed: seed, servers: 3, seconds: 10)
            settings.workload.requestMilliseconds = 2
            settings.faults.powerCutMilliseconds = 500
            return PoolSimulation(settings).run().counts.brokenBatches > 0
        }

        #expect(hasBroken)
    }

    @Test("the same seed gives the same run, another seed gives a different run")
    func sameSeedSameRun() {
        let settings = SimulationSettings(seed: 7, servers: 3, seconds: 5)
        var other = settings
        other.seed = 8

        let first = PoolSimulation(settings).run()
        let second = PoolSimulation(settings).run()

        #expect(first == second)
        #expect(first.counts.diskReads > 0, "with few entries in memory, agents must read their disks")
        #expect(first.trace != PoolSimulation(other).run().trace)
    }

    /// Settings that make a planted bug likely to show soon.
    private func settings(for bug: PlantedBug) -> SimulationSettings {
        var settings = SimulationSettings(seed: 1, servers: 3, seconds: 10)
        settings.plantedBug = bug
        settings.workload.requestMilliseconds = 12
        switch bug {
        case .grantsRefusedVotes, .emptiesDisk, .cutsLogAtRestart:
            settings.faults.crashMilliseconds = 600
            settings.faults.partitionMilliseconds = 1_000
        case .runsUnasked:
            // A creation that hangs while its agent dies completes long after the placement has ended.
            settings.faults.crashMilliseconds = 600
            settings.faults.operationHangMillionths = 300_000
        case .namesUnfinishedVolumes, .forgetsDrafts, .deletesByName:
            settings.workload.storageMillionths = 400_000
            settings.faults.crashDuringStorageMillionths = 100_000
        case .settlesOnOtherDisk:
            settings.faults = .none
            (settings.workload.movesDisks, settings.workload.requestMilliseconds) = (true, 100)
        case .appliesDifferently: settings.faults.crashMilliseconds = 1_000
        case .skipsJoint: settings.faults.membershipMilliseconds = 800
        case .forgetsHardState: settings.faults.crashAfterVoteMillionths = 300_000
        case .reusesSavedStates, .resumesBySelf, .runsReceived:
            // A migration or a suspend takes seconds. Faults and many requests would interrupt most of them.
            settings.faults = .none
            settings.workload.requestMilliseconds = 40
        default: break
        }
        return settings
    }

    @Test("each planted bug is found within 40 seeds", arguments: PlantedBug.allCases)
    func findsPlantedBug(bug: PlantedBug) {
        var lines: [String] = []

        let totals = SimulationRunner.run(seeds: 1...40, settings: settings(for: bug)) { lines.append($0) }

        #expect(!totals.isClean, "\(bug) was not found")
        #expect(lines.first?.hasPrefix("seed \(totals.failingSeed ?? 0): VIOLATION") ?? false)
    }

    @Test("the agents find a diverged state by comparing their digests")
    func findsOtherState() {
        let totals = SimulationRunner.run(seeds: 1...40, settings: settings(for: .appliesDifferently)) { _ in }
        var failing = settings(for: .appliesDifferently)
        failing.seed = totals.failingSeed ?? 0

        let report = PoolSimulation(failing).run()

        #expect(report.violations.count == 1)
        // The seed decides whether the majority or the master has the other data.
        let finding = "differs from the data"
        #expect(report.violations.first?.sentence.contains(finding) == true, "\(report.violations)")
    }

    @Test(
        "each of these checks finds a planted bug by itself, within 40 seeds",
        arguments: [
            (PlantedBug.grantsRefusedVotes, "was elected in term"), (.skipsJoint, "configuration meets none of"),
        ])
    func checkFinds(bug: PlantedBug, words: String) {
        var lines: [String] = []

        for seed in UInt64(1)...40 where !lines.contains(where: { $0.contains(words) }) {
            _ = SimulationRunner.run(seeds: seed...seed, settings: settings(for: bug)) { lines.append($0) }
        }

        #expect(lines.contains { $0.contains(words) }, "\(lines)")
    }
}

import AgentCore
package import AgentPorts
package import PoolModel

/// A backup or a copy, and one of the repositories that it uses.
package struct JobInRepository: Hashable, Sendable {
    package let job: TaskID
    package let repository: RepositoryID

    package init(job: TaskID, repository: RepositoryID) {
        self.job = job
        self.repository = repository
    }
}

/// The parts of a measurement that domains do not have.
package struct UsageSurroundings: Sendable {
    package var domain0: Domain0Usage?
    /// The bytes that the running jobs have read and written.
    package var jobs: [JobInRepository: Int64] = [:]
    /// The repository of each disk of a machine, by the disk's name.
    package var repositories: [VirtualMachineID: [String: RepositoryID]] = [:]

    package init() {}
}

/// The average use of one server during a short time.
package struct ServerUse: Hashable, Sendable {
    package private(set) var machines: [VirtualMachineID: MachineUse] = [:]
    /// In bytes per second.
    package private(set) var jobs: [JobInRepository: Double] = [:]
    /// Only the figures of Domain-0 are known.
    package private(set) var domain0: Strain = .unknown
    /// The number of the CPUs of Domain-0; 0 if it is unknown.
    package private(set) var processorsOfDomain0: Int = 0

    /// The counters of a server at one moment.
    struct Counters: Sendable {
        let domains: [DomainUsage]
        let surroundings: UsageSurroundings
    }

    /// - Parameter milliseconds: the time between the measurements; more than 0.
    init(from former: Counters, to now: Counters, milliseconds: Int64) {
        let earlier: [DomainOwnership: [DomainUsage]] = Dictionary(grouping: former.domains, by: \.ownership)
        // During a reboot, a machine has two domains. The newer one gives the details.
        for domain in now.domains.sorted(by: { $0.domain < $1.domain }) {
            let machine: VirtualMachineID = domain.ownership.machine
            let before: DomainUsage? = earlier[domain.ownership]?.first { $0.domain == domain.domain }
            var use: MachineUse = MachineUse(of: domain, since: before, milliseconds: milliseconds)
            use.level = use.level + (machines[machine]?.level ?? .zero)
            for place in use.disks.indices { use.disks[place].repository = now.surroundings.repositories[machine]?[use.disks[place].name] }
            machines[machine] = use
        }
        for (job, bytes) in now.surroundings.jobs {
            // Each attempt of a job counts from zero.
            let before: Int64 = former.surroundings.jobs[job].flatMap { $0 <= bytes ? $0 : nil } ?? 0
            jobs[job] = Double(bytes - before) * 1_000 / Double(milliseconds)
        }
        guard let present: Domain0Usage = now.surroundings.domain0 else { return }
        processorsOfDomain0 = present.processors
        domain0[.domain0Memory] = present.memory?.share
        guard let past: Domain0Usage = former.surroundings.domain0, past.processors == present.processors, past.processors > 0,
            past.idleTime <= present.idleTime
        else { return }
        let idle: Double = (present.idleTime - past.idleTime) / Duration.milliseconds(milliseconds) / Double(present.processors)
        domain0[.domain0Processors] = max(0, 1 - idle)
    }

    /// The average of this step and earlier ones. It has only the machines of this step.
    func averaged(with earlier: [ServerUse]) -> ServerUse {
        let all: [ServerUse] = earlier + [self]
        var mean: ServerUse = self
        for (machine, use) in machines { mean.machines[machine] = use.averaged(with: earlier.compactMap { $0.machines[machine] }) }
        mean.jobs = all.reduce([JobInRepository: Double]()) { $0.merging($1.jobs) { $0 + $1 } }.mapValues { $0 / Double(all.count) }
        mean.domain0 = FigureMean(of: all.map(\.domain0)).value
        return mean
    }

    /// The sums of the disks and the jobs in each repository that has one.
    package var repositories: [RepositoryID: UsageLevel] {
        var levels: [RepositoryID: UsageLevel] = [:]
        for disk in machines.values.flatMap(\.disks) {
            if let repository: RepositoryID = disk.repository { levels[repository] = disk.level + (levels[repository] ?? .withoutJobs) }
        }
        for (job, rate) in jobs {
            let level: UsageLevel = UsageLevel(processors: 0, memory: 0, strain: Strain { $0 == .jobTraffic ? rate : nil })
            levels[job.repository] = level + (levels[job.repository] ?? .zero)
        }
        return levels
    }
}

extension UsageLevel {
    fileprivate static let withoutJobs: UsageLevel = UsageLevel(
        processors: 0, memory: 0, strain: Strain { $0 == .jobTraffic ? 0 : nil })
}

import APIDocuments
import PoolModel
import PoolStateMachine
import UsageRecords

extension RecentUsageDocument {
    /// The figures of one server.
    ///
    /// - Parameter state: the whole pool.
    init(_ use: ServerUse, of server: Server, _ state: PoolView) {
        self.init(servers: [RecentServerDocument(use, of: server)])
        var users: [RepositoryID: [RepositoryUserDocument]] = [:]
        for (id, measured) in use.machines.sorted(by: { $0.key < $1.key }) {
            // The target of a migration has a domain of the machine too.
            guard let machine: VirtualMachine = state.machine(id), machine.placement?.server == server.id else { continue }
            machines.append(RecentMachineDocument(measured, of: machine, on: server, state))
            for (repository, disks) in Dictionary(grouping: measured.disks, by: \.repository) {
                guard let repository else { continue }
                let traffic: Double = disks.reduce(0) { $0 + ($1.traffic.ofDisks ?? 0) }
                let operations: Double = disks.reduce(0) { $0 + ($1.strain[.diskOperations] ?? 0) }
                users[repository, default: []].append(
                    RepositoryUserDocument(.machine, id.number, machine.name.text, traffic: traffic, operations: operations))
            }
        }
        for (job, traffic) in use.jobs {
            let task: PoolTask? = state.task(job.job)
            users[job.repository, default: []].append(
                RepositoryUserDocument(task?.kind == .backUp ? .backup : .copy, job.job.number, task?.subjectName, traffic: traffic))
        }
        for (id, level) in use.repositories {
            guard let name: String = state.repository(id)?.name.text else { continue }
            repositories.append(RecentRepositoryDocument(name, level.strain, users: users[id] ?? []))
        }
        repositories.sort { $0.name < $1.name }
    }
}

extension RecentServerDocument {
    fileprivate init(_ use: ServerUse, of server: Server) {
        self.init(name: server.name.text)
        let levels: [UsageLevel] = use.machines.values.map(\.level)
        let strain: Strain = levels.reduce(.unknown) { $0 + $1.strain }
        let ofGuests: Double = levels.reduce(0) { $0 + Double($1.processors) / 1_000 }
        let ofDomain0: Double = (use.domain0[.domain0Processors] ?? 0) * Double(use.processorsOfDomain0)
        if let count: Int = server.facts?.processors, count > 0 { processors = min(1, (ofGuests + ofDomain0) / Double(count)).brief }
        waitingProcessors = strain[.waitingProcessors]?.brief
        domain0Processors = use.domain0[.domain0Processors]?.brief
        domain0Memory = use.domain0[.domain0Memory]?.brief
        diskTraffic = levels.reduce(Traffic.unknown) { $0 + $1.traffic }.ofDisks?.rounded()
        diskLatencyMs = strain.latencyMilliseconds?.brief
    }
}

extension RecentMachineDocument {
    fileprivate init(_ use: MachineUse, of machine: VirtualMachine, on server: Server, _ state: PoolView) {
        self.init(
            id: machine.id.number, name: machine.name.text, server: server.name.text, virtualCPUs: machine.requirements.virtualCPUs,
            runningProcessors: Double(use.level.processors) / 1_000)
        waitingProcessors = use.level.strain[.waitingProcessors]?.brief
        busiestProcessor = use.busiestProcessor?.brief
        cap = use.cap
        guestMemory = use.guestMemory?.brief
        packets = use.packets?.brief
        droppedPackets = use.level.strain[.droppedPackets]?.brief
        busiestInterface = use.busiestInterface?.rounded()
        let limits: LimitsDocument? = LimitsDocument(machine.limits)
        self.limits = limits
        disks = use.disks.map { measured -> RecentDiskDocument in
            var disk: RecentDiskDocument = RecentDiskDocument(name: measured.name, isStalled: measured.isStalled)
            disk.repository = measured.repository.flatMap { state.repository($0)?.name.text }
            disk.read = measured.traffic[.diskRead]?.rounded()
            disk.written = measured.traffic[.diskWritten]?.rounded()
            disk.operations = measured.strain[.diskOperations]?.brief
            disk.waitingRequests = measured.strain[.waitingRequests]?.brief
            disk.latencyMs = measured.strain.latencyMilliseconds?.brief
            disk.isAtLimit = disk.reachesLimit(of: limits, busierOperations: measured.busierOperations) ? true : nil
            return disk
        }
    }
}

extension RecentRepositoryDocument {
    /// Adds up the users that cannot be told apart, and sorts them.
    init(_ name: String, _ strain: Strain, users: [RepositoryUserDocument]) {
        var alike: [RepositoryUserDocument: [RepositoryUserDocument]] = [:]
        for user in users {
            var key: RepositoryUserDocument = user
            key.traffic = 0
            key.operations = nil
            alike[key, default: []].append(user)
        }
        var merged: [RepositoryUserDocument] = []
        for case (var user, let parts) in alike {
            let requests: [Double] = parts.compactMap(\.operations)
            let traffic: Double = parts.reduce(0) { $0 + $1.traffic }
            user.traffic = traffic.rounded()
            if !requests.isEmpty { user.operations = requests.reduce(0, +).brief }
            merged.append(user)
        }
        merged.sort { ($1.weight, $0.kind, $0.id ?? 0) < ($0.weight, $1.kind, $1.id ?? 0) }
        self.init(name: name, traffic: merged.reduce(0) { $0 + $1.traffic }, users: merged)
        operations = strain[.diskOperations]?.brief
        latencyMs = strain.latencyMilliseconds?.brief
    }

    var strain: Strain { Strain(operations: operations, latencyMilliseconds: latencyMs) }
}

extension RepositoryUserDocument {
    init(_ kind: Kind, _ id: UInt64?, _ name: String?, traffic: Double, operations: Double? = nil) {
        self.init(kind: kind.rawValue, traffic: traffic)
        self.operations = operations
        self.id = id
        self.name = name
    }
}

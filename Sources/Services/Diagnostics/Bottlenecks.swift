import APIDocuments

/// The bottlenecks that the figures of one virtual machine show.
struct Bottlenecks {
    private typealias Cause = BottleneckDocument.Cause

    let machine: RecentMachineDocument
    let server: RecentServerDocument?
    let repositories: [RecentRepositoryDocument]

    /// The likeliest cause comes first.
    var all: [BottleneckDocument] {
        let found: [BottleneckDocument?] = [processors, disk, domain0, memory, network] + machine.reachedLimits
        return Cause.allCases.flatMap { cause in found.compactMap { $0?.cause == cause.rawValue ? $0 : nil } }
    }

    private func finding(_ cause: Cause, _ finding: String, _ evidence: String, remedy: String) -> BottleneckDocument {
        BottleneckDocument(cause: cause.rawValue, finding: finding, evidence: evidence, remedy: remedy)
    }

    // MARK: CPUs

    private var processors: BottleneckDocument? {
        let running: Double = machine.runningProcessors
        let waiting: Double = machine.waitingProcessors ?? 0
        if let cap: Int = machine.cap, cap / 100 < machine.virtualCPUs, running >= 0.9 * Double(cap) / 100 {
            return finding(
                .processorCap, "Its CPU cap holds it back.", "It uses \(percent(running)) of one CPU, and its cap is \(cap) %.",
                remedy: "Raise or remove its CPU cap.")
        }
        // A few samples of an idle machine must not look like a long wait.
        if waiting >= 0.1, waiting >= 0.2 * (waiting + running) { return waitingProcessors(waiting / (waiting + running)) }
        guard machine.virtualCPUs > 0, running >= 0.9 * Double(machine.virtualCPUs) else { return oneBusyProcessor }
        return finding(
            .processorsBusy, "All its own CPUs are busy.",
            "It uses \(percent(min(1, running / Double(machine.virtualCPUs)))) of their time.",
            remedy: "Look for the busy program in the guest, or give the machine more virtual CPUs than \(machine.virtualCPUs).")
    }

    private var oneBusyProcessor: BottleneckDocument? {
        guard let busiest: Double = machine.busiestProcessor, busiest >= 0.9 else { return nil }
        return finding(
            .oneProcessorBusy, "At least one of its \(machine.virtualCPUs) CPUs is busy all the time.",
            "The busiest one runs \(percent(busiest)) of the time, while others have time left.",
            remedy: "Look for a program in the guest that uses only one CPU. More virtual CPUs do not make it faster.")
    }

    private func waitingProcessors(_ share: Double) -> BottleneckDocument {
        let wait: String = "Its CPUs wait \(percent(share)) of the time in which they have work."
        let load: String = "Server \(machine.server) uses \(server?.processors.map(percent) ?? "an unknown part") of its CPUs."
        if server?.processors ?? 0 >= 0.8 {
            return finding(.serverBusy, wait, load, remedy: "Migrate this machine, or a busy one beside it, to a server with idle CPUs.")
        }
        let limits: String = machine.cap == nil ? "`cpus`" : "`cap` and `cpus`"
        return finding(
            .processorsWait, wait, load,
            remedy: "Check \(limits) in its vm.cfg. Install Xen's drivers in an HVM guest, because its CPUs also wait for emulated devices."
        )
    }

    // MARK: Disks

    private var disk: BottleneckDocument? {
        if let stalled: RecentDiskDocument = machine.disks.first(where: \.isStalled) {
            return finding(
                .diskStalled, "Its disk \(stalled.name) does not answer.", "No request has ended for 15 seconds.",
                remedy: "Check the connection of server \(machine.server) to \(storage(of: stalled)).")
        }
        guard let slowest: RecentDiskDocument = machine.slowestDisk else { return nil }
        let limit: String = slowest.isNearLimit(of: machine.limits) ? " That includes the wait under its limit." : ""
        let wait: String = "Its disk \(slowest.name) waits \(whole(slowest.latencyMs ?? 0)) ms for each request.\(limit)"
        if let repository: RecentRepositoryDocument = repositories.first(where: { $0.name == slowest.repository }),
            let neighbour: BottleneckDocument = neighbour(in: repository, wait)
        {
            return neighbour
        }
        let traffic: Double = (slowest.read ?? 0) + (slowest.written ?? 0)
        let demand: String = "\(whole(slowest.operations ?? 0)) requests and \(whole(traffic / 1e6)) MB in a second"
        // A guest that keeps a long queue waits mostly for its own requests. But slow storage makes a long queue of a small demand too.
        let isLarge: Bool = (slowest.operations ?? 0) >= 500 || traffic >= 3e7
        if isLarge, slowest.waitingRequests ?? 0 >= 8 {
            return finding(
                .diskBusy, wait, "The guest itself keeps the disk busy, with \(demand).",
                remedy: "Look for the busy program in the guest, or move the disk to faster storage.")
        }
        return finding(
            .storageSlow, wait, "The disk handles only \(demand), and the pool sees no other machine or job that dominates its storage.",
            remedy: "Check the disks and the network of \(storage(of: slowest)), and its users outside the pool.")
    }

    private func storage(of disk: RecentDiskDocument) -> String { disk.repository.map { "repository \($0)" } ?? "the disk's storage" }

    /// The finding if other machines and jobs cause most of the load of a repository.
    private func neighbour(in repository: RecentRepositoryDocument, _ wait: String) -> BottleneckDocument? {
        let foreign: [RepositoryUserDocument] = repository.users.filter { $0.kind != "machine" || $0.id != machine.id }
        let total: StorageDemand = StorageDemand(of: repository.users)
        let sum: StorageDemand = StorageDemand(of: foreign)
        guard sum.dominates(total), let largest = foreign.max(by: { $0.weight < $1.weight }) else { return nil }
        func part(_ demand: StorageDemand) -> String {
            let (share, measure) = demand.largerShare(of: total)
            return "\(percent(share)) of the \(measure) of repository \(repository.name)."
        }
        let spread: String = "Move this disk, or those of busy machines, to another repository."
        let kind: RepositoryUserDocument.Kind? = RepositoryUserDocument.Kind(rawValue: largest.kind)
        guard largest.weight >= 0.5 * sum.weight, kind != .others else {
            return finding(.repositoryLoaded, wait, "Other machines and jobs cause \(part(sum))", remedy: spread)
        }
        let cause: String = "causes \(part(StorageDemand(of: [largest])))"
        let end: String =
            largest.id.map { "If task \($0) still runs, wait for its end, or cancel it." }
            ?? "If it still runs, wait for its end, or ask a manager to cancel it."
        switch kind {
        case .machine?: return finding(.repositoryLoaded, wait, "Virtual machine \(largest.name ?? "") \(cause)", remedy: spread)
        case .backup?:
            let backup: String = largest.name.map { "The backup of \($0)" } ?? "A backup"
            return finding(.repositoryLoaded, wait, "\(backup) \(cause)", remedy: "\(end) Plan backups for a quiet hour.")
        case .copy?, .others?, nil:
            let copy: String = largest.name.map { "The copy for \($0)" } ?? "A copy"
            return finding(
                .repositoryLoaded, wait, "\(copy) \(cause)", remedy: "\(end) A manager can also limit the copies of the repository.")
        }
    }

    // MARK: Domain-0, memory and network

    private var domain0: BottleneckDocument? {
        // Domain-0 serves only disks and interfaces.
        guard machine.disks.contains(where: { $0.operations ?? 0 >= 1 }) || machine.packets ?? 0 >= 1 else { return nil }
        let overload: String = "Domain-0 of server \(machine.server), which serves its disks and its network, is overloaded."
        if let used: Double = server?.domain0Processors, used >= 0.9 {
            return finding(
                .domain0Overloaded, overload, "Domain-0 uses \(percent(used)) of its CPUs.",
                remedy: "Look for the busy program with `top` on \(machine.server), or migrate the machine to another server.")
        }
        guard let used: Double = server?.domain0Memory, used >= 0.95 else { return nil }
        return finding(
            .domain0Overloaded, overload, "Domain-0 uses \(percent(used)) of its memory.",
            remedy: "Look for the large program with `top` on \(machine.server), or raise Xen's boot option `dom0_mem` there.")
    }

    private var memory: BottleneckDocument? {
        guard let used: Double = machine.guestMemory, used >= 0.95 else { return nil }
        return finding(
            .guestMemory, "The guest is short of memory.", "It reports that \(percent(used)) of its memory is in use.",
            remedy: "Look for the large program in the guest, or give the machine more memory.")
    }

    private var network: BottleneckDocument? {
        guard let dropped: Double = machine.droppedPackets, dropped >= 1 else { return nil }
        let share: Double = dropped / (dropped + (machine.packets ?? 0))
        guard share >= 0.01 else { return nil }
        return finding(
            .droppedPackets, "Its interfaces lose \(percent(share)) of their packets.",
            "Server \(machine.server) drops \(whole(dropped)) of them in a second.",
            remedy: "Check the guest's network driver, and look for a flood of packets. A busy guest may need more virtual CPUs.")
    }

    private func percent(_ share: Double) -> String { "\(whole(100 * share)) %" }

    private func whole(_ number: Double) -> String { Int64(exactly: number.rounded()).map { "\($0)" } ?? "?" }
}

extension RecentDiskDocument {
    /// A few slow requests of an idle disk slow nothing down, so the disk must also have a request for a tenth of the time.
    /// The wait under a limit says nothing about the storage.
    var isSlow: Bool { isAtLimit != true && latencyMs ?? 0 >= 20 && waitingRequests ?? 0 >= 0.1 }
}

extension RecentMachineDocument {
    /// The slow disk with the longest queue.
    var slowestDisk: RecentDiskDocument? { disks.filter(\.isSlow).max { $0.waitingRequests ?? 0 < $1.waitingRequests ?? 0 } }
}

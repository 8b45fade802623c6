package import PoolModel

// The advice for an operator if no server was chosen. Each server has its own reason, so the advice removes the smallest obstacle.
extension PlacementDecision {
    private typealias Refused = (server: ServerName, refusal: PlacementRefusal)

    /// Returns the advice. It never begins with the word `Server`, by which the API finds the reasons in a refusal.
    ///
    /// - Parameter isResizable: whether the operator can change the machine's size now. A suspended machine has a fixed size.
    package func cure(for machine: VirtualMachineName, isResizable: Bool = true) -> String {
        let refused = verdicts.compactMap { verdict -> Refused? in
            if case .refused(let refusal) = verdict.finding { (verdict.name, refusal) } else { nil }
        }
        // If only one server has the disks, then only the obstacle of that server counts.
        for case (_, .diskElsewhere(_, let home)) in refused {
            guard let there = refused.first(where: { $0.server == home }) else { continue }
            if let cure = there.refusal.cure(on: home, for: machine, isResizable: isResizable) { return cure }
        }
        // Disks come first, because they also keep the machine from other servers.
        for (_, refusal) in refused { if let cure = refusal.cure(for: machine) { return cure } }

        let cure = refused.sorted { ($0.refusal.rank, $0.server) < ($1.refusal.rank, $1.server) }.lazy
            .compactMap { $0.refusal.cure(on: $0.server, for: machine, isResizable: isResizable) }.first
        guard refused.contains(where: { $0.refusal == .notPreferred }) else {
            return cure ?? "The pool needs another server. To add one, begin with `ovm pool token create`."
        }
        let allowAll = "`ovm vm set \(machine) --preferred \"\"`"
        return cure.map { "\($0) Or allow all servers: \(allowAll)." } ?? "Allow all servers: \(allowAll)."
    }
}

extension PlacementRefusal {
    /// The size of the obstacle. The advice is about the server with the lowest rank.
    fileprivate var rank: Int {
        switch self {
        case .inMaintenance: 0
        case .imageNotReached: 1
        case .notEnoughMemory, .notEnoughProcessors, .notEnoughNetwork, .notEnoughDisk: 2
        case .brokenRule: 3
        case .stopped, .joining, .lost, .dead: 4
        case .withoutRole: 6
        default: 5
        }
    }

    /// Returns the advice that makes this server suitable. Nil if the obstacle is not the server's.
    fileprivate func cure(on server: ServerName, for machine: VirtualMachineName, isResizable: Bool) -> String? {
        func makeRoom(or smaller: String) -> String {
            "Stop other virtual machines on server \(server)\(isResizable ? ", or \(smaller)" : "")."
        }
        switch self {
        case .inMaintenance: return "End the maintenance: `ovm server maintenance off \(server)`."
        case .imageNotReached(let image):
            let advice = image.root.map { "Mount \($0) on a running server" } ?? "Try again when server \(image.name) can take \(machine)"
            return "\(advice), or discard the memory image: `ovm vm stop \(machine) --force`."
        case .notEnoughMemory: return makeRoom(or: "give \(machine) less memory: `ovm vm set \(machine) --memory SIZE`")
        case .notEnoughProcessors: return makeRoom(or: "give \(machine) fewer CPUs: `ovm vm set \(machine) --vcpus COUNT`")
        case .notEnoughNetwork: return makeRoom(or: "lower the `rate` of the network interfaces: `ovm vm edit \(machine)`")
        case .notEnoughDisk: return "Add local storage to server \(server), or use smaller disks."
        case .brokenRule(let conflict): return conflict.cure ?? "Ask a manager to change that rule."
        case .stopped: return "Start the agent on server \(server): `systemctl start ovm-agent`."
        case .joining: return "Try again when server \(server) has joined. `ovm server ls` shows its status."
        case .lost, .dead: return "Try again when server \(server) is back. `ovm server ls` shows its status."
        case .bridgeMissing(let bridge):
            return "Create the bridge \(bridge) on server \(server), or choose another bridge: `ovm vm edit \(machine)`."
        case .storageNotSeen: return "Mount the disk's storage on server \(server), or correct the path: `ovm vm edit \(machine)`."
        case .domainTypeNotSupported(let type):
            return "Use a server that can run \(type.rawValue) domains, or change the `type` in the vm.cfg: `ovm vm edit \(machine)`."
        case .processorDiffers, .hypervisorOlder:
            return "To move \(machine) anyway, stop the machine and start it again."
        case .storageNotShared:
            return
                "To migrate \(machine), first replace that disk with a copy in a shared repository. `ovm storage ls` lists the repositories."
        case .withoutRole: return "The pool needs a server with the role `vm`. To add a server, begin with `ovm pool token create`."
        case .notPreferred, .leftOut, .runsThere, .seenOutside, .diskElsewhere, .diskServerUnknown, .diskInUse, .volumeIncomplete,
            .repositoryNotSeen, .storageNotMounted:
            return nil
        }
    }
}

package import PoolModel

// The advice for an operator if no server was chosen. Each server has its own reason, so the advice removes the smallest obstacle.
extension PlacementDecision {
    private typealias Refused = (server: ServerName, refusal: PlacementRefusal)

    /// Returns the advice. It never begins with the word `Server`, by which the API finds the reasons in a refusal.
    ///
    /// - Parameters:
    ///   - machine: the machine for which no server was chosen.
    ///   - status: the machine's status. It decides which settings the operator can change now.
    ///   - source: the server that the machine would leave.
    ///   - target: the server that the operator has requested.
    package func remedy(
        for machine: VirtualMachineName, status: MachineStatus = .poweredOff, source: ServerID? = nil, target: ServerID? = nil
    ) -> String {
        let refused = blockedReasons(source: source, target: target)
        // If only one server has the disks or the memory image, then the obstacle of that server counts.
        for (_, refusal) in refused {
            guard let there = refused.first(where: { $0.server == refusal.onlyServer }) else { continue }
            // The server may never return. Then the operator needs the other ways out.
            if there.refusal == .dead, let remedy = refusal.remedy(for: machine) ?? refusal.remedy(on: there.server, for: machine, status) {
                return remedy
            }
            if let remedy = there.refusal.remedy(on: there.server, for: machine, status) ?? there.refusal.remedy(for: machine) {
                return remedy
            }
        }
        // Disks come first, because they also keep the machine from other servers.
        for (_, refusal) in refused { if let remedy = refusal.remedy(for: machine) { return remedy } }

        let remedy = refused.sorted {
            ($0.refusal.rank, $0.refusal.shortage, $0.server) < ($1.refusal.rank, $1.refusal.shortage, $1.server)
        }
        .lazy.compactMap { $0.refusal.remedy(on: $0.server, for: machine, status) }.first
        guard refused.contains(where: { $0.refusal == .notPreferred }) else {
            return remedy ?? "Add another server to the pool. To create a join token for the new server, run `ovm pool token create`."
        }
        let allowAll = "`ovm vm set \(machine) --preferred \"\"`"
        // The other advice may discard the memory image. A suspended machine gets it only when all servers are allowed.
        guard let remedy, status != .suspended else {
            return "Clear the list of preferred servers, so that the pool may use any server: \(allowAll)."
        }
        return "\(remedy) You can also clear the list of preferred servers, so that the pool may use any server: \(allowAll)."
    }

    /// Returns the refusals that the advice can be about.
    private func blockedReasons(source: ServerID?, target: ServerID?) -> [Refused] {
        // An obstacle of the source does not hinder a migration. The source is often in maintenance, and must stay so.
        let others = verdicts.filter { $0.server != source }
        // Nothing can make a server without the role suitable.
        let requested = others.filter { $0.server == target && $0.finding != .refused(.withoutRole) }
        return (requested.isEmpty ? others : requested).compactMap { verdict in
            if case .refused(let refusal) = verdict.finding { (verdict.name, refusal) } else { nil }
        }
    }
}

extension PlacementRefusal {
    /// The only server that has something that the machine needs. Nil if the refusal names none.
    fileprivate var onlyServer: ServerName? {
        switch self {
        case .diskElsewhere(_, let server): server
        case .savedStateNotReached(let image) where image.root == nil: image.name
        default: nil
        }
    }

    /// The size of the obstacle. The advice is about the server with the lowest rank.
    fileprivate var rank: Int {
        switch self {
        case .inMaintenance: 0
        case .notEnoughMemory, .notEnoughProcessors, .notEnoughNetwork, .notEnoughDisk: 1
        case .brokenRule: 2
        case .savedStateNotReached: 3
        case .stopped, .joining, .lost, .dead: 4
        case .withoutRole: 6
        default: 5
        }
    }

    /// The missing MiB or virtual CPUs. Of servers with the same rank, the advice is about the one that lacks least.
    fileprivate var shortage: Int {
        switch self {
        case .notEnoughMemory(let needed, let free): needed.count - free.count
        case .notEnoughProcessors(let needed, let free): needed - free
        default: Int.max
        }
    }

    /// Returns the advice that makes this server suitable. Nil if the obstacle is not the server's.
    fileprivate func remedy(on server: ServerName, for machine: VirtualMachineName, _ status: MachineStatus) -> String? {
        let isSuspended = status == .suspended
        let discard = "Or discard the machine's saved memory with a forced stop (`ovm vm stop \(machine) --force`), then start the machine."
        let makeRoom = "Stop other virtual machines on server \(server)"
        func orResize(_ change: String, _ option: String) -> String {
            isSuspended ? "." : ", or give \(machine) \(change): `ovm vm set \(machine) \(option)`."
        }
        func orEdit(_ change: String) -> String {
            status == .poweredOff || status == .error ? ", or \(change): `ovm vm edit \(machine)`." : "."
        }
        switch self {
        case .inMaintenance:
            return "An account with the role `manager` can take \(server) out of maintenance: `ovm server maintenance off \(server)`."
        case .savedStateNotReached(let image):
            let advice = image.root.map { "Mount \($0) on a running server" } ?? "Bring server \(image.name) back into service"
            return "\(advice). \(discard)"
        case .notEnoughMemory: return makeRoom + orResize("less memory", "--memory SIZE")
        case .notEnoughProcessors: return makeRoom + orResize("fewer CPUs", "--vcpus COUNT")
        case .notEnoughNetwork: return makeRoom + orEdit("lower the `rate` of the network interfaces")
        case .notEnoughDisk: return "Add local storage to server \(server), or use smaller disks."
        case .brokenRule(let conflict):
            return conflict.remedy ?? "Ask someone with the role `manager` to find the rule (`ovm rule ls`) and change it."
        case .stopped: return "Start the agent on server \(server): `systemctl start ovm-agent`."
        case .joining: return "Try again when server \(server) has joined. `ovm server ls` shows its status."
        case .lost, .dead: return "Try again when server \(server) is back. `ovm server ls` shows its status."
        case .bridgeMissing(let bridge): return "Create the bridge \(bridge) on server \(server)" + orEdit("choose another bridge")
        case .storageNotSeen:
            return """
                Check that the disk's storage is mounted. If the file is not on the pool's storage, import it with `ovm disk import`, and \
                attach the new disk in place of the old one.
                """
        case .domainTypeNotSupported(let type):
            return "Add a server that can run \(type.rawValue) domains" + orEdit("change the `type` in the vm.cfg")
        case .processorDiffers where isSuspended:
            return "Add a server that has compatible CPUs. \(discard)"
        case .hypervisorOlder where isSuspended:
            return "Upgrade Xen on a server that can reach the image. \(discard)"
        case .processorDiffers, .hypervisorOlder:
            return
                """
                Instead of migrating the machine, stop it (`ovm vm stop \(machine)`) and start \
                it again (`ovm vm start \(machine)`). The pool then chooses a server again.
                """
        case .storageNotShared:
            return "To migrate \(machine), first replace its local disks with copies in a shared repository."
                + " `ovm storage ls` lists the repositories."
        case .withoutRole:
            return
                """
                The pool needs a server with the role `vm`. To add a new server with that role, first create a join token: `ovm pool token \
                create`.
                """
        case .notPreferred, .leftOut, .runsThere, .seenOutside, .diskElsewhere, .diskServerUnknown, .diskInUse, .volumeIncomplete,
            .repositoryNotSeen, .storageNotMounted:
            return nil
        }
    }
}

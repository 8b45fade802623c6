import PoolModel
import PoolStateMachine

/// Random restores, attachments and restore tests. They have a random stream of their own, so the other choices of a seed stay the same.
struct RandomRestores {
    private var random: SplitMix64
    private var count = 0

    init(seed: UInt64) { random = SplitMix64(seed: seed ^ 0x7265_7374_6F72_6573) }

    /// A command for the given share of all calls, with the server that must report it. That is nil for a command of an operator.
    mutating func next(_ millionths: Int, in state: PoolState) -> (command: PoolCommand, reporter: ServerID?)? {
        guard millionths > 0, random.happens(millionths), let repository = RandomCommands.repository(in: state) else { return nil }
        guard let target = state.backups.targets.keys.min() else {
            let (access, identity) = (BackupAccess(address: "/backups", key: "simulated"), String(repeating: "e", count: 64))
            return BackupName("vault").map { (.backup(.putTarget(.init(name: $0, access: access, identity: identity), isNew: true)), nil) }
        }
        if let job = random.choice(state.restores.jobs), random.happens(600_000) {
            guard job.step == .booting, let server = state.machines[job.machine]?.placement?.server else {
                return random.happens(200_000) ? (.cancelTask(job.id), nil) : nil
            }
            return (.restore(.reportTest(job.id, server: server, failure: random.happens(300_000) ? .foreign("It hangs.") : nil)), server)
        }
        guard let machine = random.choice(state.machines.keys.sorted()).flatMap({ state.machines[$0] }) else { return nil }
        return command(for: machine, target, repository).map { (.restore($0), nil) }
    }

    private mutating func command(for machine: VirtualMachine, _ target: BackupName, _ repository: Repository) -> RestoreCommand? {
        count += 1
        let volumes = (0...random.below(2)).compactMap { number in
            let source = BackupSource(target: target, backup: String(repeating: "b", count: 64), disk: "xvd\(number)", bytes: 100 << 20)
            return VolumeName("restored\(count)-\(number)").map {
                VolumeDefinition(name: $0, kind: .disk, repository: .numbered(repository.id), origin: .backup(source))
            }
        }
        let paths = volumes.map { repository.place.path(of: $0.kind.file(named: $0.name, in: repository.place.kind)) }
        var needs = machine.requirements
        needs.disks = paths.map { MachineDisk($0, .write) }
        // A real restore replaces the disks in the vm.cfg too.
        let savedLine = machine.configuration.hasSuffix(PoolChecks.savedDiskLine) ? PoolChecks.savedDiskLine : ""
        let restored = String(machine.configuration.dropLast(savedLine.count))
        switch random.below(4) {
        case 0:
            let change = ConfigurationChange(
                basis: PoolState.digest(ofConfigurationOf: machine), configuration: restored, requirements: needs, keepsDomain: false,
                hostSettings: [])
            return .replace(.numbered(machine.id), change, volumes, keepsDisks: random.happens(300_000))
        case 1:
            let change = DeviceChange(
                DeviceOperation(.attachDisk, device: "xvdr\(count)", element: paths[0]),
                basis: PoolState.digest(ofConfiguration: machine.configuration), configuration: machine.configuration,
                interfaces: needs.interfaces, disks: machine.requirements.disks + [MachineDisk(paths[0], .read)], hostSettings: [])
            return .attach(.numbered(machine.id), change, volumes[0])
        case let choice:
            // The other random commands use the machines with the usual names.
            guard let name = VirtualMachineName(choice == 2 ? "test\(count)" : "vm\(random.below(6))") else { return nil }
            needs.interfaces = []
            let definition = MachineDefinition(
                name: name, uuid: random.identifier(), configuration: restored, requirements: needs, preferredServers: [],
                autostart: AutostartSettings().changed(by: AutostartChange(isOn: false)), hostSettings: [], volumes: volumes,
                protection: .off)
            guard choice == 3 else { return .test(.numbered(machine.id), definition, RestoreProbe()) }
            return .create(.createMachine(definition), then: TagKey("key0").map { [.machine(.named(name), .putTag($0, "restored"))] } ?? [])
        }
    }
}

/// Checks that restores harm no machine, and leave nothing behind.
struct RestoreChecks {
    /// The jobs before the last entry, with the disks that their machines had at the beginning.
    private var known: [TaskID: (job: RestoreJob, disks: [MachineDisk])] = [:]
    /// The machines whose disks a restore may have changed.
    private(set) var touched: Set<VirtualMachineID> = []

    /// Follows an entry. Returns a sentence about a violation.
    mutating func broken(after command: PoolCommand, _ state: PoolState) -> String? {
        if case .restore(.create(.createMachine(let new), _)) = command, let machine = state.machine(named: new.name),
            machine.uuid == new.uuid
        {
            touched.insert(machine.id)
        }
        for job in state.restores.jobs {
            guard let machine = state.machines[job.machine] else { return "The restore of task \(job.id) has lost its machine." }
            known[job.id] = (job, known[job.id]?.disks ?? machine.requirements.disks)
            touched.insert(job.machine)
            if state.tasks[job.id]?.state.hasEnded != false { return "Task \(job.id) has ended, but its restore has not." }
            if job.tested != nil, !machine.requirements.interfaces.isEmpty { return "The test copy \(machine.name) has a network." }
            if case .replace = job.purpose, machine.placement != nil { return "\(machine.name) runs during its restore in place." }
        }
        for task in known.keys.sorted() where state.restores[task] == nil {
            guard let (job, disks) = known.removeValue(forKey: task), let machine = state.machines[job.machine] else { continue }
            if job.tested != nil { return "The test copy \(machine.name) was left." }
            guard case .replace = job.purpose, machine.requirements.disks != disks else { continue }
            guard state.tasks[task]?.state == .done, job.volumes.allSatisfy({ state.volumes[$0]?.state.isComplete == true }) else {
                return "\(machine.name) has lost its disks to a restore that is not complete."
            }
        }
        return nil
    }

    /// A sentence about a restore that should have ended in a healthy pool. A test waits for its verdict, and disks for their server.
    static func unsettled(in state: PoolState) -> String? {
        state.restores.jobs.first { $0.step != .booting && state.storageJobs[$0.id] == nil }.map {
            "The restore of task \($0.id) has not ended."
        }
    }
}

extension PoolSimulation {
    func submitRandomRestore(to server: SimulatedServer) {
        guard let (command, reporter) = restores.next(settings.workload.restoreMillionths, in: checks.reference) else { return }
        guard let reporter else {
            _ = submit(command, to: server)
            return
        }
        if let host = servers[reporter], host.isRunning, host.pausedUntil <= now { submit(command, to: host, as: .server(reporter)) }
    }
}

extension PoolChecks {
    mutating func restoreBroken(by command: PoolCommand) -> String? {
        let sentence = restores.broken(after: command, reference)
        for machine in restores.touched.compactMap({ reference.machines[$0] }) { disks[machine.uuid] = machine.requirements.disks }
        return sentence
    }
}

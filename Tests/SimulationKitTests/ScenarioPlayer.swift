import PoolMessages
import AgentCore
import PoolModel
import PoolStateMachine
import RaftCore
import SimulatedHost
import Testing
import VMConfigFile

@testable import SimulationKit

/// Runs one scenario on a simulated pool, line by line.
final class ScenarioPlayer {
    private let file: ScenarioFile
    private let delay: Int
    private(set) var scene = PoolSimulation.scene(servers: 1)
    private var line: ScenarioFile.Line
    /// The task of the last `ask`.
    private var task: TaskID?
    /// The server of each machine's last placement. A scenario can name this server after the placement has ended.
    private var homes: [String: ServerID] = [:]

    /// - Parameter delay: the duration of `elapse delay`, in milliseconds.
    init(_ file: ScenarioFile, delay: Int) {
        self.file = file
        self.delay = delay
        line = ScenarioFile.Line(number: 0, words: [])
    }

    func play() throws {
        for line in file.lines {
            self.line = line
            try perform(line.words)
            if let violation = scene.currentReport.violations.first { throw failure(violation.sentence) }
            for machine in scene.state.machinesInOrder {
                if let placement = machine.placement { homes[machine.name.text] = placement.server }
            }
        }
    }

    private func perform(_ words: [String]) throws {
        let rest = Array(words.dropFirst())
        switch words[0] {
        case "vary": return
        case "servers": scene = PoolSimulation.scene(servers: try number(rest, 0))
        case "create": try create(rest)
        case "ask": try ask(rest)
        case "ask-again": if try machine(rest, 1).placement == nil { try ask(rest) }
        case "refused": try expectRefusal(rest)
        case "elapse":
            let length = rest == ["delay"] ? delay : try milliseconds(rest, 0)
            scene.advance(milliseconds: length)
        case "next": try inject(rest)
        case "release": scene.control(.release, try server(rest))
        case "guest": try guest(rest)
        case "behind": try behindTheBack(rest)
        case "shrink": try shrink(rest)
        case "unshare": try unshare(rest)
        case "mount":
            let host = try server(rest)
            scene.step(host, .factsRead(host.host.facts))
        case "kill": scene.crash(try server(rest))
        case "power-cut": for one in rest == ["all"] ? scene.serversInOrder : [try server(rest)] { scene.cutPower(one) }
        case "restart": for one in rest.isEmpty ? scene.serversInOrder : [try server(rest)] where one.core == nil { scene.restart(one.id) }
        case "cut-off": _ = scene.isolate(try server(rest))
        case "reconnect":
            scene.network.healAll()
            scene.connectEveryone()
        case "maintenance": try submit(.maintenance(server: try server(Array(rest.dropFirst())).id, isOn: rest.first == "on"))
        case "expect": try expect(rest)
        default: throw failure("unknown command")
        }
    }

    // MARK: Operators

    private func create(_ words: [String]) throws {
        let options = try options(Array(words.dropFirst()))
        let general = scene.definition(try word(words, 0))
        let memory = Mebibytes(try options["memory"].map { try self.count($0) } ?? 1_024)
        let actions = MachineEndActions(
            onPowerOff: try action(options["on_poweroff"], or: .destroy), onReboot: try action(options["on_reboot"], or: .restart),
            onCrash: try action(options["on_crash"], or: .destroy),
            onWatchdog: try options["on_watchdog"].map { try action($0, or: .destroy) })
        let requirements = MachineRequirements(
            domainType: .pv, memory: memory, virtualCPUs: 1, disks: options["disk"].map { [MachineDisk($0)] } ?? [],
            maximumMemory: memory + memory, maximumVirtualCPUs: 2, endActions: actions)
        let autostart = AutostartChange(
            isOn: options["autostart"].map { $0 == "on" }, order: try options["order"].map(count),
            delay: try options["delay"].map { Duration.milliseconds(try milliseconds([$0], 0)) })
        let definition = MachineDefinition(
            name: general.name, uuid: general.uuid, configuration: general.configuration, requirements: requirements,
            preferredServers: try options["on"].map { [.numbered(ServerID(UInt64(try count($0))))] } ?? [],
            autostart: AutostartSettings().changed(by: autostart))
        try submit(.createMachine(definition))
        guard case .done = try outcome() else { throw failure("the request was refused") }
    }

    private func ask(_ words: [String]) throws {
        try submit(try command(words))
        switch try outcome() {
        case .done(.task(let begun)): task = begun
        case .done: if words.first == "declare-dead" { try noteDeath(of: server(Array(words.dropFirst()))) }
        case .refused(let refusal): throw failure("the request was refused: \(refusal.message.words)")
        }
    }

    private func expectRefusal(_ words: [String]) throws {
        let sentence = try word(words, words.count - 1)
        try submit(try command(Array(words.dropLast())))
        guard case .refused(let refusal) = try outcome() else { throw failure("the request was not refused") }
        guard refusal.message.words.contains(sentence) else { throw failure("the refusal says: \(refusal.message.words)") }
    }

    private func command(_ words: [String]) throws -> PoolCommand {
        if words.first == "cancel", let task { return .cancelTask(task) }
        if words.first == "declare-dead" || words.first == "remove" {
            let id = try server(Array(words.dropFirst())).id
            guard words.first == "declare-dead" else { return .removeServer(id) }
            return .declareDead(server: id, session: scene.state.servers[id]?.session ?? .none)
        }
        let id = try machine(words, 1).id
        let isAboutDevices = ["attach", "detach"].contains(words[0])
        let options = isAboutDevices ? [:] : try options(words.dropFirst(2).filter { $0 != "force" })
        let force = words.contains("force")
        let timeout = try options["within"].map { Duration.milliseconds(try milliseconds([$0], 0)) }
        switch words[0] {
        case "start": return .startMachine(id)
        case "stop": return .stopMachine(id, force: force, timeout: timeout)
        case "reboot": return .rebootMachine(id, force: force, timeout: timeout)
        case "pause": return .pauseMachine(id)
        case "unpause": return .unpauseMachine(id)
        case "suspend": return .suspendMachine(id)
        case "resume": return .resumeMachine(id)
        case "migrate":
            return .migrateMachine(id, MigrationRequest(target: try options["to"].map { ServerID(UInt64(try count($0))) }))
        case "prefer":
            let only = options["on"] == "any" ? nil : options["on"]
            return .changeMachine(id, MachineChange(preferredServers: try only.map { [.numbered(ServerID(UInt64(try count($0))))] } ?? []))
        case "delete": return .deleteMachine(id)
        case "reset-status": return .resetMachineStatus(id)
        case "lock", "unlock": return .lockMachine(id, isOn: words[0] == "lock")
        case "attach", "detach": return .changeDevice(id, try deviceChange(words, try machine(words, 1), isForced: force))
        case "resize":
            return .changeMachine(
                id,
                MachineChange(memory: try options["memory"].map { Mebibytes(try count($0)) }, virtualCPUs: try options["vcpus"].map(count)))
        default: throw failure("unknown request")
        }
    }

    /// Reports to the checks if the server was on. They then allow its domains to run twice, until it destroys them.
    private func noteDeath(of server: SimulatedServer) {
        if scene.state.servers[server.id]?.boot == server.host.boot { scene.checks.declaredDeadByMistake(server.id) }
    }

    private var client: ClientRequestID?

    private func submit(_ command: PoolCommand) throws {
        guard scene.advance(until: { $0.master != nil }, milliseconds: 20_000) else { throw failure("there is no master") }
        client = scene.submit(command, to: try scene.theMaster())
    }

    private func outcome() throws -> CommandOutcome {
        guard let client, scene.advance(until: { $0.clients.writeAnswers[client] != nil }, milliseconds: 10_000),
            case .outcome(let outcome, _) = scene.clients.writeAnswers[client]
        else { throw failure("the request was not answered") }
        return outcome
    }

    // MARK: Faults

    /// `next KIND on SERVER FAULT ..`
    private func inject(_ words: [String]) throws {
        guard let kind = DomainOperationKind(rawValue: try word(words, 0)), words.dropFirst().first == "on" else {
            throw failure("give an operation and its server, as in `next create on web01 hangs`")
        }
        let fault: SimulatedFault =
            switch try word(words, 3) {
            case "fails": .fails(cause: try word(words, 4))
            case "hangs": .hangs
            case "takes": .takes(.milliseconds(try milliseconds(words, 4)))
            case "answers-late": .answersLate(by: .milliseconds(try milliseconds(words, 4)))
            case "done-but-fails": .doneButReportsFailure(cause: try word(words, 4))
            default: throw failure("unknown fault")
            }
        scene.control(.inject(kind, fault), try server([words[2]]))
    }

    private func guest(_ words: [String]) throws {
        let (host, domain) = try domain(of: words)
        switch try word(words, 1) {
        case "crashes": scene.control(.endGuest(domain: domain, .crash), host)
        case "hangs": scene.control(.endGuest(domain: domain, .watchdog), host)
        case "reboots": scene.control(.endGuest(domain: domain, .reboot), host)
        case "powers-off": scene.control(.endGuest(domain: domain, .powerOff), host)
        case "ignores-requests": scene.control(.ignoreShutdown(name: try word(words, 0), true), host)
        default: throw failure("unknown guest event")
        }
    }

    private func behindTheBack(_ words: [String]) throws {
        if words.first == "start" {
            let foreign = ForeignDomain(
                name: try word(words, 1), uuid: UniqueIdentifier(high: 8, low: 8), memory: Mebibytes(try number(words, 2)))
            scene.control(.startForeign(foreign), try server(Array(words.suffix(1))))
            return
        }
        let (host, domain) = try domain(of: Array(words.dropFirst()))
        switch try word(words, 0) {
        case "destroy": scene.control(.destroy(domain: domain), host)
        case "pause": scene.control(.pause(domain: domain), host)
        case "unpause": scene.control(.unpause(domain: domain), host)
        default: throw failure("unknown command after `behind`")
        }
    }

    /// Reports another amount of server memory to the agent.
    private func shrink(_ words: [String]) throws {
        let host = try server(words)
        let facts = host.host.facts
        let seen = ServerFacts(
            totalMemory: Mebibytes(try number(words, 1)), reservedMemory: facts.reservedMemory, processors: facts.processors,
            cards: facts.cards, bridges: facts.bridges, storageRoots: facts.storageRoots, domainTypes: facts.domainTypes,
            hypervisor: facts.hypervisor)
        scene.step(host, .factsRead(seen))
    }

    /// Reports the server's storage roots as not shared.
    private func unshare(_ words: [String]) throws {
        let host = try server(words)
        let facts = host.host.facts
        let seen = ServerFacts(
            totalMemory: facts.totalMemory, reservedMemory: facts.reservedMemory, processors: facts.processors, cards: facts.cards,
            bridges: facts.bridges,
            storageRoots: facts.storageRoots.map { StorageRoot(path: $0.path, isShared: false, capacity: $0.capacity) },
            domainTypes: facts.domainTypes, hypervisor: facts.hypervisor)
        scene.step(host, .factsRead(seen))
    }

    // MARK: Expectations

    private func expect(_ words: [String]) throws {
        let what = line.words.joined(separator: " ")
        var seen = ""
        let isReached = scene.advance(
            until: { scene in
                do {
                    seen = try self.look(words, in: scene)
                } catch {
                    seen = "\(error)"
                }
                return seen.isEmpty
            }, milliseconds: 45_000)
        guard isReached else { throw failure("\(what) did not happen: \(seen)") }
    }

    /// - Returns: the actual state; empty if the expectation holds.
    private func look(_ words: [String], in scene: PoolSimulation) throws -> String {
        switch try word(words, 0) {
        case "settled":
            guard let cause = scene.unsettled else { return "" }
            return "\(cause) The last entries: \(scene.checks.committed.suffix(4).map { "\($0.index) \($0.content)".prefix(300) })"
        case "event":
            let texts = scene.state.events.events.map(\.message.words)
            return texts.contains { $0.contains(words.last ?? "") } ? "" : "the last events: \(texts.suffix(4))"
        case "task":
            guard let task, let kept = scene.state.tasks[task] else { return "there is no task" }
            let isSo = kept.state.rawValue == (try word(words, 1)) && (words.count < 3 || kept.cause.words.contains(words[2]))
            return isSo ? "" : "it is \(kept.state.rawValue): \(kept.cause.words)"
        case "domains":
            let count = scene.checks.serversRunning(try machine(words, 1).id).count
            return count == (try number(words, 2)) ? "" : "\(count) run"
        case "saved-states":
            let count = Set(scene.serversInOrder.flatMap { $0.host.savedStates }).count
            return count == (try number(words, 1)) ? "" : "\(count) saved states"
        case "dumps": return scene.report.counts.dumps == (try number(words, 1)) ? "" : "\(scene.report.counts.dumps) dumps"
        case "devices": return try lookAtDevices(words, in: scene)
        case "blocked":
            let found = scene.state.blockedReason(toStarting: try machine(words, 1))?.words ?? "none"
            return found.contains(try word(words, 2)) ? "" : "it is: \(found)"
        case "starts": return scene.report.counts.starts == (try number(words, 1)) ? "" : "\(scene.report.counts.starts) starts"
        default: return try lookAtMachine(words)
        }
    }

    /// `NAME STATUS ["words of its cause"] [on SERVER]`
    private func lookAtMachine(_ words: [String]) throws -> String {
        let machine = try machine(words, 0)
        var rest = words.dropFirst(2)
        if rest.suffix(2).first == "on" {
            let home = try server([String(rest.removeLast())]).id
            rest.removeLast()
            if machine.placement?.server != home { return "it is placed on \(machine.placement.map { "\($0.server)" } ?? "no server")" }
        }
        let isSo = machine.status.rawValue == (try word(words, 1)) && rest.allSatisfy { machine.cause.words.contains($0) }
        return isSo ? "" : "it is \(machine.status.rawValue): \(machine.cause.words)"
    }

    // MARK: Words

    func failure(_ sentence: String) -> ScenarioError { ScenarioError("after \(delay) ms: \(sentence)", in: file, line) }

    func word(_ words: [String], _ position: Int) throws -> String {
        guard words.indices.contains(position) else { throw failure("a word is missing") }
        return words[position]
    }

    private func count(_ word: String) throws -> Int {
        guard let count = Int(word), count >= 0 else { throw failure("\(word) is not a number") }
        return count
    }

    func number(_ words: [String], _ position: Int) throws -> Int { try count(try word(words, position)) }

    private func milliseconds(_ words: [String], _ position: Int) throws -> Int {
        guard let length = ScenarioFile.milliseconds(try word(words, position)) else { throw failure("give a time as 250ms, 5s or 2m") }
        return length
    }

    private func options(_ words: [String]) throws -> [String: String] {
        guard words.count % 2 == 0 else { throw failure("options come in pairs") }
        return Dictionary(stride(from: 0, to: words.count, by: 2).map { (words[$0], words[$0 + 1]) }) { $1 }
    }

    private func action(_ word: String?, or usual: MachineEndAction) throws -> MachineEndAction {
        guard let word else { return usual }
        guard let action = MachineEndAction(rawValue: word) else { throw failure("\(word) is not an action") }
        return action
    }

    private func machine(_ words: [String], _ position: Int) throws -> VirtualMachine { try scene.machine(try word(words, position)) }

    /// A server by its number, or by the name of a machine whose current or last placement is on it.
    private func server(_ words: [String]) throws -> SimulatedServer {
        let word = try word(words, 0)
        let id = try UInt64(word).map { ServerID($0) } ?? machine([word], 0).placement?.server ?? homes[word]
        guard let id, let server = scene.servers[id] else { throw failure("there is no such server") }
        return server
    }

    private func domain(of words: [String]) throws -> (SimulatedServer, UInt32) {
        let machine = try machine(words, 0)
        let host = try server(words)
        guard let domain = host.host.domainReports.first(where: { $0.ownership?.machine == machine.id }) else {
            throw failure("the machine has no domain")
        }
        return (host, domain.domain)
    }
}

// Disks and interfaces.
extension ScenarioPlayer {
    /// `attach|detach NAME disk|nic WHAT [force]`. Edits the machine's current vm.cfg, as the query port does.
    func deviceChange(_ words: [String], _ machine: VirtualMachine, isForced: Bool) throws -> DeviceChange {
        let what = try word(words, 3)
        let (kind, edit): (DeviceChangeKind, DeviceEdit) =
            switch (words[0], try word(words, 2)) {
            case ("attach", "disk"): (.attachDisk, .attachDisk("/OVS/\(what).img,raw,\(what),rw"))
            case ("attach", "nic"): (.attachInterface, .attachInterface("bridge=\(what)"))
            case ("detach", "disk"): (.detachDisk, .detachDisk(what))
            case ("detach", "nic"): (.detachInterface, .detachInterface(what))
            default: throw failure("give `disk` or `nic` after the machine")
            }
        let edited = try DomainConfigurationText.parse(machine.configuration, file: "vm.cfg").edited(
            by: edit, addresses: machine.requirements.interfaces.map(\.address))
        return DeviceChange(
            DeviceOperation(kind, device: edited.device, element: edited.element, isForced: isForced),
            basis: PoolState.digest(ofConfiguration: machine.configuration), configuration: edited.text,
            interfaces: edited.settings.interfaces.map {
                InterfaceRequirement(bridge: $0.bridge ?? "xenbr0", rate: KilobitsPerSecond(1), address: $0.mac?.value)
            },
            disks: edited.settings.disks.compactMap { disk in disk.hostPath.map { MachineDisk($0) } })
    }

    /// `expect devices NAME COUNT`. The domain must have this number of devices, and its vm.cfg must list the same devices.
    func lookAtDevices(_ words: [String], in scene: PoolSimulation) throws -> String {
        let machine = try scene.machine(try word(words, 1))
        let settings = try DomainConfigurationText.parse(machine.configuration, file: "vm.cfg").settings
        let written = Dictionary(settings.devices(machine.requirements.interfaces.map(\.address)).map { ($0.device, $0.element) }) { $1 }
        guard let server = machine.placement.flatMap({ scene.servers[$0.server] }),
            let domain = server.host.domainReports.first(where: { $0.ownership?.machine == machine.id })
        else { return "it has no domain" }
        let present = server.host.devices(of: domain.domain)
        guard present == written else { return "its domain has \(present.keys.sorted()), but its vm.cfg has \(written.keys.sorted())" }
        return present.count == (try number(words, 2)) ? "" : "it has \(present.keys.sorted())"
    }
}

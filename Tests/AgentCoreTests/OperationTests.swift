import AgentCore
import PoolModel
import PoolStateMachine
import Testing

@Suite("Operations of operators and guests, as one agent performs them")
struct OperationTests {
    /// Performs the agent's requests, like a healthy hypervisor, until there are no more.
    static func obey(_ scene: inout AgentScene) {
        for _ in 0..<100 {
            let operations = scene.takeOperations()
            for (id, operation) in operations {
                perform(operation, &scene)
                scene.step(.operationEnded(id, .done))
            }
            scene.answerListings()
            if operations.isEmpty { return }
        }
    }

    private static func perform(_ operation: DomainOperation, _ scene: inout AgentScene) {
        switch operation {
        case .createPaused(let wanted):
            let number = (scene.domains.map(\.domain).max() ?? 0) + 1
            scene.domains.append(
                DomainReport(
                    domain: number, name: wanted.name.text, uuid: wanted.uuid, state: .paused, memory: wanted.requirements.memory,
                    virtualCPUs: wanted.requirements.virtualCPUs, ownership: wanted.ownership))
        case .unpause(let number): replace(number, .running, &scene)
        case .pause(let number): replace(number, .paused, &scene)
        case .shutdown(let number): replace(number, .ended(.powerOff), &scene)
        case .reboot(let number): replace(number, .ended(.reboot), &scene)
        case .resize(let number, let memory, let processors): replace(number, .running, &scene, memory: memory, processors: processors)
        case .destroy(let number): scene.domains.removeAll { $0.domain == number }
        case .dumpCore, .removeSavedState, .receiveDomain, .changeDevice: break
        case .suspend(let number, _), .sendDomain(let number, _): replace(number, .suspended, &scene)
        case .unsuspend(let number): replace(number, .running, &scene)
        }
    }

    private static func replace(
        _ number: UInt32, _ state: DomainState, _ scene: inout AgentScene, memory: Mebibytes? = nil, processors: Int? = nil
    ) {
        scene.domains = scene.domains.map { domain in
            guard domain.domain == number else { return domain }
            return DomainReport(
                domain: number, name: domain.name, uuid: domain.uuid, state: state, memory: memory ?? domain.memory,
                virtualCPUs: processors ?? domain.virtualCPUs, ownership: domain.ownership)
        }
    }

    /// A machine that has been running for a minute.
    private static func running(_ scene: inout AgentScene) throws -> VirtualMachineID {
        let machine = try scene.startMachine()
        obey(&scene)
        scene.elapse(.seconds(60))
        try #require(try scene.machine(machine).status == .running)
        return machine
    }

    private func settle(_ scene: inout AgentScene) {
        for _ in 0..<20 {
            Self.obey(&scene)
            scene.elapse(.milliseconds(500))
        }
    }

    @Test("pause, unpause and reboot are performed, and their tasks end")
    func carriesOut() throws {
        var scene = try ReconciliationTests.serving()
        let machine = try Self.running(&scene)
        let epoch = try scene.machine(machine).epoch
        var seen: [MachineStatus] = []

        for command in [PoolCommand.pauseMachine(machine), .unpauseMachine(machine), .rebootMachine(machine, force: false)] {
            _ = try scene.submit(command)
            settle(&scene)
            seen.append(try scene.machine(machine).status)
        }

        #expect(seen == [.paused, .running, .running])
        #expect(try scene.machine(machine).epoch == epoch.next)
        #expect(scene.domains.map(\.ownership?.epoch) == [epoch.next])
        #expect(scene.core.state.tasksInOrder.allSatisfy { $0.state == .done })
    }

    @Test("a guest that powers off for a reboot is started again, also if the agent was away meanwhile", arguments: [false, true])
    func rebootsByPowerButton(isAgentKilled: Bool) throws {
        var scene = try ReconciliationTests.serving()
        let machine = try Self.running(&scene)
        let (epoch, domain) = (try scene.machine(machine).epoch, scene.domains[0].domain)
        _ = try scene.submit(.rebootMachine(machine, force: false))
        var asked: [DomainOperation] = []
        for _ in 0..<10 {
            scene.answerListings()
            for (id, operation) in scene.takeOperations() {
                asked.append(operation)
                scene.step(.operationEnded(id, .done))
            }
            scene.elapse(.milliseconds(100))
        }
        #expect(asked == [.reboot(domain: domain)])

        Self.replace(domain, .ended(.powerOff), &scene)
        if isAgentKilled {
            let domains = scene.domains
            scene = try AgentScene(disk: scene.disk, run: 2)
            scene.domains = domains
            scene.elapse(.seconds(2))
        } else {
            scene.step(.domainsChanged)
        }
        settle(&scene)

        #expect(try scene.machine(machine).status == .running)
        #expect(scene.domains.map(\.ownership?.epoch) == [epoch.next])
        #expect(scene.core.state.tasksInOrder.allSatisfy { $0.state == .done })
    }

    @Test("a guest that reboots is started again, even if the agent ends between any two steps", arguments: 1...6)
    func honoursRebootAcrossRestarts(_ step: Int) throws {
        var scene = try ReconciliationTests.serving()
        let machine = try Self.running(&scene)
        let epoch = try scene.machine(machine).epoch
        Self.replace(scene.domains[0].domain, .ended(.reboot), &scene)
        scene.step(.domainsChanged)
        var count = 0
        // The agent is killed after this many steps. The hypervisor still performs its last request.
        for _ in 0..<40 where count < step {
            scene.answerListings()
            for (id, operation) in scene.takeOperations() {
                Self.perform(operation, &scene)
                count += 1
                if count < step { scene.step(.operationEnded(id, .done)) }
            }
            if count < step { scene.elapse(.milliseconds(100)) }
        }

        var next = try AgentScene(disk: scene.disk, run: 2)
        next.domains = scene.domains
        next.elapse(.seconds(2))
        settle(&next)

        let found = try next.machine(machine)
        // If the agent is killed during the new start, that start is repeated under another epoch.
        #expect(found.status == .running && found.epoch > epoch, "it is \(found.status): \(found.cause.description)")
        #expect(next.domains.map(\.ownership?.epoch) == [found.epoch])
    }

    /// A machine that has just started, and has one action for every end of its guest.
    private static func justStarted(_ action: MachineEndAction, _ scene: inout AgentScene) throws -> VirtualMachineID {
        let actions = MachineEndActions(onPowerOff: action, onReboot: action, onCrash: action)
        let definition = MachineDefinition(
            name: try #require(VirtualMachineName("brief")), uuid: UniqueIdentifier(high: 7, low: 7), configuration: "name='brief'",
            requirements: MachineRequirements(domainType: .pv, memory: Mebibytes(512), virtualCPUs: 1, endActions: actions),
            preferredServers: [])
        guard case .done(.machine(let machine)) = try scene.submit(.createMachine(definition)) else { throw AgentScene.NoAnswer() }
        _ = try scene.submit(.startMachine(machine))
        obey(&scene)
        try #require(try scene.machine(machine).status == .running)
        return machine
    }

    @Test("a guest is restarted only if it has run for 10 s", arguments: [DomainEnd.powerOff, .reboot, .crash], [2, 12])
    func avoidsRestartLoop(_ end: DomainEnd, seconds: Int) throws {
        var scene = try ReconciliationTests.serving()
        let machine = try Self.justStarted(.restart, &scene)
        scene.elapse(.seconds(seconds))

        Self.replace(scene.domains[0].domain, .ended(end), &scene)
        scene.step(.domainsChanged)
        settle(&scene)

        let found = try scene.machine(machine)
        #expect(found.status == (seconds < 10 ? .error : .running), "\(found.cause.description)")
        #expect(found.cause.includes(.restartLoopAvoided) == (seconds < 10))
    }

    @Test("a guest that ends just after a restart of the agent is restarted, because it has not just booted")
    func restartsAdoptedGuest() throws {
        var scene = try ReconciliationTests.serving()
        let machine = try Self.running(&scene)
        var next = try AgentScene(disk: scene.disk, run: 2)
        next.domains = scene.domains
        for _ in 0..<4 {
            next.elapse(.seconds(1))
            Self.obey(&next)
        }

        Self.replace(next.domains[0].domain, .ended(.reboot), &next)
        next.step(.domainsChanged)
        settle(&next)

        let found = try next.machine(machine)
        #expect(found.status == .running, "\(found.cause.description)")
    }

    @Test("an early end is no error if no restart was wanted", arguments: [DomainEnd.powerOff, .reboot])
    func acceptsEarlyEnd(_ end: DomainEnd) throws {
        var scene = try ReconciliationTests.serving()
        let machine = try Self.justStarted(.destroy, &scene)

        Self.replace(scene.domains[0].domain, .ended(end), &scene)
        scene.step(.domainsChanged)
        settle(&scene)

        let found = try scene.machine(machine)
        #expect(found.status == .poweredOff && !found.cause.includes(.restartLoopAvoided))
    }

    @Test("a stop just after the start is no restart loop")
    func stopsEarly() throws {
        var scene = try ReconciliationTests.serving()
        let machine = try Self.justStarted(.restart, &scene)

        _ = try scene.submit(.stopMachine(machine, force: false))
        settle(&scene)

        #expect(try scene.machine(machine).status == .poweredOff)
    }

    @Test("a resize fails with the reason if its machine was paused in the meantime")
    func resizeFindsPaused() throws {
        var scene = try ReconciliationTests.serving()
        let machine = try Self.running(&scene)

        _ = try scene.submit(.changeMachine(machine, MachineChange(memory: Mebibytes(256), virtualCPUs: nil, preferredServers: nil)))
        Self.replace(scene.domains[0].domain, .paused, &scene)
        for (id, _) in scene.takeOperations() { scene.step(.operationEnded(id, .failed(cause: "It does not run."))) }
        settle(&scene)

        let found = try scene.machine(machine)
        #expect(found.status == .paused)
        #expect(found.task == nil)
        #expect(found.requirements.memory == Mebibytes(512))
        let task = try #require(scene.core.state.tasksInOrder.first { $0.kind == .resize })
        #expect(task.state == .failed)
        #expect(task.cause == .foreign("It does not run."))
    }

    @Test("a resize that a pause has replaced is completed when the machine runs again", arguments: [true, false])
    func completesResize(isDone: Bool) throws {
        var scene = try ReconciliationTests.serving()
        let machine = try Self.running(&scene)
        _ = try scene.submit(.changeMachine(machine, MachineChange(memory: Mebibytes(256))))
        let resize = scene.takeOperations()

        _ = try scene.submit(.pauseMachine(machine))
        for (id, operation) in resize {
            if isDone { Self.perform(operation, &scene) }
            scene.step(.operationEnded(id, isDone ? .done : .failed(cause: "The guest is busy.")))
        }
        settle(&scene)
        _ = try scene.submit(.unpauseMachine(machine))
        settle(&scene)

        let found = try scene.machine(machine)
        #expect(found.status == .running && found.placement?.formerSize == nil)
        #expect(scene.domains.map(\.memory) == [Mebibytes(256)])
    }

    @Test("a stop with a timeout destroys the domain of a guest that does not end")
    func destroysAfterTimeout() throws {
        var scene = try ReconciliationTests.serving()
        let machine = try Self.running(&scene)
        _ = try scene.submit(.stopMachine(machine, force: false, timeout: .seconds(5)))
        for operation in scene.takeOperations() { scene.step(.operationEnded(operation.id, .done)) }

        scene.elapse(.seconds(4))
        let early = scene.takeOperations().map(\.operation)
        scene.elapse(.seconds(2))
        let late = scene.takeOperations().map(\.operation)

        #expect(early == [] && late == [.destroy(domain: scene.domains[0].domain)])
    }

    @Test("a task names an operation that does not answer, and a forced stop does not wait for it")
    func namesSilence() throws {
        var scene = try ReconciliationTests.serving()
        let machine = try Self.running(&scene)
        _ = try scene.submit(.pauseMachine(machine))
        let pause = scene.takeOperations().map(\.operation)

        scene.elapse(.seconds(31))
        let task = try #require(scene.core.state.tasksInOrder.first)
        _ = try scene.submit(.stopMachine(machine, force: true))
        scene.elapse(.seconds(1))

        #expect(pause == [.pause(domain: scene.domains[0].domain)])
        #expect(task.state == .running && task.cause.includes(.hypervisorSilent(seconds: 30, operation: DomainOperationKind.pause)))
        #expect(scene.takeOperations().map(\.operation) == [.destroy(domain: scene.domains[0].domain)])
    }

    @Test("a machine shows that its start was cancelled, after its domain is gone")
    func cancelsStart() throws {
        var scene = try ReconciliationTests.serving()
        let machine = try scene.startMachine()
        let task = try #require(try scene.machine(machine).task)
        let build = scene.takeOperations()

        _ = try scene.submit(.cancelTask(task))
        for (id, _) in build { scene.step(.operationEnded(id, .failed(cause: "It is gone."))) }
        scene.elapse(.seconds(5))

        let found = try scene.machine(machine)
        #expect(found.status == .poweredOff && found.placement == nil)
        #expect(found.cause == .startWasCancelled)
    }

    @Test("a domain that is preserved after a crash stays until an operator stops the machine")
    func preserves() throws {
        var scene = try ReconciliationTests.serving()
        let definition = MachineDefinition(
            name: try #require(VirtualMachineName("kept")), uuid: UniqueIdentifier(high: 6, low: 6), configuration: "name='kept'",
            requirements: MachineRequirements(
                domainType: .pv, memory: Mebibytes(512), virtualCPUs: 1,
                endActions: MachineEndActions(onPowerOff: .destroy, onReboot: .restart, onCrash: .preserve)), preferredServers: [])
        guard case .done(.machine(let machine)) = try scene.submit(.createMachine(definition)) else { throw AgentScene.NoAnswer() }
        _ = try scene.submit(.startMachine(machine))
        Self.obey(&scene)
        scene.elapse(.seconds(60))
        Self.replace(scene.domains[0].domain, .ended(.crash), &scene)
        settle(&scene)
        let crashed = try scene.machine(machine)
        let kept = scene.domains.map(\.state)

        _ = try scene.submit(.stopMachine(machine, force: false))
        settle(&scene)

        #expect(crashed.status == .error && crashed.cause.includes(.guestPreserved(key: "on_crash")))
        #expect(kept == [.ended(.crash)])
        #expect(try scene.machine(machine).status == .poweredOff && scene.domains.isEmpty)
    }
}

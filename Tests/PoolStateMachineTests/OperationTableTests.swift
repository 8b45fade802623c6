import MachineLifecycle
import PoolModel
import PoolStateMachine
import Testing

@Suite("Allowed operations in each state of a virtual machine")
struct OperationTableTests {
    /// A state of a machine, and the operations that are allowed in it.
    struct Row: CustomTestStringConvertible, Sendable {
        let status: MachineStatus
        /// Whether its domain was kept after the end of its guest.
        var isKept = false
        let allowed: Set<MachineOperation>

        var testDescription: String { status.rawValue + (isKept ? ", its domain kept" : "") }
    }

    /// The table lists every allowed operation. All others are refused.
    static let table: [Row] = [
        Row(status: .poweredOff, allowed: [.start, .resize, .changeDevices, .rename, .delete, .resetStatus]),
        Row(status: .running, allowed: [.stop, .reboot, .pause, .suspend, .migrate, .resize, .changeDevices, .rename, .resetStatus]),
        Row(status: .paused, allowed: [.stop, .unpause, .resetStatus]),
        Row(status: .error, allowed: [.start, .stop, .resize, .changeDevices, .rename, .delete, .resetStatus]),
        Row(status: .error, isKept: true, allowed: [.stop]),
        Row(status: .initializing, allowed: [.stop]),
        Row(status: .shuttingDown, allowed: [.stop]),
        Row(status: .rebooting, allowed: [.stop]),
        Row(status: .pausing, allowed: [.stop]),
        Row(status: .unpausing, allowed: [.stop]),
        // Suspending, Suspended and Resuming need a forced stop: see SuspendTests.
        Row(status: .suspending, allowed: [.stop]),
        Row(status: .suspended, allowed: [.resume, .stop]),
        Row(status: .resuming, allowed: [.stop]),
        Row(status: .migrating, allowed: [.stop]),
        Row(status: .frozen, allowed: [.stop]),
        Row(status: .unknown, allowed: [.stop]),
    ]

    private static func command(_ operation: MachineOperation, _ id: VirtualMachineID) -> PoolCommand {
        switch operation {
        case .start: .startMachine(id)
        case .stop: .stopMachine(id, force: true)
        case .reboot: .rebootMachine(id, force: true)
        case .pause: .pauseMachine(id)
        case .unpause: .unpauseMachine(id)
        case .suspend: .suspendMachine(id)
        case .resume: .resumeMachine(id)
        case .migrate: .migrateMachine(id, MigrationRequest())
        case .resize: .changeMachine(id, MachineChange(memory: Mebibytes(900)))
        case .changeDevices:
            .changeDevice(
                id,
                DeviceChange(
                    DeviceOperation(.detachDisk, device: "xvdb", element: ""), basis: PoolState.digest(ofConfiguration: "name = 'web'"),
                    configuration: "name = 'web'\n", interfaces: [], disks: []))
        case .rename: .changeMachine(id, MachineChange(name: VirtualMachineName("other")))
        case .delete: .deleteMachine(id)
        case .resetStatus: .resetMachineStatus(id)
        }
    }

    /// Brings a machine to the state of the row by real commands and reports.
    private static func machine(in row: Row) throws -> (scene: PoolScene, id: VirtualMachineID) {
        var scene = try row.status == .frozen ? PoolScene.protected() : PoolScene(servers: 2)
        var requirements = MachineRequirements(domainType: .pv, memory: Mebibytes(1_000), virtualCPUs: 1)
        requirements.endActions.onCrash = .preserve
        let definition = MachineDefinition(
            name: try #require(VirtualMachineName("web")), uuid: UniqueIdentifier(high: 7, low: 7), configuration: "name = 'web'",
            requirements: requirements, preferredServers: [])
        guard case .done(.machine(let id)) = scene.apply(.createMachine(definition)) else { throw SceneError(outcome: .done(.none)) }
        guard row.status != .poweredOff else { return (scene, id) }
        try scene.start(id)
        if row.status == .error, !row.isKept { scene.observe(id, .stopped(.startFailed, cause: .foreign("Its saved state is missing."))) }
        guard row.status != .initializing, row.status != .error || row.isKept else { return (scene, id) }
        scene.observe(id, .running)
        switch row.status {
        case .poweredOff, .initializing, .running: break
        case .error: scene.observe(id, .ended(.crashed, isTooSoon: false))
        case .shuttingDown: try scene.stop(id)
        case .rebooting: scene.apply(.rebootMachine(id, force: false))
        case .pausing: scene.apply(.pauseMachine(id))
        case .paused, .unpausing:
            scene.apply(.pauseMachine(id))
            scene.observe(id, .paused)
            if row.status == .unpausing { scene.apply(.unpauseMachine(id)) }
        case .suspending, .suspended, .resuming:
            scene.apply(.suspendMachine(id))
            guard row.status != .suspending else { break }
            scene.observe(id, .suspended)
            scene.observe(id, .stopped(.requested, cause: .foreign("Its memory is in its saved state.")))
            if row.status == .resuming { scene.apply(.resumeMachine(id)) }
        case .migrating: scene.apply(.migrateMachine(id, MigrationRequest()))
        case .frozen: for server in scene.state.activeServers { scene.reportFreeze(of: server.id, isOver: false) }
        case .unknown: scene.reach(PoolScene.one, false)
        }
        return (scene, id)
    }

    @Test("each operation is done or refused as in the table, and a refusal names the state and the operation", arguments: table)
    func follows(row: Row) throws {
        let (scene, id) = try Self.machine(in: row)
        try #require(scene.state.machines[id]?.status == row.status)

        #expect(Set(scene.state.machines[id]?.allowedOperations ?? []) == row.allowed)
        for operation in MachineOperation.allCases {
            var attempt = scene
            let outcome = attempt.apply(Self.command(operation, id))
            if row.allowed.contains(operation) {
                guard case .done = outcome else { Issue.record("\(operation): \(outcome)"); continue }
            } else {
                expectRefused(outcome, .machineStateForbids)
                guard case .refused(let refusal) = outcome else { continue }
                let needsNoDomain: [MachineOperation] = [.start, .resize, .changeDevices, .rename, .delete, .resetStatus]
                let isBlockedByDomain = row.status == .error && needsNoDomain.contains(operation)
                let statusCodes: [Message] = [
                    .becauseOfStatus, .becauseOfStatusOnServer, .becauseOfUnknownStatus, .becauseOfErrorWithDomain,
                ]
                let reasons: [Message] = isBlockedByDomain ? [.becauseDomainRemains] : statusCodes.map { $0(status: row.status) }
                let isReached = [.pause: .paused, .suspend: .suspended, .stop: .poweredOff][operation] == row.status
                if isReached {
                    #expect(refusal.message.includes(.machineAlreadyInState(status: row.status)))
                } else if refusal.message.code == Message.wouldDiscardSavedState.code {
                    #expect(refusal.message.includes(.wouldDiscardSavedState(operation: operation.rawValue, status: row.status)))
                } else {
                    #expect(refusal.message.includes(.operationNotAllowed(operation: operation.rawValue)))
                    #expect(reasons.contains { refusal.message.includes($0) }, "\(refusal)")
                }
                #expect(attempt.state.machines[id] == scene.state.machines[id])
            }
            #expect(attempt.state.inconsistency == nil)
        }
    }

    @Test("a reset of the status is offered only after an error", arguments: table)
    func offersReset(row: Row) throws {
        let (scene, id) = try Self.machine(in: row)
        let machine = try #require(scene.state.machines[id])

        #expect(scene.state.allowedOperations(of: machine).contains(.resetStatus) == (row.status == .error && !row.isKept))
    }

    @Test("the table contains every state")
    func isComplete() {
        #expect(Set(Self.table.map(\.status)) == Set(MachineStatus.allCases))
    }

    @Test("a stop of a machine in Error without a domain powers it off at once")
    func stopsAfterError() throws {
        var (scene, id) = try Self.machine(in: Row(status: .error, allowed: []))

        let outcome = scene.apply(.stopMachine(id, force: false))

        let machine = try #require(scene.state.machines[id])
        guard case .done(.task(let task)) = outcome else { return #expect(Bool(false), "\(outcome)") }
        #expect(scene.state.tasks[task]?.state == .done)
        #expect(machine.status == .poweredOff && machine.cause.isEmpty && machine.task == nil && machine.placement == nil)
    }
}

import PoolModel
import PoolStateMachine
import RaftCore
import Testing
import WireFormat

@Suite("Maintenance is the same after decoding")
struct MaintenanceRoundTripTests {
    private static let server = ServerID(1)
    private static let machine = VirtualMachineID(1)
    private static let packages = ["1:1.0", nil].compactMap { PackageUpdate(name: "g++", version: "1:2.0~b1", installedVersion: $0) }

    @Test("each command")
    func roundTripsCommands() throws {
        let (task, session) = (TaskID(9), SessionNumber(4))
        let wish = PoolReboot(servers: [.numbered(Self.server)], isOnlyIfNeeded: true, mayShutDown: true, timeoutSeconds: 30)
        let reports: [PowerReport] = [
            .goingDown(mayMigrate: true), .goingDown(mayMigrate: false), .rebootFailed(cause: .foreign("No.")), .rebootReasons([]),
            .rebootReasons(RebootReason.allCases),
            .updateEnded(task, .listed([])), .updateEnded(task, .listed(Self.packages)), .updateEnded(task, .installed),
            .updateEnded(task, .failed(.foreign("No."))),
        ]
        let commands: [MaintenanceCommand] = [
            .evacuate(.numbered(Self.server)), .bringBack(.numbered(Self.server)), .rebootPool(wish), .advance(task, step: 0, next: nil),
            .advance(task, step: 3, next: Self.server), .giveUp(task, step: 2, cause: .noOtherServer),
            .checkUpdates([]), .checkUpdates([.numbered(Self.server)]),
            .updatePool(PoolUpdate(check: task, mayReboot: true, mayShutDown: true, timeoutSeconds: 30)),
        ]

        for command in commands + reports.map({ .report(Self.server, session, $0) }) {
            let content = PoolEntry(command: .maintain(command), principal: .master(Self.server), proposedAt: .zero)
            let entry = RaftEntry(index: LogIndex(1), term: Term(1), content: .command(content), size: 100)
            #expect(try WireEntryCoding().decode(WireEntryCoding().record(entry)) == entry)
        }
    }

    @Test("each field of the state")
    func roundTripsState() throws {
        var job = MaintenanceJob(task: TaskID(9), kind: .rebootPool, atOnce: 2, stage: .rebooting, server: Self.server)
        job.step = 5
        job.moved = 3
        job.failure = .noOtherServer
        job.retried = [VirtualMachineID(2)]
        job.failed = [VirtualMachineID(3)]
        job.toStop = [VirtualMachineID(4)]
        job.planned = [PlannedMove(machine: Self.machine), PlannedMove(machine: Self.machine, source: Self.server, target: ServerID(2))]
        job.running = [MaintenanceJob.Part(machine: Self.machine, task: TaskID(10))]
        var reboot = RollingReboot(remaining: [Self.server], mayShutDown: true, timeoutSeconds: 30)
        reboot.done = [ServerID(2)]
        reboot.wasInMaintenance = true
        reboot.formerBoot = WireSamples.uuid
        reboot.formerFacts = WireSamples.facts
        job.reboot = reboot
        job.update = RollingUpdate(remaining: [Self.server], mayReboot: true)
        job.update?.done = [ServerID(2)]
        var maintenance = ServerMaintenance()
        maintenance.updates = UpdateList(check: TaskID(8), packages: Self.packages)
        (maintenance.evacuated, maintenance.rebootReasons) = ([Self.machine], [.kernel])
        (maintenance.isShuttingDown, maintenance.isRebootOrdered) = (true, true)
        var parts = try WireRoundTripTests.busyState().parts
        (parts.maintenanceJobs, parts.servers[0].maintenance) = ([job], maintenance)
        parts.machines[0].placement?.order?.thenAwaited = AwaitedStart(sharedRoots: ["/OVS"])

        let coding = WireStateSnapshotCoding()

        #expect(try coding.decode(coding.record(try PoolState(restoring: parts))).parts == parts)
    }
}

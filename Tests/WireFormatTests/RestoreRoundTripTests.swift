import AgentCore
import PoolModel
import PoolStateMachine
import RaftCore
import Testing
import WireFormat

@Suite("Restores in entries and snapshots")
struct RestoreRoundTripTests {
    private let needs = MachineRequirements(domainType: .hvm, memory: Mebibytes(64), virtualCPUs: 1, disks: [MachineDisk("/OVS/a.img")])
    private let probe = RestoreProbe(consoleText: "ready", timeoutSeconds: 9)
    private var change: ConfigurationChange {
        ConfigurationChange(basis: 7, configuration: "a", requirements: needs, keepsDomain: false, hostSettings: [])
    }
    private var device: DeviceChange {
        DeviceChange(DeviceOperation(.attachDisk, device: "xvdb", element: "b"), basis: 7, configuration: "a", interfaces: [], disks: [])
    }

    @Test("each command comes back as it was")
    func roundTripsCommands() throws {
        let (name, machine) = (try #require(VirtualMachineName("web")), MachineReference.numbered(VirtualMachineID(7)))
        var source = BackupSource(target: try #require(BackupName("vault")), backup: "3f2a9c1e", disk: "xvda", bytes: 1 << 40)
        source.space = Mebibytes(12)
        source.isTest = true
        let disk = VolumeDefinition(
            name: try #require(VolumeName("a")), kind: .disk, repository: .numbered(RepositoryID(3)), origin: .backup(source))
        let copy = MachineDefinition(
            name: name, uuid: UniqueIdentifier(high: 1, low: 2), configuration: "a", requirements: needs, preferredServers: [],
            volumes: [disk])
        let commands: [RestoreCommand] = [
            .create(.createMachine(copy), then: [.machine(.named(name), .lock(isOn: true))]),
            .replace(machine, change, [disk], keepsDisks: true),
            .attach(machine, device, disk), .test(machine, copy, probe), .reportTest(TaskID(9), server: ServerID(2), failure: nil),
            .reportTest(TaskID(9), server: ServerID(2), failure: .foreign("It hangs.")),
            .failTest(VirtualMachineID(7), cause: .foreign("No.")),
        ]

        for command in commands {
            let entry = PoolEntry(command: .restore(command), principal: .server(ServerID(2)), proposedAt: PoolTime(milliseconds: 1))
            let raft = RaftEntry(index: LogIndex(9), term: Term(1), content: .command(entry), size: WirePoolCoding().size(of: entry))
            #expect(try WireEntryCoding().decode(WireEntryCoding().record(raft)) == raft)
        }
    }

    @Test("each step of a job and each result comes back as it was")
    func roundTripsState() throws {
        var parts = try WireRoundTripTests.busyState().parts
        let (machine, test) = (VirtualMachineID(1), RestoreJob.Purpose.test(of: VirtualMachineID(2), backup: "3f2a9c1e", probe))
        let cases: [(RestoreJob.Purpose, RestoreJob.Step)] = [
            (.replace(change, keepsDisks: true), .fetching), (.attach(device), .attaching(TaskID(99))), (test, .booting),
            (test, .cleaning(.failed, cause: .foreign("It hangs."))),
        ]
        parts.restoreJobs = cases.enumerated().map { number, job in
            RestoreJob(
                id: TaskID(UInt64(number)), machine: machine, requester: .root(ServerID(1)), volumes: [VolumeID(4)], purpose: job.0,
                step: job.1)
        }
        parts.restoreTests = [
            RestoreTestResult(machine: machine, backup: "3f2a9c1e", time: PoolTime(milliseconds: 5), failure: .foreign("No."))
        ]

        let decoded = try WireStateSnapshotCoding().decode(WireStateSnapshotCoding().record(try PoolState(restoring: parts))).parts

        #expect(decoded.restoreJobs == parts.restoreJobs && decoded.restoreTests == parts.restoreTests)
    }
}

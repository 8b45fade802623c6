import AgentCore
import AgentPorts
import PoolModel
import PoolStateMachine
import RaftCore
import Testing
import WireFormat

@Suite("Saved changes and second factors are the same after decoding")
struct NextStartRoundTripTests {
    private let needs = MachineRequirements(domainType: .pv, memory: Mebibytes(64), virtualCPUs: 1)
    private let digest: SHA256Digest
    private let factor: SecondFactor

    init() throws {
        digest = try #require(SHA256Digest(bytes: [UInt8](repeating: 7, count: 32)))
        factor = try #require(SecondFactor(secret: [UInt8](repeating: 1, count: 20), recoveryCodes: [digest], usedSteps: [9, 8]))
    }

    @Test("the commands are kept in an entry")
    func roundTripsCommands() throws {
        var saving = MachineChange()
        var discarding = MachineChange()
        var settings = PoolSettingsChange()
        saving.nextStart = .save(ConfigurationChange(basis: 3, configuration: "a", requirements: needs, keepsDomain: false))
        (discarding.nextStart, settings.requiresSecondFactor) = (.discard, false)
        var attaching = MachineChange()
        attaching.nextStart = .saveWithDevices(ConfigurationChange(basis: 3, configuration: "a", requirements: needs, keepsDomain: false))
        let requests: [SecondFactorRequest] = [.set(factor), .use(.step(4)), .use(.recoveryCode(digest)), .remove]
        var commands: [PoolCommand] = requests.map { .account(.named("a"), .secondFactor($0)) }
        commands += [
            .changeMachine(VirtualMachineID(1), saving), .changeMachine(VirtualMachineID(1), discarding), .changeSettings(settings),
            .changeMachine(VirtualMachineID(1), attaching),
        ]

        for command in commands {
            let entry = PoolEntry(command: command, principal: .master(ServerID(1)), proposedAt: .zero)
            let raft = RaftEntry(index: LogIndex(1), term: Term(1), content: .command(entry), size: WirePoolCoding().size(of: entry))
            #expect(try WireEntryCoding().decode(WireEntryCoding().record(raft)) == raft)
        }
    }

    @Test("they are kept in a snapshot")
    func roundTripsSnapshot() throws {
        let definition = MachineDefinition(
            name: try #require(VirtualMachineName("web")), uuid: UniqueIdentifier(high: 1, low: 1), configuration: "",
            requirements: needs, preferredServers: [])
        var parts = PoolStateParts()
        (parts.settings.requiresSecondFactor, parts.settings.changedAt) = (true, LogIndex(1))
        (parts.machines, parts.nextMachine) = ([VirtualMachine(id: VirtualMachineID(1), definition, preferredServers: [])], 2)
        parts.machines[0].keptName = VirtualMachineName("old")
        parts.machines[0].bootedAt = PoolTime(milliseconds: 7)
        parts.machines[0].generationID = UniqueIdentifier(high: 81, low: 82)
        parts.machines[0].nextStart = NextStart(configuration: "b", requirements: needs, epoch: PlacementEpoch(2))
        parts.machines[0].nextStart?.administrators = [AccountID(1)]
        var later = needs
        later.disks = [MachineDisk("/OVS/data.img")]
        parts.machines[0].nextStart?.devices = SavedDevices(of: later, requester: .root(ServerID(1)), basis: 5)
        parts.accounts = [Account(id: AccountID(1), name: "a", role: .user, seesWholePool: true)]
        parts.accounts[0].secondFactor = factor
        let coding = WireStateSnapshotCoding()

        #expect(try coding.decode(coding.record(try PoolState(restoring: parts))).parts == parts)
    }
}

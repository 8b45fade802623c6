import AgentCore
import AgentPorts
import PoolModel
import PoolStateMachine
import RaftCore
import Testing
import WireFormat

@Suite("Entries, frames and snapshots are the same after decoding")
struct WireRoundTripTests {
    @Test("every kind of entry is the same after decoding")
    func roundTripsEntries() throws {
        let coding = WireEntryCoding()

        for entry in try WireSamples.entries() {
            #expect(try coding.decode(coding.record(entry)) == entry)
        }
    }

    @Test("an append has the entries' own bytes, and its receiver gets them as they were sent")
    func keepsBytesOfEntries() throws {
        // The term comes before the index. Our own encoding would have the index first.
        let bytes: [UInt8] = [0x10, 1, 0x08, 1, 0x20, 1]
        let entry = try WireEntryCoding().decode(bytes)
        let append = RaftMessageBody.append(previousIndex: .zero, previousTerm: .zero, entries: [entry], commit: .zero)

        let frame = try PeerFrameCoding.encode(.message(.raft(RaftMessage(term: Term(1), body: append))))
        guard case .message(.raft(let message)) = try PeerFrameCoding.decode(frame), case .append(_, _, let arrived, _) = message.body
        else { return #expect(Bool(false)) }

        #expect(entry.bytes == bytes && WireEntryCoding().encode(entry) != bytes)
        #expect(arrived == [entry] && arrived.map(\.bytes) == [bytes])
    }

    @Test("the principal of root on a server is the same after decoding")
    func roundTripsRoot() throws {
        let command = PoolEntry(command: .rotateAuthority, principal: .root(ServerID(3)), proposedAt: PoolTime(milliseconds: 1))
        let entry = RaftEntry(index: LogIndex(1), term: Term(1), content: .command(command), size: 100)

        #expect(try WireEntryCoding().decode(WireEntryCoding().record(entry)) == entry)
    }

    @Test("no entry needs more bytes than its size, and the largest facts fit into a frame")
    func countsSizes() throws {
        for command in try WireSamples.commands() + WireSamples.laterCommands() {
            let entry = PoolEntry(command: command, principal: .server(ServerID(1)), proposedAt: PoolTime(milliseconds: 1 << 47))
            let bytes = WireEntryCoding().encode(
                RaftEntry(index: LogIndex(1 << 60), term: Term(1 << 60), content: .command(entry), size: WirePoolCoding().size(of: entry)))
            #expect(bytes.count <= WirePoolCoding().size(of: entry), "\(command)")
        }
        let root = StorageRoot(path: String(repeating: "x", count: PoolLimits.pathBytes), isShared: true, capacity: Mebibytes(1 << 40))
        let count = PoolLimits.factsBytes / (PoolLimits.pathBytes + 24)
        let facts = ServerFacts(
            totalMemory: Mebibytes(1), reservedMemory: Mebibytes(0), processors: 1, cards: [], bridges: [],
            storageRoots: Array(repeating: root, count: count), domainTypes: [], hypervisor: "")
        let hello = ServerHello(
            server: ServerID(1), session: SessionNumber(1), boot: WireSamples.uuid, run: WireSamples.uuid, storage: WireSamples.uuid,
            hardware: WireSamples.hardware, formatVersion: 1, agentVersion: "1", facts: facts)
        let entry = PoolEntry(command: .hello(hello), principal: .server(ServerID(1)), proposedAt: .zero)

        let frame = try PeerFrameCoding.encode(.message(.forward(entry)))

        #expect(facts.listedBytes > PoolLimits.factsBytes - PoolLimits.pathBytes - 100)
        #expect(frame.count <= WirePoolCoding().size(of: entry) && WirePoolCoding().size(of: entry) <= PoolLimits.entryBytes)
        #expect(PoolLimits.entryBytes * 2 <= 1024 * 1024, "the frame limit of PeerLimits")
    }

    @Test("every kind of frame is the same after decoding")
    func roundTripsFrames() throws {
        let entry = try WireSamples.entries()[2]
        guard case .command(let command) = entry.content else { return #expect(Bool(false)) }
        let request = RequestIdentity(member: ServerID(1), session: SessionNumber(1), sequence: 1, firstOutstanding: 1)
        var frames: [PeerFrame] = try WireSamples.messages().map { .message(.raft($0)) }
        frames += [
            .hello(PeerHello(pool: WireSamples.uuid, server: ServerID(2), channel: .bulk)), .goodbye, .message(.forward(command)),
            .message(.forwardRefused(request, leader: ServerID(2))), .message(.forwardRefused(nil, leader: nil)),
            .message(.stateDigest(index: LogIndex(1_000), digest: .max)), .message(.members([], index: .zero)),
            .message(.membersWanted(lastIndex: LogIndex(5), lastTerm: Term(2))), .message(.entryWanted(LogIndex(4))),
            .message(.committedEntry(entry)), .message(.clock(.zero)), .message(.clock(PoolTime(milliseconds: 1_700_000_000_000))),
            .message(.session(SessionNumber(3))), .message(.relay(.forward(command), to: ServerID(3))),
            .message(.relayed(.progressWanted, from: ServerID(3))),
            .message(.members([try WireSamples.member(2), try WireSamples.member(3)], index: LogIndex(7))),
        ]

        frames += try WireSamples.consoleFrames() + WireSamples.transferFrames + WireSamples.leaseFrames
        for frame in frames {
            #expect(try PeerFrameCoding.decode(PeerFrameCoding.record(frame)) == frame)
        }
    }

    @Test("a state rebuilt from its snapshot has the same parts")
    func roundTripsStateSnapshot() throws {
        let state = try Self.busyState()
        let coding = WireStateSnapshotCoding()

        let restored = try coding.decode(coding.record(state))

        #expect(restored.parts == state.parts)
        #expect(coding.encode(restored) == coding.encode(state))
        #expect(restored.inconsistency == nil)
    }

    @Test("rules are kept in a snapshot, with the result of their creation")
    func roundTripsRules() throws {
        let state = try Self.ruledState()
        let coding = WireStateSnapshotCoding()

        let restored = try coding.decode(coding.record(state))

        #expect(restored.rules.count == 2)
        #expect(restored.rules == state.rules)
        #expect(coding.encode(restored) == coding.encode(state))
    }

    @Test("a changed rule keeps the index of its change in a snapshot")
    func roundTripsChangedRules() throws {
        let state = try Self.changedRulesState()

        let restored = try WireStateSnapshotCoding().decode(WireStateSnapshotCoding().record(state))

        #expect(restored.rules == state.rules)
        #expect(restored.rules.values.filter { $0.changedAt == state.appliedIndex }.map(\.definition.name.text) == ["pair"])
    }

    @Test("unmanaged domains are kept in a snapshot; a snapshot with contradictory ones is refused")
    func roundTripsUnmanagedDomains() throws {
        let state = try Self.unmanagedDomainState()
        let coding = WireStateSnapshotCoding()
        let seen = try #require(state.servers[ServerID(1)]?.unmanagedDomains)
        var parts = state.parts
        parts.servers[0].unmanagedDomains.append(UnmanagedDomain(machine: VirtualMachineID(99), domain: 1))

        let restored = try coding.decode(coding.record(state))

        #expect(!seen.isEmpty)
        #expect(restored.servers[ServerID(1)]?.unmanagedDomains == seen)
        #expect(coding.encode(restored) == coding.encode(state))
        #expect(throws: PoolStateRestoringError.self) { try PoolState(restoring: parts) }
    }

    @Test("the hardware of a server is kept in a snapshot")
    func roundTripsHardware() throws {
        let state = try Self.boundState()
        let coding = WireStateSnapshotCoding()

        let restored = try coding.decode(coding.record(state))

        #expect(restored.servers[ServerID(1)]?.hardware == WireSamples.hardware)
        #expect(coding.encode(restored) == coding.encode(state))
    }

    @Test("the declaration that a server is dead is kept in a snapshot, with the placements that it ended")
    func roundTripsDeath() throws {
        var state = try Self.busyState()
        let commands: [(PoolCommand, Principal)] = [
            (.released(server: ServerID(1), session: SessionNumber(1)), .server(ServerID(1))),
            (.declareDead(server: ServerID(1), session: SessionNumber(1)), .operator(name: "admin", account: AccountID(2), token: nil)),
        ]
        for (command, principal) in commands {
            let entry = PoolEntry(command: command, principal: principal, proposedAt: PoolTime(milliseconds: 1_700_000_000_000))
            #expect(state.apply(entry, at: state.appliedIndex.next).outcome == .done(.none))
        }
        let coding = WireStateSnapshotCoding()

        let restored = try coding.decode(coding.record(state))

        let ended = [EndedPlacement(machine: VirtualMachineID(1), epoch: PlacementEpoch(1))]
        #expect(restored.servers[ServerID(1)]?.death == DeathDeclaration(boot: WireSamples.uuid, ended: ended))
        #expect(coding.encode(restored) == coding.encode(state))
    }

    @Test("changed settings are kept in a snapshot, with the index of their change")
    func roundTripsSettings() throws {
        let state = try Self.changedSettingsState(released: ["/OVS/users"])
        let coding = WireStateSnapshotCoding()

        let restored = try coding.decode(coding.record(state))

        #expect(restored.settings == state.settings && restored.settings.changedAt == state.appliedIndex)
        #expect(restored.settings.voterReplacement == .seconds(3_600) && restored.settings.allowedDiskPaths == ["/OVS/users"])
        #expect(coding.encode(restored) == coding.encode(state))
    }

    @Test("a different name in the configuration is kept in a snapshot")
    func roundTripsConfiguredName() throws {
        let state = try Self.unmanagedDomainState(configuredName: "template")
        let coding = WireStateSnapshotCoding()

        let restored = try coding.decode(coding.record(state))

        #expect(restored.machines(configuredAs: "template").count == 1)
        #expect(restored.parts == state.parts && restored.inconsistency == nil)
        #expect(restored.digest != (try Self.unmanagedDomainState()).digest)
    }

    @Test("a snapshot with any changed bit is refused, or still has the original state")
    func refusesDamagedStateSnapshot() throws {
        let state = try Self.busyState()
        let coding = WireStateSnapshotCoding()
        let bytes = coding.encode(state)

        for position in bytes.indices {
            var damaged = bytes
            damaged[position] ^= 1 << UInt8(position % 8)
            do {
                let restored = try coding.decode(damaged)
                #expect(restored.parts == state.parts, "bit \(position % 8) of byte \(position)")
            } catch {
                #expect(error.message.contains("Install the newest agent version") || error.damage != nil)
            }
        }
    }

    /// Returns a state to which all samples were applied.
    static func busyState() throws -> PoolState {
        var state = PoolState()
        state.skip(to: LogIndex(1))
        var index = LogIndex(1)
        func apply(_ command: PoolCommand, _ principal: Principal, key: IdempotencyKey? = nil, request: RequestIdentity? = nil) {
            index = index.next
            _ = state.apply(
                PoolEntry(
                    command: command, principal: principal, proposedAt: PoolTime(milliseconds: 1_700_000_000_000), reason: "test",
                    request: request, idempotency: key), at: index)
        }
        let founding = try WireSamples.commands()[0]
        apply(founding, .master(ServerID(1)))
        let admin = Principal.operator(name: "admin", account: AccountID(2), token: nil)
        apply(
            .hello(
                ServerHello(
                    server: ServerID(1), session: SessionNumber(1), boot: WireSamples.uuid, run: WireSamples.uuid,
                    storage: WireSamples.uuid, formatVersion: 1, agentVersion: "1", facts: WireSamples.facts)), .server(ServerID(1)))
        let identity = RequestIdentity(member: ServerID(1), session: SessionNumber(1), sequence: 1, firstOutstanding: 1)
        let definition = MachineDefinition(
            name: try #require(VirtualMachineName("web01")), uuid: WireSamples.uuid, configuration: "name='web01'",
            requirements: WireSamples.requirements, preferredServers: [])
        var pv = definition.requirements
        pv.domainType = .pv
        pv.newImageSize = .zero
        let usable = MachineDefinition(
            name: definition.name, uuid: definition.uuid, configuration: definition.configuration, requirements: pv, preferredServers: [])
        apply(
            .createMachine(usable), admin, key: IdempotencyKey(key: WireSamples.uuid, request: try WireSamples.digest(9)), request: identity
        )
        apply(.startMachine(VirtualMachineID(1)), admin)
        for number in 0..<20 {
            apply(.putTag(VirtualMachineID(1), key: try #require(TagKey("k/\(number)")), value: "v\(number)"), admin)
        }
        apply(.createToken(JoinToken(secret: try WireSamples.digest(7), roles: .all, lifetimeMilliseconds: 60_000)), admin)
        apply(.stopMachine(VirtualMachineID(9), force: false), admin)
        #expect(state.machines[VirtualMachineID(1)]?.placement != nil)
        return state
    }
}

extension WireRoundTripTests {
    /// Returns the busy state with rules for its objects.
    static func ruledState() throws -> PoolState {
        var state = try busyState()
        let tag = try #require(TagKey("k/1"))
        let definitions = [
            RuleDefinition(
                name: try #require(RuleName("spread")), kind: .antiAffinity, strength: .hard,
                machines: [try #require(VirtualMachineName("web01"))], tags: [TagSelector(key: tag, value: "v1")]),
            RuleDefinition(name: try #require(RuleName("pair")), kind: .affinity, strength: .soft, tags: [TagSelector(key: tag)]),
        ]
        for (number, definition) in definitions.enumerated() {
            let request = RequestIdentity(
                member: ServerID(1), session: SessionNumber(1), sequence: UInt64(number) + 2, firstOutstanding: 1)
            let outcome = state.apply(
                PoolEntry(
                    command: .createRule(definition), principal: .operator(name: "admin", account: AccountID(2), token: nil),
                    proposedAt: PoolTime(milliseconds: 1_700_000_000_000), request: request), at: state.appliedIndex.next)
            #expect(outcome.outcome == .done(.rule(RuleID(state.appliedIndex.number))))
        }
        #expect(state.placedMembersOfRules == 2)
        return state
    }
}

extension WireRoundTripTests {
    /// Returns the ruled state after a change of one rule.
    static func changedRulesState() throws -> PoolState {
        var state = try ruledState()
        let name = try #require(RuleName("pair"))
        let rule = try #require(state.rule(named: name))
        let entry = PoolEntry(
            command: .changeRule(rule.id, RuleChange(addedTags: [TagSelector(key: try #require(TagKey("zone")))])),
            principal: .operator(name: "admin", account: AccountID(2), token: nil), proposedAt: PoolTime(milliseconds: 1_700_000_000_000))
        #expect(state.apply(entry, at: state.appliedIndex.next).outcome == .done(.none))
        return state
    }

    static func changedSettingsState(released: [String] = []) throws -> PoolState {
        var state = try busyState()
        let change = PoolSettingsChange(
            overcommitRatio: 6, voterLimit: 3, voterReplacement: .seconds(3_600), allowedDiskPaths: released)
        let admin = Principal.operator(name: "admin", account: AccountID(2), token: nil)
        let entry = PoolEntry(command: .changeSettings(change), principal: admin, proposedAt: PoolTime(milliseconds: 1_700_000_000_000))
        #expect(state.apply(entry, at: state.appliedIndex.next).outcome == .done(.none))
        return state
    }

    /// Returns the busy state. Its server has reported its hardware.
    static func boundState() throws -> PoolState {
        var state = try busyState()
        let hello = ServerHello(
            server: ServerID(1), session: SessionNumber(2), boot: WireSamples.uuid, run: UniqueIdentifier(high: 2, low: 2),
            storage: WireSamples.uuid, hardware: WireSamples.hardware, formatVersion: 1, agentVersion: "1", facts: WireSamples.facts)
        let entry = PoolEntry(
            command: .hello(hello), principal: .server(ServerID(1)), proposedAt: PoolTime(milliseconds: 1_700_000_000_000))
        #expect(state.apply(entry, at: state.appliedIndex.next).outcome == .done(.none))
        return state
    }
}

extension WireRoundTripTests {
    /// Returns the busy state with an unmanaged domain of a second machine.
    static func unmanagedDomainState(configuredName: String? = nil) throws -> PoolState {
        var state = try busyState()
        let admin = Principal.operator(name: "admin", account: AccountID(2), token: nil)
        let definition = MachineDefinition(
            name: try #require(VirtualMachineName("web02")), uuid: UniqueIdentifier(high: 2, low: 2), configuration: "name='web02'",
            requirements: WireSamples.requirements, preferredServers: [], configuredName: configuredName)
        let machine = VirtualMachineID(state.nextMachine)
        let server = ServerID(1)
        let session = try #require(state.servers[server]?.session)
        let commands: [(PoolCommand, Principal)] = [
            (.createMachine(definition), admin),
            (
                .unmanagedDomains(
                    server: server, session: session, [UnmanagedDomain(machine: machine, domain: 9, epoch: PlacementEpoch(1))]),
                .server(server)
            ),
        ]
        for (command, principal) in commands {
            let entry = PoolEntry(command: command, principal: principal, proposedAt: PoolTime(milliseconds: 1_700_000_000_000))
            guard case .done = state.apply(entry, at: state.appliedIndex.next).outcome else {
                Issue.record("\(command) was refused")
                return state
            }
        }
        return state
    }
}

extension PoolState {
    fileprivate var placedMembersOfRules: Int { rules.values.reduce(0) { $0 + placedMembers(of: $1.definition).values.count } }
}

@Suite("Released formats stay readable")
struct GoldenBytesTests {
    @Test("the bytes of entries in format 1 are unchanged")
    func keepsEntryBytes() throws {
        let coding = WireEntryCoding()
        let lines = try WireSamples.entries().map { entry in Golden.hexadecimal(coding.encode(entry)) }

        try Golden.compare(lines, with: "entries-1.txt")
    }

    @Test("the bytes of frames in version 1 are unchanged")
    func keepsFrameBytes() throws {
        let frames = try WireSamples.messages().map { PeerFrame.message(.raft($0)) } + WireSamples.consoleFrames()
        let lines = try frames.map { Golden.hexadecimal(try PeerFrameCoding.record($0)) }

        try Golden.compare(lines, with: "frames-1.txt")
    }

    @Test("the bytes of frames for a domain's memory are unchanged; a cause that is too long is cut")
    func keepsTransferBytes() throws {
        let lines = try WireSamples.transferFrames.map { Golden.hexadecimal(try PeerFrameCoding.record($0)) }
        let long = String(repeating: "\u{E4}", count: TransferLimits.causeBytes)
        let cut = try PeerFrameCoding.decode(PeerFrameCoding.record(.transferEnd(TransferFailure(long))))
        // This is field 83 of a frame, with its field 1.
        let cause = [0x0A, 0x81, 0x08] + [UInt8](repeating: 0x41, count: TransferLimits.causeBytes + 1)

        try Golden.compare(lines, with: "transfer-frames-1.txt")
        #expect(cut == .transferEnd(TransferFailure(String(long.prefix(TransferLimits.causeBytes / 2)))))
        #expect(throws: WireError.self) { try PeerFrameCoding.decode([0x9A, 0x05, 0x84, 0x08] + cause) }
    }

    @Test("the bytes of a snapshot in version 1 are unchanged")
    func keepsStateSnapshotBytes() throws {
        let bytes = WireStateSnapshotCoding().encode(try WireRoundTripTests.busyState())

        let withRules = WireStateSnapshotCoding().encode(try WireRoundTripTests.ruledState())

        let withUnmanagedDomains = WireStateSnapshotCoding().encode(try WireRoundTripTests.unmanagedDomainState())

        let withChangedRules = WireStateSnapshotCoding().encode(try WireRoundTripTests.changedRulesState())
        let withOtherName = WireStateSnapshotCoding().encode(try WireRoundTripTests.unmanagedDomainState(configuredName: "template"))
        let withSettings = WireStateSnapshotCoding().encode(try WireRoundTripTests.changedSettingsState())
        let withHardware = WireStateSnapshotCoding().encode(try WireRoundTripTests.boundState())

        let all = [bytes, withRules, withUnmanagedDomains, withChangedRules, withSettings, withOtherName, withHardware]
        let withLock = WireStateSnapshotCoding().encode(try SourceRoundTripTests.lockedState())
        try Golden.compare((all + [withLock]).map(Golden.hexadecimal), with: "snapshot-1.txt")
    }
}

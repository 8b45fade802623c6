import AgentCore
import PoolModel
import PoolStateMachine
import RaftCore
import Testing
import WireFormat

@Suite("The scopes of rules and the authors of settings on the wire")
struct AuthorWireTests {
    private static let authors = SettingAuthors(
        ofManager: ["lock", "cap", "tag:a/b"], ofUser: ["preferred-servers", "pause", "tag:no-backup.x"])

    private func rule() throws -> RuleDefinition {
        RuleDefinition(
            name: try #require(RuleName("spread")), kind: .affinity, strength: .soft, tags: [try #require(TagSelector("env"))], scope: .pool
        )
    }

    private func machine() throws -> MachineDefinition {
        MachineDefinition(
            name: try #require(VirtualMachineName("web")), uuid: WireSamples.uuid, configuration: "",
            requirements: MachineRequirements(domainType: .pv, memory: Mebibytes(64), virtualCPUs: 1), preferredServers: [])
    }

    @Test("commands keep them, and need format 2")
    func roundTripsCommands() throws {
        var commands = [PoolCommand.createRule(try rule()), .changeRule(RuleID(1), RuleChange(scope: .group))]
        for author in [FormerAuthor.user, .manager, .nobody] {
            var restored = try rule()
            restored.scope = nil
            restored.formerAuthor = author
            commands.append(.createRule(restored))
        }
        for authors in [Self.authors, SettingAuthors()] {
            var definition = try machine()
            definition.authors = authors
            commands.append(.restore(.create(.createMachine(definition), then: [])))
        }

        for command in commands {
            let content = PoolEntry(command: command, principal: .root(ServerID(1)), proposedAt: PoolTime(milliseconds: 1))
            let entry = RaftEntry(index: LogIndex(1), term: Term(1), content: .command(content), size: 100)
            #expect(try WireEntryCoding().decode(WireEntryCoding().record(entry)) == entry && command.minimumFormat == 2)
        }
    }

    @Test("a state snapshot keeps them")
    func roundTripsState() throws {
        var parts = PoolState().parts
        var stored = VirtualMachine(id: VirtualMachineID(1), try machine(), preferredServers: [])
        stored.authors = Self.authors
        parts.machines = [stored]
        parts.nextMachine = 2
        parts.rules = [Rule(id: RuleID(1), definition: try rule(), isUnconfirmed: true, author: .user)]
        let state = try PoolState(restoring: parts)
        let coding = WireStateSnapshotCoding()

        let restored = try coding.decode(coding.record(state))

        #expect(restored.rules == state.rules && restored.machines[stored.id]?.authors == Self.authors)
        #expect(Self.authors.words(of: .user) == ["preferred-servers", "pause", "tag:no-backup.x"])
    }
}

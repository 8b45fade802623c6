import AgentCore
import PoolModel
import PoolStateMachine
import RaftCore
import Testing
import WireFormat

@Suite("Alerts in entries and snapshots")
struct AlertRoundTripTests {
    @Test("each command and the whole table come back as they were")
    func roundTrips() throws {
        var state = try WireRoundTripTests.busyState()
        let causes = ["a", "b"].map {
            AlertCause(
                $0, .critical, .alertAgentDown(server: $0), extent: 2, since: PoolTime(milliseconds: 7), object: AlertObject(.server, $0),
                machines: [VirtualMachineID(4)])
        }
        let change = AlertSettingsChange(
            mailTo: ["a@b"], mailFrom: "c@d", mailServer: "smtp://m", mailUser: "u", mailPassword: "p",
            mailClient: MailClient(tokenURL: "https://t", id: "i", scope: "s"), webhook: "http://w", proxy: "http://p")
        let commands: [AlertCommand] = [
            .configure(AlertSettingsChange(mailTo: [], webhook: "")), .configure(change), .report(present: causes, gone: []),
            .report(present: [], gone: ["a"]), .delivered(.mail, through: 2, failure: nil),
            .delivered(.webhook, through: 0, failure: .foreign("down")), .handle(2, .reset), .handle(2, .acknowledge(reason: "a")),
            .handle(2, .mute(seconds: 9, reason: "b")),
        ]

        for command in commands {
            let principal: Principal =
                switch command {
                case .configure, .handle: .root(ServerID(1))
                default: .server(ServerID(1))
                }
            let entry = PoolEntry(command: .alerts(command), principal: principal, proposedAt: PoolTime(milliseconds: 1_700_000_000_000))
            let raft = RaftEntry(index: LogIndex(9), term: Term(1), content: .command(entry), size: WirePoolCoding().size(of: entry))
            #expect(try WireEntryCoding().decode(WireEntryCoding().record(raft)) == raft)
            #expect(state.apply(entry, at: state.appliedIndex.next).outcome == .done(.none))
        }

        #expect(try WireStateSnapshotCoding().decode(WireStateSnapshotCoding().record(state)).alerts == state.alerts)
        #expect(state.alerts.all.count == 2 && state.alerts.settings.mailClient == change.mailClient)
        #expect(PoolCommand.alerts(.configure(change)).minimumFormat == 2)
    }

    @Test("thresholds and the notes of space come back as they were, and need format 2")
    func roundTripsLoad() throws {
        var threshold = AlertThreshold(name: try #require(ThresholdName("busy")), figure: .diskLatency, limit: 30, minutes: 5)
        threshold.tags = [try #require(TagSelector("env=prod"))]
        threshold.machines = [UniqueIdentifier(high: 1, low: 2), UniqueIdentifier(high: 3, low: 4)]
        threshold.groups = [GroupID(5), GroupID(6)]
        var old = AlertThreshold(name: try #require(ThresholdName("old")), figure: .snapshotAge, limit: 7, minutes: nil)
        old.isForAll = true
        var parts = try WireRoundTripTests.busyState().parts
        let entries = [ThresholdTable.Entry(threshold, number: LogIndex(3)), ThresholdTable.Entry(old, number: LogIndex(2))]
        parts.alerts.thresholds = try #require(ThresholdTable(entries))
        let notes = [SpaceHistory.Note(minute: 9, mebibytes: 8), SpaceHistory.Note(minute: 2_000, mebibytes: 7)]
        parts.alerts.space = try #require(SpaceHistory([RepositoryID(4): notes]))

        for command in [AlertCommand.putThreshold(threshold), .putThreshold(old), .deleteThreshold(old.name), .noteSpace] {
            let entry = PoolEntry(command: .alerts(command), principal: .root(ServerID(1)), proposedAt: PoolTime(milliseconds: 7))
            let raft = RaftEntry(index: LogIndex(9), term: Term(1), content: .command(entry), size: WirePoolCoding().size(of: entry))
            #expect(try WireEntryCoding().decode(WireEntryCoding().record(raft)) == raft)
            #expect(entry.command.minimumFormat == 2)
        }
        let state = try PoolState(restoring: parts)
        #expect(try WireStateSnapshotCoding().decode(WireStateSnapshotCoding().record(state)).alerts == parts.alerts)
    }
}

import PoolModel
import RaftCore
import Testing

@Suite("no message of a peer stops a server")
struct HostileTests {
    private static let far = UInt64.max
    private static let bodies: [Body] = {
        let numbers: [UInt64] = [0, 1, 2, 3, 1 << 61, (1 << 62) - 1, 1 << 62, .max - 1, .max]
        var bodies: [Body] = [.timeoutNow]
        let first = entry(3, term: 2)
        for number in numbers {
            let place = LogIndex(number)
            for other in numbers {
                let term = Term(other)
                bodies += [
                    .preVoteRequest(lastIndex: place, lastTerm: term), .voteRequest(lastIndex: place, lastTerm: term, isTransfer: true),
                    .append(previousIndex: place, previousTerm: term, entries: [], commit: LogIndex(other)),
                    .append(previousIndex: place, previousTerm: term, entries: [first, first], commit: place),
                    .append(previousIndex: index(2), previousTerm: Term(2), entries: [first], commit: place),
                    .appendRefused(previousIndex: place, hintIndex: LogIndex(other), hintTerm: term),
                    .readIndexAnswer(context: number, index: LogIndex(other)),
                ]
            }
            for size in [-1, 0, 3, Int.max, Int.min] {
                for offset in [-1, 0, 1, Int.max] {
                    bodies.append(
                        .stateSnapshotPart(
                            index: place, term: Term(number), configuration: voters(1, 2), offset: offset, totalSize: size,
                            data: [1, 2, 3]))
                }
                bodies.append(.stateSnapshotAnswer(index: place, received: size))
                bodies.append(
                    .append(
                        previousIndex: index(2), previousTerm: Term(2),
                        entries: [Entry(index: index(3), term: Term(2), content: .configuration(.empty), size: size)], commit: place))
            }
            bodies += [
                .appendAccepted(matchIndex: place), .heartbeat(commit: place, round: number),
                .heartbeatAnswer(round: number, lastIndex: place),
                .readIndexRequest(context: number), .readIndexRefused(context: number), .entriesLost(matchIndex: place),
                .voteAnswer(isGranted: true),
                .preVoteAnswer(isGranted: true, isLeaderAlive: true),
            ]
        }
        return bodies
    }()

    @Test("a follower, a candidate and a leader survive all extreme messages", arguments: ["follower", "candidate", "leader"])
    func survivesExtremes(role: String) {
        for (number, body) in Self.bodies.enumerated() {
            for term in [0, 2, 3, 4, (1 << 62) - 1, 1 << 62, .max] as [UInt64] {
                var target = node(1, stored(voters(1, 2, 3), terms: [2], term: 2))
                if role != "follower" { _ = target.step(.timePassed, at: instant(300)) }
                if role == "leader" { _ = target.lead(with: 2, 3) }

                var effects = target.hear(body, term: term, from: 2, at: instant(1_000))
                effects = target.sync(effects, at: instant(1_000))
                _ = target.sync(target.step(.timePassed, at: instant(60_000)), at: instant(60_000))

                #expect(target.commitIndex <= target.lastIndex, "message \(number)")
            }
        }
    }

    @Test(
        "a faulty message changes nothing, and a notice names the fault",
        arguments: [
            Body.heartbeat(commit: index(.max), round: 1),
            .append(previousIndex: index(1), previousTerm: Term(1), entries: [entry(3, term: 2)], commit: .zero),
            .append(previousIndex: index(1), previousTerm: Term(1), entries: [entry(2, term: 9)], commit: .zero),
            .stateSnapshotPart(index: index(4), term: Term(2), configuration: voters(1), offset: .max, totalSize: 3, data: [1]),
            .stateSnapshotPart(index: index(4), term: Term(2), configuration: voters(), offset: 0, totalSize: 1, data: [1]),
            .stateSnapshotPart(index: index(4), term: Term(2), configuration: voters(1), offset: 0, totalSize: .max, data: [1]),
        ])
    func namesFaults(body: Body) {
        var follower = node(1)

        let effects = follower.hear(body, term: 2, from: 2)

        #expect(effects.count == 1 && effects.notices.count == 1)
        #expect(follower.term == Term(1))
    }

    @Test("a term that is more than 1,000,000 above the server's own one is refused, and nothing changes")
    func refusesFarTerms() {
        let step: UInt64 = 1_000_000
        let bodies: [Body] = [
            .heartbeat(commit: .zero, round: 1), .voteAnswer(isGranted: false), .preVoteAnswer(isGranted: false, isLeaderAlive: false),
            .voteRequest(lastIndex: index(1), lastTerm: Term(1), isTransfer: true), .timeoutNow,
        ]
        for body in bodies {
            var follower = node(1)

            let far = follower.hear(body, term: 1 + step + 1, from: 2)
            let termAfterFar = follower.term
            _ = follower.hear(body, term: 1 + step, from: 2)

            #expect(far.count == 1 && far.notices.count == 1 && termAfterFar == Term(1), "\(body)")
            #expect(follower.term >= Term(1 + step), "a server that was away for long must follow: \(body)")
        }
    }

    @Test("a server that has just joined accepts any term")
    func newcomerTakesAnyTerm() {
        var newcomer = node(4, .empty)

        _ = newcomer.hear(.heartbeat(commit: .zero, round: 1), term: 5_000_000, from: 1)

        #expect(newcomer.term == Term(5_000_000))
    }

    @Test("a snapshot that cannot be restored, or is too far ahead, replaces nothing")
    func keepsStateBeforeBadStateSnapshot() {
        var follower = Node(
            id: server(1), settings: RaftSettings(), stored: .founding(voters(1, 2, 3)), seed: 1, now: .zero, checksStateSnapshots: true)
        func part(_ place: UInt64, _ data: [UInt8]) -> Body {
            .stateSnapshotPart(index: index(place), term: Term(1), configuration: voters(1, 2), offset: 0, totalSize: 1, data: data[...])
        }

        let arrived = follower.hear(part(9, [2]), term: 1, from: 2)
        let damaged = arrived + follower.step(.stateSnapshotChecked(index: index(9), refusal: "It is damaged."), at: .zero)
        let far = follower.hear(part(1 << 50, [1]), term: 1, from: 2)
        let lastIndex = follower.lastIndex
        #expect(follower.hear(part(9, [1]), term: 1, from: 2).writes.isEmpty)
        let good = follower.step(.stateSnapshotChecked(index: index(9), refusal: nil), at: .zero)

        #expect(damaged.notices == ["Server 2 sent unusable pool data. It is damaged."])
        #expect(damaged.writes.isEmpty)
        #expect(far.notices.count == 1 && far.writes.isEmpty)
        #expect(lastIndex == index(1))
        #expect(good.writes.count == 1 && follower.lastIndex == index(9))
    }

    @Test("answers to heartbeats that were never sent, and acknowledgements of entries that do not exist, are ignored")
    func inventedEchoes() {
        var leader = node(1)
        _ = leader.lead(with: 2, 3)

        let echo = leader.hear(.heartbeatAnswer(round: .max, lastIndex: index(2)), term: 2, from: 2, at: instant(1_000))
        let match = leader.hear(.appendAccepted(matchIndex: index(99)), term: 2, from: 2, at: instant(1_000))

        #expect(echo.notices.count == 1 && match.notices.count == 1)
        #expect(leader.lastConfirmedRound == 0 && leader.commitIndex == .zero)
    }
}

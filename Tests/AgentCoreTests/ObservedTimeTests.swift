import PoolModel
import Testing

@testable import AgentCore

@Suite("Only time that an agent has seen pass ends a life")
struct ObservedTimeTests {
    private static let hour: Int64 = 3_600_000
    private static let day: Int64 = 24 * hour

    /// One server. Its agent reads the clocks once an hour.
    private struct Server {
        var record: ObservedTime = ObservedTime()
        var wall: Int64 = 1_800_000_000_000
        private var uptime: Int64 = 0

        /// - Parameter days: the time for which the agent has run.
        init(days: Int64) {
            record.note(now)
            run(hours: days * 24)
        }

        private var now: AgentTime {
            AgentTime(monotonic: MonotonicInstant(nanoseconds: uptime * 1_000_000), wall: PoolTime(milliseconds: wall))
        }

        mutating func run(hours: Int64) {
            for _ in 0..<hours {
                uptime += hour
                wall += hour
                record.note(now)
            }
        }

        mutating func jump(by milliseconds: Int64) {
            wall += milliseconds
            record.note(now)
        }

        mutating func reboot(after milliseconds: Int64) throws {
            record = try #require(ObservedTime(record.stretches))
            uptime = 0
            jump(by: milliseconds)
        }

        func hasEnded(days: Int64, since stamp: Int64) -> Bool {
            record.time(ending: .milliseconds(days * day), at: now).map { stamp + days * day <= $0.milliseconds } ?? false
        }
    }

    @Test("a life lasts its length, whatever the clock does", arguments: [1, 7, 90] as [Int64], [true, false])
    func outlastsJump(days: Int64, isStopped: Bool) throws {
        var server: Server = Server(days: 100)
        let stamp: Int64 = server.wall
        server.run(hours: 5)

        if isStopped { try server.reboot(after: 400 * Self.day) } else { server.jump(by: 400 * Self.day) }

        server.run(hours: days * 24 - 6)
        #expect(!server.hasEnded(days: days, since: stamp))
        server.run(hours: 1)
        #expect(server.hasEnded(days: days, since: stamp))
    }

    @Test("a stamp of a clock that was behind gets its whole life too")
    func outlastsSlowClock() {
        var server: Server = Server(days: 10)
        server.jump(by: -3 * Self.day)
        let stamp: Int64 = server.wall
        server.jump(by: 3 * Self.day)

        server.run(hours: 23)
        #expect(!server.hasEnded(days: 1, since: stamp))
        server.run(hours: 1)
        #expect(server.hasEnded(days: 1, since: stamp))
    }

    @Test("a server that is off each night ends each life after enough days, also after years")
    func endsLifeAfterNights() throws {
        var server: Server = Server(days: 0)
        func passDays(_ count: Int) throws {
            for _ in 0..<count {
                server.run(hours: 8)
                try server.reboot(after: 16 * Self.hour)
            }
        }
        try passDays(1_000)
        let stamp: Int64 = server.wall

        try passDays(20)
        #expect(!server.hasEnded(days: 7, since: stamp))
        try passDays(20)
        #expect(server.hasEnded(days: 7, since: stamp))
        #expect(server.record.stretches.count <= ObservedTime.mostStretches)
    }

    @Test("a server without a record ends nothing in its first day")
    func beginsWithProbation() {
        var server: Server = Server(days: 0)
        server.run(hours: 23)
        #expect(!server.hasEnded(days: 7, since: 0))
        server.run(hours: 1)
        #expect(server.hasEnded(days: 7, since: 0))
    }

    @Test("an agent continues the record of its former run")
    func continuesRecord() throws {
        let former: AgentScene = try ReconciliationTests.serving()
        var settings: AgentSettings = AgentSettings()
        settings.observedTime = try #require(ObservedTime([ObservedTime.Stretch(origin: 1_000 - 30 * Self.day, end: 30 * Self.day)]))
        var scene: AgentScene = try AgentScene(disk: former.disk, run: 2, settings: settings)
        scene.wall = PoolTime(milliseconds: 400 * Self.day)

        scene.elapse(.seconds(3))

        let time: PoolTime = try #require(scene.core.time(ending: .seconds(86_400)))
        #expect((1_001..<5_000).contains(time.milliseconds))
    }
}

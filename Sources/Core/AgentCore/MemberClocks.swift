package import PoolModel
import PoolStateMachine
import RaftCore

/// The real time at one instant, as far as the clocks of the voters tell.
package struct AgreedTime: Hashable, Sendable {
    package let time: AgentTime
    /// Whether the clocks of a majority show this time. Nothing may be deleted by any other time.
    package let isProven: Bool
    /// Whether this server's clock differs from another one, and no majority has its time.
    package let isOwnClockWrong: Bool
    /// How much later the real time may be: the lead of the latest clock or of the log. Zero if the time is proven.
    package let doubt: Duration
    /// How far two right clocks may differ.
    package let tolerance: Duration
    /// A proven time is not enough for a deletion.
    package fileprivate(set) var observed: ObservedTime = ObservedTime()

    /// The time at a later reading of this server's clocks. A jump of its wall clock changes nothing.
    package func wall(at now: AgentTime) -> PoolTime {
        let continued: PoolTime = time.wall(at: now.monotonic)
        return now.wall.isNear(continued, tolerance) ? now.wall : continued
    }
}

/// The clocks of the other voters. Pool time never goes back by itself, so one wrong clock of a master could put it ahead for ever.
struct MemberClocks: Sendable {
    /// The newest report of each other server, with the time of its arrival.
    private var readings: [ServerID: AgentTime] = [:]
    /// This server's clocks when a majority last agreed with its wall clock.
    private var confirmed: AgentTime?
    var nextReport = MonotonicInstant.zero
    /// Nil before the agent's first step.
    fileprivate var agreed: AgreedTime?
    /// Whether the log has a warning about this server's clock, and about the pool's time, that still applies.
    var hasWarnedOfClock = false
    var hasWarnedOfPoolTime = false

    /// The time after which a report counts no more. Each voter reports its clock three times as often.
    static let lifetime: Duration = .seconds(30)

    mutating func note(_ wall: PoolTime, of server: ServerID, at instant: MonotonicInstant) {
        readings[server] = AgentTime(monotonic: instant, wall: wall)
    }

    /// The time for stamps and for the end of lifetimes.
    ///
    /// - Parameter floor: the pool's time. If no majority agrees, a clock that is behind it is the wrong one.
    mutating func agree(at now: AgentTime, on server: ServerID, voters: [ServerID], tolerance: Duration, floor: PoolTime) -> AgreedTime {
        var time: PoolTime = self.time(at: now, on: server, voters: voters, tolerance: tolerance)
        // The other clocks have jumped ahead. Time that stands still does less harm.
        if now.wall < time, confirmed?.wall(at: now.monotonic).isNear(now.wall, tolerance) == true { time = now.wall }
        let clocks: [PoolTime] = knownClocks(at: now, on: server, voters)
        func hasMajority(_ time: PoolTime) -> Bool { clocks.count { $0.isNear(time, tolerance) } > voters.count / 2 }
        if !hasMajority(time), time + tolerance < floor { time = clocks.last { floor <= $0 + tolerance } ?? floor }
        // The log is the only other witness of a single voter.
        let isProven: Bool = hasMajority(time) && (voters.count > 1 || floor <= time + tolerance)
        let latest: PoolTime = isProven ? time : max(time, floor, clocks.first ?? time)
        return AgreedTime(
            time: AgentTime(monotonic: now.monotonic, wall: time), isProven: isProven,
            isOwnClockWrong: !hasMajority(now.wall) && clocks.contains { !$0.isNear(now.wall, tolerance) },
            doubt: latest.isNear(time, tolerance) ? .zero : .milliseconds(latest.milliseconds - time.milliseconds), tolerance: tolerance)
    }

    /// Returns the time for the commands of a master: its own clock, unless the other voters contradict it.
    ///
    /// The voters agree on the latest time that a majority of their clocks have reached. If a majority is behind this server's clock, their
    /// time counts. If only some are, as in a pool of two, nobody can tell which clock is wrong. Then this server's clock counts if it has
    /// run without a jump since a majority last agreed with it.
    mutating func time(at now: AgentTime, on server: ServerID, voters: [ServerID], tolerance: Duration) -> PoolTime {
        let own = now.wall
        let continued = confirmed?.wall(at: now.monotonic)
        let isSteady = continued.map { own.isNear($0, tolerance) } ?? false
        // The usual case is fast, because each write needs the time.
        if isSteady, let confirmed, now.monotonic - confirmed.monotonic < .seconds(1) { return own }
        let clocks = knownClocks(at: now, on: server, voters)
        let majority = voters.count / 2 + 1
        guard clocks.count >= majority else { return isSteady ? own : continued ?? own }
        let agreed = clocks[majority - 1]
        if own.isNear(agreed, tolerance) {
            confirmed = now
            return own
        }
        if own < agreed || clocks.count(where: { $0 + tolerance < own }) >= majority { return agreed }
        return isSteady ? own : max(agreed, continued ?? agreed)
    }

    /// The clocks of the voters, the latest first. Clocks without a recent report are left out.
    private func knownClocks(at now: AgentTime, on server: ServerID, _ voters: [ServerID]) -> [PoolTime] {
        voters.compactMap { voter -> PoolTime? in
            if voter == server { return now.wall }
            guard let reading = readings[voter], now.monotonic - reading.monotonic < Self.lifetime else { return nil }
            return reading.wall(at: now.monotonic)
        }.sorted(by: >)
    }
}

extension AgentTime {
    /// The wall clock at another time, if nobody sets it.
    fileprivate func wall(at instant: MonotonicInstant) -> PoolTime { wall + (instant - monotonic) }
}

extension PoolTime {
    fileprivate func isNear(_ other: PoolTime, _ tolerance: Duration) -> Bool { self <= other + tolerance && other <= self + tolerance }
    /// The difference in whole seconds.
    fileprivate func seconds(after other: PoolTime) -> Int64 { (milliseconds - other.milliseconds) / 1_000 }
}

extension PoolCommand {
    fileprivate var correctsTime: Bool { if case .changeSettings(let change) = self { change.correctsTime } else { false } }
}

extension Agent {
    /// For the work beside the event loop. Nil before the agent's first step.
    package var agreedTime: AgreedTime? { clocks.agreed }

    /// The real time, as far as this server knows it.
    var realTime: PoolTime { clocks.agreed?.wall(at: now) ?? now.wall }

    mutating func noteClock(_ wall: PoolTime, of server: ServerID) {
        clocks.note(wall, of: server, at: now.monotonic)
        agreeOnTime()
    }

    private mutating func agreeOnTime() {
        var agreed: AgreedTime = clocks.agree(
            at: now, on: identity.server, voters: raft.configuration.voters, tolerance: settings.clockTolerance, floor: state.poolTime)
        agreed.observed = clocks.agreed?.observed ?? settings.observedTime
        if mayStamp { agreed.observed.note(AgentTime(monotonic: now.monotonic, wall: agreed.time.wall + agreed.doubt)) }
        clocks.agreed = agreed
    }

    /// An agent stamps nothing before it has applied its log. Its clock may be far behind that log.
    private var mayStamp: Bool { session.startIndex.map { state.appliedIndex >= $0 } ?? false }

    /// The time by which a life of this length may end. Nil if none may end yet.
    func time(ending life: Duration) -> PoolTime? {
        clocks.agreed?.observed.time(ending: life, at: AgentTime(monotonic: now.monotonic, wall: realTime))
    }

    /// Agrees on the time again once a second, and after a jump of this server's clock.
    private mutating func followClocks() {
        guard let known = clocks.agreed, now.monotonic - known.time.monotonic < .seconds(1) else { return agreeOnTime() }
        if !known.observed.isCounting, mayStamp { return agreeOnTime() }
        // An agent that starts learns the pool's time only with its log. That can take a single voter's proof away, and it corrects a
        // time that no majority has proved.
        let mayChange: Bool = raft.configuration.voters.count == 1 ? known.isProven : !known.isProven
        let isBehindLog: Bool = mayChange && known.wall(at: now) + known.tolerance < state.poolTime
        if isBehindLog || !known.isOwnClockWrong && known.wall(at: now) != now.wall { agreeOnTime() }
    }

    /// Reports a voter's clock to all members. Each of them stamps and deletes data, and a voter may become master.
    mutating func reportClock(_ effects: inout [AgentEffect]) {
        followClocks()
        guard now.monotonic >= clocks.nextReport else { return }
        clocks.nextReport = now.monotonic + settings.clockReport
        let voters = raft.configuration.voters
        guard voters.contains(identity.server) else { return }
        for member in raft.configuration.members where member != identity.server { effects.append(.send(.clock(now.wall), to: member)) }
    }

    /// The real time, as far as this master knows it. It warns once if that is not its own clock.
    private mutating func masterTime(_ effects: inout [AgentEffect]) -> PoolTime {
        let time = clocks.time(
            at: now, on: identity.server, voters: raft.configuration.voters, tolerance: settings.clockTolerance)
        guard time != now.wall else {
            clocks.hasWarnedOfClock = false
            return time
        }
        guard !clocks.hasWarnedOfClock else { return time }
        clocks.hasWarnedOfClock = true
        let difference = now.wall.seconds(after: time)
        effects.append(
            .notice(
                .warning, .ownClockDiffers(seconds: abs(difference), ahead: difference > 0)))
        return time
    }

    /// Warns if the pool's time is ahead of the clocks, because a clock was wrong before.
    mutating func checkPoolTime(_ effects: inout [AgentEffect]) {
        let ahead = state.poolTime.seconds(after: masterTime(&effects))
        // Two right clocks may differ by the tolerance, and a forwarded command may be ahead by as much again.
        guard ahead > 2 * settings.clockTolerance.components.seconds else {
            clocks.hasWarnedOfPoolTime = false
            return
        }
        guard !clocks.hasWarnedOfPoolTime else { return }
        clocks.hasWarnedOfPoolTime = true
        effects.append(
            .notice(
                .warning, .poolClockAhead(seconds: ahead)))
    }

    /// Limits the time of an entry before this master proposes it. The time comes from the clock of the server that received the command.
    /// If that clock is too far ahead, tokens would expire in the whole pool. If it is too far behind, a new snapshot would have expired
    /// already. Such an entry gets the agreed time.
    mutating func timed(_ entry: PoolEntry, from server: ServerID, _ effects: inout [AgentEffect]) -> PoolEntry {
        let real = masterTime(&effects)
        if entry.command.correctsTime { return entry.proposed(at: real) }
        followClocks()
        let time: PoolTime = realTime
        guard !entry.proposedAt.isNear(time, settings.clockTolerance) else { return entry }
        if entry.proposedAt > time, server != identity.server, duties.isClockNews(of: server, at: now.monotonic) {
            effects.append(
                .notice(
                    .warning, .peerClockAhead(server: serverName(server), seconds: entry.proposedAt.seconds(after: time))))
        }
        return entry.proposed(at: time)
    }
}

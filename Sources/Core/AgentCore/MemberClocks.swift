import PoolModel
import PoolStateMachine
import RaftCore

/// The clocks of the other voters. Pool time never goes back by itself, so one wrong clock of a master could put it ahead for ever.
struct MemberClocks: Sendable {
    /// The newest report of each other server, with the time of its arrival.
    private var readings: [ServerID: AgentTime] = [:]
    /// This server's clocks when a majority last agreed with its wall clock.
    private var confirmed: AgentTime?
    var nextReport = MonotonicInstant.zero
    /// Whether the log has a warning about this server's clock, and about the pool's time, that still applies.
    var hasWarnedOfClock = false
    var hasWarnedOfPoolTime = false

    /// The time after which a report counts no more. Each voter reports its clock three times as often.
    static let lifetime: Duration = .seconds(30)

    mutating func note(_ wall: PoolTime, of server: ServerID, at instant: MonotonicInstant) {
        readings[server] = AgentTime(monotonic: instant, wall: wall)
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
    /// Reports this server's clock to the other voters. Each of them may become master, and must know the clocks before its first command.
    mutating func reportClock(_ effects: inout [AgentEffect]) {
        guard now.monotonic >= clocks.nextReport else { return }
        clocks.nextReport = now.monotonic + settings.clockReport
        let voters = raft.configuration.voters
        guard voters.contains(identity.server) else { return }
        for voter in voters where voter != identity.server { effects.append(.send(.clock(now.wall), to: voter)) }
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
    /// If that clock is too far ahead, tokens would expire in the whole pool. Such an entry gets the master's time.
    ///
    /// No clock moves the pool's time to later than this master's own one. If that one is behind, the pool's time only stands still.
    mutating func timed(_ entry: PoolEntry, from server: ServerID, _ effects: inout [AgentEffect]) -> PoolEntry {
        let real = masterTime(&effects)
        if entry.command.correctsTime { return entry.proposed(at: real) }
        let time = min(real, now.wall)
        guard entry.proposedAt > time + settings.clockTolerance else { return entry }
        if server != identity.server, duties.isClockNews(of: server, at: now.monotonic) {
            effects.append(
                .notice(
                    .warning, .peerClockAhead(server: serverName(server), seconds: entry.proposedAt.seconds(after: time))))
        }
        return entry.proposed(at: time)
    }
}

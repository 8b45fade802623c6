import AgentCore
package import AgentPorts
package import PoolModel
package import PoolStateMachine

/// Runs a `LimitKeeper` beside the agent, and sends its reports to the pool.
package struct LimitDuty: Sendable {
    private static let pause: Duration = .seconds(1)

    /// The guests of this server at one index of the log.
    private struct Guests: Sendable {
        let index: LogIndex
        let all: [LimitedGuest]
        /// Nil if the pool takes no reports.
        let session: SessionNumber?

        init(on server: ServerID, _ state: PoolState, after former: [LimitedGuest]) {
            index = state.appliedIndex
            all = LimitedGuest.all(on: server, state, after: former)
            session = state.appliesLimits ? state.servers[server]?.session : nil
        }
    }

    private let server: ServerID
    private let stored: Guests
    private let keeper: LimitKeeper

    /// - Parameter stored: the state in the agent's own log. It counts until the agent has applied as much.
    package init(on server: ServerID, of pool: PoolID, stored: PoolState, host: any LimitPort, hypervisor: any HypervisorPort) {
        self.server = server
        self.stored = Guests(on: server, stored, after: [])
        keeper = LimitKeeper(of: pool, guests: self.stored.all, host: host) {
            do { return try await hypervisor.listDomains() } catch { return nil }
        }
    }

    /// Runs until the task is cancelled. Reports have their own task, so the limits are also kept while the pool has no master.
    package func run(in pool: any PoolGateway) async {
        let (commands, sending) = AsyncStream.makeStream(of: PoolCommand.self, bufferingPolicy: .bufferingNewest(64))
        await withDiscardingTaskGroup { [server] group in
            group.addTask {
                for await command in commands {
                    _ = await pool.write(command, principal: .server(server), reason: "", idempotency: nil, expected: nil)
                }
            }
            await follow(pool) { sending.yield($0) }
        }
    }

    private func follow(_ pool: any PoolGateway, send: (PoolCommand) -> Void) async {
        var guests: Guests = stored
        var keeper: LimitKeeper = keeper
        repeat {
            let read = await pool.read(.stale) { [server, former = guests] state, _ -> Guests? in
                state.appliedIndex > former.index ? Guests(on: server, state, after: former.all) : nil
            }
            if case .value(let present?, _) = read { guests = present }
            for report in await keeper.look(at: guests.all, .now) {
                guard let session: SessionNumber = guests.session else { break }
                send(.observed(report.machine, server: server, session: session, epoch: report.epoch, .limited(fault: report.fault)))
            }
        } while await Cadence.wait(Self.pause, idleAt: keeper.isIdle ? guests.index : nil, in: pool)
    }
}

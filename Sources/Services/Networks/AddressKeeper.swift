import AgentCore
package import AgentPorts
package import Logging
package import NetworkPorts
package import PoolModel
import PoolStateMachine

/// Holds the pool's address while that is the duty of this server, and reports the result.
package actor AddressKeeper {
    /// The time for which this server must hold one address.
    private struct Tenure {
        let port: Int
        var report: AddressReport
        /// The certificate that the pool's state had in the last round.
        var stored: WebCertificate?
        /// False until a probe has found the address free, unless a server of this pool had it just before.
        var mayHold: Bool
        /// The result of the last probe.
        var conflict: AddressFault?
        var roundsUntilProbe: Int
        var roundsHeld = 0
    }

    private static let pause = Duration.milliseconds(100)
    /// The pause in a pool without an address.
    private static let idlePause = Duration.seconds(1)
    private static let round = Duration.milliseconds(500)
    /// The address of a former holder has ended after so many rounds. Until then, it may draw the neighbours back.
    private static let roundsOfAnnouncing = 10
    private static let roundsBetweenProbes = 20
    /// An older state shows that this server has no contact with a majority.
    private static let mostAge = Duration.seconds(3)

    private let server: ServerID
    private let host: any AddressPort
    private let listener: any AddressListenerPort
    private let log: Logger
    private var tenure: Tenure?
    /// The report that the pool's state lacks.
    private(set) var unreported: AddressReport?
    private let newReports = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))

    package init(on server: ServerID, host: any AddressPort, listener: any AddressListenerPort, log: Logger) {
        self.server = server
        self.host = host
        self.listener = listener
        self.log = log
    }

    /// Runs until the task is cancelled. The reports have their own task, because a write can wait for longer than the address lives.
    package func run(in pool: any PoolGateway) async {
        await withDiscardingTaskGroup { group in
            group.addTask { await self.follow(pool) }
            group.addTask { await self.report(to: pool) }
        }
        await release()
    }

    private func follow(_ pool: any PoolGateway) async {
        var due = ContinuousClock.now
        var hasAddress = false
        var idleAt: LogIndex?
        while await Cadence.wait(hasAddress ? Self.pause : Self.idlePause, idleAt: idleAt, in: pool) {
            idleAt = nil
            let read = await pool.read(.stale) { [server, secrets = pool.secrets] state, context in
                (
                    plan: Self.plan(state, context).flatMap { secrets.opened($0) },
                    name: state.servers[server]?.name.text ?? server.description,
                    isIdle: state.settings.address == nil
                )
            }
            guard case .value(let seen, let context) = read else {
                await release()
                continue
            }
            hasAddress = seen.plan != nil
            if seen.isIdle, tenure == nil { idleAt = context.index }
            // The request that has changed the address may have come through it, and needs its answer.
            if let tenure, tenure.report.address != seen.plan?.address { _ = await Cadence.wait(Self.round) }
            guard tenure == nil || seen.plan?.server != server || ContinuousClock.now >= due else { continue }
            due = ContinuousClock.now + Self.round
            await keep(seen.plan, as: seen.name)
        }
    }

    static func plan(_ state: PoolState, _ context: AnswerContext) -> AddressPlan? {
        let isFresh = context.age.map { $0 < mostAge } ?? false
        return AddressPlan(state, master: isFresh ? context.mastership.master : nil)
    }

    private func report(to pool: any PoolGateway) async {
        for await _ in newReports.stream {
            while await Cadence.wait(Self.round), let report = unreported {
                _ = await pool.write(.addressReported(report), principal: .server(server), reason: "", idempotency: nil, expected: nil)
                if unreported == report { unreported = nil }
            }
        }
    }

    /// Does one round.
    ///
    /// - Parameter name: the name of this server.
    func keep(_ plan: AddressPlan?, as name: String) async {
        guard let plan, plan.server == server else { return await release() }
        if tenure?.report.address != plan.address || tenure?.port != plan.port { await release() }
        var next = tenure ?? newTenure(plan)
        if next.stored != plan.report?.certificate {
            next.stored = plan.report?.certificate
            next.report.certificate = next.stored
        }
        if next.roundsUntilProbe == 0 {
            next.roundsUntilProbe = Self.roundsBetweenProbes
            next.conflict = await host.probe(plan.address)
            if next.conflict == nil { next.mayHold = true }
        }
        let failure = next.mayHold ? await hold(plan, &next) : next.conflict
        if failure == nil, !next.report.isHeld { log.info("This server holds the pool's address \(plan.address.ip).") }
        next.roundsUntilProbe -= 1
        next.roundsHeld = failure == nil ? next.roundsHeld + 1 : 0
        next.report.isHeld = failure == nil
        next.report.fault = (failure ?? next.conflict)?.message(about: plan.address, on: name).bounded
        tenure = next
        unreported = next.report == plan.report ? nil : next.report
        if unreported != nil { newReports.continuation.yield() }
    }

    /// A move must not wait for a probe. But the probe must come before the alert of a lasting conflict ends.
    private func newTenure(_ plan: AddressPlan) -> Tenure {
        let isMove = plan.report?.isHeld == true
        return Tenure(
            port: plan.port, report: AddressReport(server: server, address: plan.address), mayHold: isMove,
            roundsUntilProbe: isMove ? Self.roundsOfAnnouncing : 0)
    }

    private func hold(_ plan: AddressPlan, _ next: inout Tenure) async -> AddressFault? {
        do {
            next.report.certificate = try await listener.listen(
                at: plan.address.ip, port: plan.port, names: plan.names, certificate: next.report.certificate)
        } catch {
            return .failed(error)
        }
        let announces = next.roundsHeld < Self.roundsOfAnnouncing || next.roundsHeld.isMultiple(of: Self.roundsOfAnnouncing)
        return await host.hold(plan.address, announces: announces)
    }

    private func release() async {
        guard let report = tenure?.report else { return }
        tenure = nil
        unreported = nil
        await listener.stopListening()
        await host.release(report.address)
        if report.isHeld { log.info("This server no longer holds the pool's address \(report.address.ip).") }
    }
}

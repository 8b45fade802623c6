import Leases
import PoolModel
import Testing

struct HolderTests {
    @Test("the lease counts from the request, and both timers end one second after it")
    func countsFromRequest() {
        var server = HeldServer()
        server.configure()
        let stamp = server.status.stamp
        server.elapse(4_000)
        let before = server.status

        server.answer(stamp: stamp)

        #expect(!before.mayRun && !before.isArmed && before.asOf == .zero)
        #expect(server.timers == [1: 11_000, 2: 11_000])
        #expect(server.status.mayRun && server.status.asOf == LogIndex(9))
    }

    @Test("an answer for another session, other terms or a time to come gives no lease")
    func refusesAnswers() {
        var server = HeldServer()
        server.configure()

        server.tell(.answer(session: SessionNumber(2), terms: HeldServer.terms.digest, stamp: server.now))
        server.tell(.answer(session: SessionNumber(1), terms: 0, stamp: server.now))
        server.answer(stamp: server.now + .seconds(1))

        #expect(!server.status.isLeaseValid && server.status.command == 4)
    }

    @Test("a timer whose call has stalled is set again before the other one")
    func repeatsSlowTimer() {
        var server = HeldServer.leased()
        server.elapse(1_000)
        server.calls = []
        server.timerStall = 3_000

        server.answer()

        #expect(server.calls == [.setTimer(1, seconds: 11), .setTimer(1, seconds: 8), .setTimer(2, seconds: 8)])
    }

    @Test("the end of the lease crashes a protected domain with a PCI device, or the watchdog resets the server", arguments: [true, false])
    func crashesDomainWithDevice(succeeds: Bool) {
        var server = HeldServer.leased()
        server.pauses[3] = 0
        server.withPassthrough = [1, 2]
        server.crashAnswer = succeeds ? .done : .failed

        server.elapse(12_000)

        let crashed = server.pauses.keys.filter { server.calls.contains(.crash(domain: $0)) }
        #expect(crashed == [1])
        #expect(server.pauses == [1: 2, 2: 0, 3: 2])
        #expect(server.isReset == !succeeds)
    }

    @Test("the end of the lease freezes only protected domains; a beat does not thaw them, and the master does")
    func freezesAndThaws() {
        var server = HeldServer.leased()
        server.pauses[3] = 1
        server.elapse(9_999)
        #expect(server.pauses == [1: 0, 2: 0, 3: 1])

        server.elapse(1)
        #expect(server.pauses == [1: 2, 2: 0, 3: 3] && server.isBarred && !server.status.mayRun)

        server.hasStorage = true
        server.elapse(600_000)
        #expect(server.status.isFrozen && !server.isReset && server.beats.isEmpty)

        server.calls = []
        server.answer()
        #expect(server.calls.prefix(3) == [.setTimer(1, seconds: 11), .setTimer(2, seconds: 11), .setBar(false)])
        #expect(server.pauses == [1: 0, 2: 0, 3: 1] && server.status.mayRun)
    }

    @Test("a domain whose protection is switched off during a freeze is thawed before the holder disarms")
    func thawsUnprotected() {
        var server = HeldServer.leased()
        server.elapse(12_000)
        server.configuration.needsLease = false
        server.configuration.unprotected.append(UniqueIdentifier(high: 0, low: 1))

        server.configure()
        server.elapse(2_000)
        server.answer()

        #expect(server.pauses == [1: 0, 2: 0] && !server.isBarred)
        #expect(server.timers.isEmpty)
    }

    @Test("after an order, a pool without leases thaws only in a new session", arguments: [UnfinishedWrites.none, .barrable])
    func thawsWithoutLeases(writes: UnfinishedWrites) {
        var server = HeldServer.leased(hasStorage: true)
        server.writes = writes
        server.order = SlotOrder(owner: HeldServer.owner, session: SessionNumber(1))
        server.elapse(3_000)
        server.configuration.terms = nil
        server.configuration.needsLease = false
        server.configuration.unprotected.append(UniqueIdentifier(high: 0, low: 1))
        server.configure()
        server.elapse(20_000)
        #expect(server.pauses[1] == 2 && server.status.isEnded && !server.isReset)

        server.configuration.session = SessionNumber(2)
        server.configure()
        server.elapse(2_000)

        #expect(server.pauses == [1: 0, 2: 0] && !server.isBarred && server.timers.isEmpty)
    }

    @Test("beats alone keep the lease, and no two are equal, also after a restart")
    func livesByStorage() {
        var server = HeldServer.leased(hasStorage: true)
        server.elapse(30_000)
        server.restart()
        server.elapse(30_000)

        #expect(server.status.mayRun && server.status.seesSlots && server.status.freezeCount == 0)
        #expect(Set(server.beats).count == server.beats.count && server.beats.count >= 60)
    }

    @Test("a new holder takes over a freeze, and pauses a domain again that somebody has started")
    func takesOverFreeze() {
        var server = HeldServer.leased()
        server.elapse(12_000)
        server.pauses[1] = 0

        server.restart()
        #expect(server.pauses[1] == 2)
        server.answer()

        #expect(server.pauses[1] == 0 && !server.isBarred)
    }

    @Test("a holder that is killed at any step of a freeze or a thaw leaves no running machine paused, and lets no paused one run")
    func isKilledAtEachStep() {
        for effects in 1...100 {
            var server = HeldServer.leased()
            server.pauses[3] = 1
            server.elapse(9_900)
            server.effectsUntilKill = effects

            server.elapse(200)
            #expect(server.pauses[1, default: 0] >= 2, "killed after \(effects) effects")
            // The first answer may be lost with the process.
            for _ in 0..<2 { server.answer() }

            #expect(server.pauses[1] == 0 && server.pauses[3] != 0 && server.status.mayRun, "killed after \(effects) effects")
            #expect(effects < 100 || server.effectsUntilKill != nil, "the last kill must come after the thaw")
        }
    }

    @Test("a pause of somebody else during a freeze outlasts the thaw")
    func keepsLaterPause() {
        var server = HeldServer.leased()
        server.elapse(12_000)
        server.pauses[1]? += 1

        server.answer()

        #expect(server.pauses[1] == 1)
    }

    @Test("writes that cannot be barred let the watchdog reset the server")
    func awaitsReset() {
        var server = HeldServer.leased()
        server.writes = .unbarrable

        server.elapse(20_000)

        #expect(server.isReset && server.time == 11_000)
    }

    @Test("a freeze stops the storage jobs")
    func stopsJobs() {
        var server = HeldServer.leased()
        server.configuration.hasStorageJobs = true
        server.configure()

        server.elapse(20_000)

        #expect(server.calls.count { $0 == .stopStorageJobs } == 1)
    }

    @Test("an order freezes at once; the slot says ended only when no write is left, and no answer of that session thaws")
    func obeysOrder() {
        var server = HeldServer.leased(hasStorage: true)
        server.order = SlotOrder(owner: HeldServer.owner, session: SessionNumber(1))
        server.elapse(3_000)
        #expect(server.pauses[1] == 2 && !server.status.isEnded && server.beats.map(\.isEnded) == [false])

        server.writes = .none
        server.elapse(30_000)
        server.answer()

        #expect(server.status.isEnded && server.beats.map(\.isEnded) == [false, true] && server.pauses[1] == 2 && !server.isReset)
    }

    @Test("an order of a former session or of another generation counts for nothing")
    func ignoresOrders() {
        var server = HeldServer.leased(hasStorage: true)
        let other = SlotOwner(pool: HeldServer.owner.pool, generation: PoolGeneration(1 << 32), server: HeldServer.owner.server)

        for order in [SlotOrder(owner: HeldServer.owner, session: .none), SlotOrder(owner: other, session: SessionNumber(1))] {
            server.order = order
            server.elapse(20_000)
        }

        #expect(server.status.mayRun && server.status.freezeCount == 0)
    }

    @Test("after FENCED the server reboots, unless no write is left", arguments: [UnfinishedWrites.none, .barrable])
    func rebootsAfterFence(writes: UnfinishedWrites) {
        var server = HeldServer.leased()
        server.writes = writes
        server.elapse(15_000)
        server.configuration.session = SessionNumber(2)
        server.configuration.fenced = SessionNumber(1)

        server.configure()
        server.answer()

        #expect(server.calls.contains(.reboot) == (writes == .barrable))
        #expect(server.status.mayDestroy == (writes == .none) && server.isBarred == (writes == .barrable) && server.pauses[1] == 2)
    }

    @Test("new terms are confirmed only after an answer under them")
    func changesTerms() {
        var server = HeldServer.leased(hasStorage: true)
        server.configuration.terms = LeaseTerms(since: LogIndex(20), leaseMilliseconds: 3_000, slots: HeldServer.terms.slots)
        server.configuration.asOf = LogIndex(20)

        server.configure()
        #expect(server.status.asOf == LogIndex(9) && server.timers == [1: 4_000, 2: 4_000])
        server.answer()

        #expect(server.status.asOf == LogIndex(20))
    }

    @Test("a released server keeps its machines, and confirms them again only after an answer")
    func staysReleased() {
        var server = HeldServer.leased()
        server.tell(.released(SessionNumber(1)))
        server.elapse(60_000)
        server.configuration.session = SessionNumber(2)
        server.configuration.asOf = LogIndex(20)

        server.configure()

        #expect(server.status.freezeCount == 0 && server.status.asOf == LogIndex(9))
    }

    @Test("a holder that stops disarms the watchdog only if no protected domain is left", arguments: [true, false])
    func disarms(hasProtected: Bool) {
        var server = HeldServer.leased()
        if !hasProtected { server.pauses[1] = nil }

        server.give(.stop)

        #expect(server.hasExited && server.timers.count == (hasProtected ? 2 : 0))
    }
}

import Leases
import PoolModel
import Testing

@Suite("The slots move while a write to their former place hangs")
struct MovedSlotsTests {
    private func serverAfterMove() -> HeldServer {
        var server = HeldServer.leased(hasStorage: true)
        server.elapse(2_000)
        server.beatsHang = true
        server.elapse(2_000)
        server.configuration.terms = LeaseTerms(
            since: LogIndex(10), leaseMilliseconds: 10_000, slots: .device(path: "/dev/other", identity: "naa.2"))
        server.configuration.asOf = LogIndex(10)
        server.configure()
        server.answer()
        return server
    }

    @Test("beats at the new place renew the lease")
    func renews() {
        var server = serverAfterMove()

        server.beatsHang = false
        server.elapse(30_000)

        #expect(server.status.seesSlots && server.status.freezeCount == 0)
    }

    @Test("the late end of the former write does not count for a write to the new place")
    func ignoresFormerWrite() throws {
        var server = serverAfterMove()
        let former = try #require(server.beats.last)
        server.elapse(5_000)

        server.give(.beatEnded(.written(SlotFindings(of: former, file: 1, former: .empty, orderMark: 0, order: nil))))

        #expect(!server.status.seesSlots)
    }

    @Test("the process stays while the former write hangs, because no new one could start")
    func stays() {
        var server = serverAfterMove()
        server.beatsHang = false
        server.elapse(2_000)

        server.give(.stop)
        server.elapse(2_000)
        #expect(!server.hasExited)
        server.give(.beatEnded(.failed))

        #expect(server.hasExited)
    }
}

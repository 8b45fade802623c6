import PoolModel
import Testing

@testable import WireFormat

@Suite("The facts about Xen's own memory on the wire")
struct OverheadRoundTripTests {
    @Test("a server's facts keep whether it charges the overhead", arguments: [false, true])
    func keepsFact(charging: Bool) throws {
        var facts = ServerFacts(
            totalMemory: Mebibytes(1_024), reservedMemory: .zero, processors: 1, cards: [], bridges: [], storageRoots: [],
            domainTypes: [.pv], hypervisor: "4.17")
        facts.chargesOverhead = charging

        #expect(try WireFacts(facts).model() == facts)
    }
}

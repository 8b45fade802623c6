import Leases
import PoolModel
import Testing

struct BytesTests {
    private let beat = Beat(
        owner: HeldServer.owner, session: SessionNumber(4), boot: UniqueIdentifier(high: 5, low: 6), counter: 7, terms: 8,
        logIndex: LogIndex(9), isEnded: true)

    @Test("the others wait T", arguments: [(3_000, 7_006), (10_000, 14_013), (45_000, 49_048)])
    func waits(lease: Int, wait: Int64) { #expect(LeaseTiming(leaseMilliseconds: lease).wait.wholeNanoseconds / 1_000_000 == wait) }

    @Test("a block with any changed field is no beat and no order")
    func findsDamage() {
        let order = SlotOrder(owner: HeldServer.owner, session: SessionNumber(4), isDeclaredDead: true)
        #expect(SlotContent(block: beat.block[...]) == .beat(beat) && SlotOrder(block: order.block[...]) == order)
        #expect(SlotOrder(block: beat.block[...]) == nil && SlotContent(block: ArraySlice(repeating: 0, count: 4_096)) == .empty)

        for position in stride(from: 0, to: 256, by: 5) {
            var first = beat.block
            var second = order.block
            first[position] ^= 1
            second[position] ^= 1
            if case .beat = SlotContent(block: first[...]) { Issue.record("byte \(position) is not checked") }
            #expect(SlotOrder(block: second[...]) == nil)
        }
    }

    @Test("the shorter status and memory of release 0.1.0 are read, and new slots count as a copy then")
    func readsShorterForms() throws {
        var server = HeldServer.leased(hasStorage: true)
        server.elapse(3_000)
        server.beats.removeLast()
        server.elapse(1_000)
        try #require(server.status.hasSameSlotFile && HolderMemory(bytes: server.memory.bytes) == server.memory)

        let status = try #require(HolderStatus(bytes: server.status.bytes.dropLast(8)))
        server.memory = try #require(HolderMemory(bytes: server.memory.bytes.dropLast(5 * 8)))
        server.restart()

        #expect(status.hasNewSlots && !status.hasSameSlotFile)
        #expect(server.status.hasNewSlots && !server.status.hasSameSlotFile && server.status.isLeaseValid)
    }

    @Test("messages and the state survive their bytes; cut bytes are refused, and wrong ones do no harm")
    func readsMessages() {
        var server = HeldServer.leased(hasStorage: true)
        server.elapse(2_000)
        server.hasStorage = false
        server.elapse(12_000)
        let command = HolderCommand(number: 3, .configure(server.configuration))

        #expect(HolderCommand(bytes: command.bytes) == command)
        #expect(HolderStatus(bytes: server.status.bytes) == server.status)
        #expect(HolderMemory(bytes: server.memory.bytes) == server.memory)
        for position in command.bytes.indices {
            #expect(HolderCommand(bytes: Array(command.bytes[..<position])) == nil)
            var bytes = command.bytes
            var copy = server
            bytes[position] = 0xFF
            if let wrong = HolderCommand(bytes: bytes) { copy.give(.command(wrong)) }
        }
    }
}

import NIOCore
import NIOEmbedded
import Testing

@testable import AgentRuntime

struct LargeWriteTests {
    @Test("large writes pass one at a time and in their order, and none stays behind at the end")
    func passesInTurns() {
        let loop = EmbeddedEventLoop()
        let queue = LargeWriteQueue(on: loop)
        var passed: [Int] = []

        for number in 1...4 { queue.add { passed.append(number) } }
        loop.run()
        #expect(passed == [1])
        loop.advanceTime(by: .milliseconds(2))
        #expect(passed == [1, 2])
        queue.passAll()
        loop.advanceTime(by: .seconds(1))
        #expect(passed == [1, 2, 3, 4])
    }
}

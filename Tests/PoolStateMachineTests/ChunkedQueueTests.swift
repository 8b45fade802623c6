import Testing

@testable import PoolStateMachine

@Suite("A queue in chunks")
struct ChunkedQueueTests {
    @Test("it has the elements of an array with the same changes, and a copy keeps its own", arguments: [0, 1, 63, 64, 65, 200])
    func equalsArray(limit: Int) {
        var (queue, array) = (ChunkedQueue<Int>(), [Int]())

        for number in 0..<400 {
            let (formerQueue, formerArray) = (queue, array)
            queue.append(number)
            array.append(number)
            if array.count > limit {
                queue.removeFirst()
                array.removeFirst()
            }

            #expect((0..<queue.count).map { queue[$0] } == array)
            #expect((0..<formerQueue.count).map { formerQueue[$0] } == formerArray)
        }
    }
}

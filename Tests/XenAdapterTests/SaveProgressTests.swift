import Testing

@testable import XenAdapter

@Suite("The progress of libxl's save helper")
struct SaveProgressTests {
    @Test("the messages of a live save give its rounds and the suspension")
    func readsRounds() {
        let messages: [(String, UInt, UInt)] = [
            ("Start of stream", 0, 0), ("Frames iteration 0", 0, 2_000), ("Frames iteration 0", 1_024, 2_000),
            ("Frames iteration 0", 2_000, 2_000), ("Frames iteration 1", 0, 30), ("Frames iteration 1", 30, 30),
            ("Domain now suspended", 0, 0), ("Frames iteration 1", 0, 0), ("End of stream", 0, 0), ("Complete", 0, 0),
        ]

        let events: [SaveProgress] = messages.flatMap { SaveProgress.read($0.0, done: $0.1, total: $0.2) }

        let expected: [SaveProgress] = [
            .roundBegan(pages: 2_000), .roundEnded, .roundBegan(pages: 30), .roundEnded, .guestSuspended, .roundBegan(pages: 0),
            .roundEnded,
        ]
        #expect(events == expected)
    }

    @Test("of a guest's own cap and that of its migration, the stricter one counts, and 0 is none")
    func choosesCap() {
        let caps: [Int] = [(0, 20), (20, 0), (10, 20), (20, 10), (0, 0)].map { DomainScheduling.lower($0.0, $0.1) }

        #expect(caps == [20, 20, 10, 10, 0])
    }
}

import APIDocuments
import Testing

@testable import ServerDoctor

struct ConnectionCheckTests {
    @Test("a fault or a lost path fails the check of its own server only")
    func judgesOwnConnection() {
        let connections = [
            StorageConnectionDocument(server: "a", paths: 2, expectedPaths: 2),
            StorageConnectionDocument(server: "b", paths: 1, expectedPaths: 2),
            StorageConnectionDocument(server: "c", fault: "denied"),
        ]

        let results = ["a", "b", "c", "d"].map { ConnectionCheck.result(of: $0, to: "san:36001", among: connections).status }

        #expect(results == [.passed, .failed, .failed, .skipped])
    }
}

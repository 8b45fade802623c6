import NIOCore
import PoolModel
import Testing

@testable import APIServer

@Suite("Invalid HTTP requests", .timeLimit(.minutes(5))) struct HostileConnectionTests {
    @Test("requests with random changes get an HTTP answer or are closed, and the port continues to work")
    func alteredRequests() async throws {
        let seed = UInt64.random(in: .min ... .max)
        var random = SplitMix64(seed: seed)
        let requests = [
            "GET /v1/vms?limit=3 HTTP/1.1\r\nHost: a\r\nAuthorization: Bearer admin-secret\r\nConnection: close\r\n\r\n",
            "PUT /v1/vms/web01/tags/a/b HTTP/1.1\r\nHost: a\r\nAuthorization: Bearer admin-secret\r\nContent-Length: 3\r\n"
                + "Content-Type: application/json\r\nConnection: close\r\n\r\n\"x\"",
            "POST /v1/join HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\nConnection: close\r\n\r\n5\r\nhello\r\n0\r\n\r\n",
            "GET /healthz HTTP/1.1\r\nHost: a\r\n\r\nGET /readyz HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n",
        ]
        var answered = 0
        let rounds = 200

        try await Port.with { port in
            for round in 0..<rounds {
                let bytes = random.altered(Array(requests[round % requests.count].utf8))
                // The empty lines end an incomplete request. Otherwise only the time limit of the port would cause an answer.
                let answer = await port.exchange([bytes, Array("\r\n\r\n\r\n\r\n".utf8)], timeout: .milliseconds(500))
                if !answer.isEmpty { answered += 1 }
                #expect(answer.isEmpty || answer.hasPrefix("HTTP/1.1 "), "seed \(seed), round \(round)")
                #expect(!answer.hasPrefix("HTTP/1.1 5"), "seed \(seed), round \(round)")
            }
            let health = try await port.exchange("GET /healthz HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n")
            #expect(health.hasPrefix("HTTP/1.1 200"), "seed \(seed)")
        }

        #expect(answered > rounds / 2, "seed \(seed)")
        print("query port: \(rounds) connections with altered requests, \(answered) answered, seed \(seed)")
    }
}

extension SplitMix64 {
    /// Changes, removes or doubles a few of the bytes.
    fileprivate mutating func altered(_ bytes: [UInt8]) -> [UInt8] {
        var bytes = bytes
        for _ in 0...Int.random(in: 0...3, using: &self) where !bytes.isEmpty {
            let position = Int.random(in: bytes.indices, using: &self)
            switch Int.random(in: 0..<4, using: &self) {
            case 0: bytes.remove(at: position)
            case 1: bytes.insert(contentsOf: bytes[position...].prefix(8), at: position)
            default: bytes[position] = UInt8.random(in: 0...255, using: &self)
            }
        }
        return bytes
    }
}

extension Port {
    /// Works like `exchange`, but with a time limit.
    fileprivate func exchange(_ parts: [[UInt8]], timeout: Duration) async -> String {
        await withThrowingTaskGroup(of: String?.self) { group in
            group.addTask { try await self.exchange(parts) }
            group.addTask {
                try await Task.sleep(for: timeout)
                return nil
            }
            defer { group.cancelAll() }
            do {
                return try await group.next().flatMap { $0 } ?? ""
            } catch {
                // The port may close the connection during the request.
                return ""
            }
        }
    }
}

import APIDocuments
import NIOPosix
import Testing

@testable import APIClient

@Suite("ovm login --sso")
struct SignOnLoginTests {
    private static let begun = #"""
        {"deviceCode": "d-1", "userCode": "WDJB", "address": "https://a.org/device", "intervalSeconds": 0, "lifetimeSeconds": 60}
        """#
    private static let session = #"""
        {"slowDown": false, "session":
        {"account": "anna", "role": "user", "token": "secret", "expiresAt": "2011-06-30T08:05:09.120Z"}}
        """#

    @Test("the client shows the code, then asks until the person has confirmed the login, also if the provider is away for a moment")
    func waits() async throws {
        let pool = try StandInPool()
        let away = ProblemDocument(.providerUnavailable, cause: "The provider is away.", remedy: "Try again.")
        let problem = String(decoding: try APIJSON.encode(away), as: UTF8.self)
        let server = try await StandInServer(pool) { request, count in
            switch count {
            case 0: .answer(status: 200, body: Self.begun)
            case 1: .answer(status: 200, body: #"{"slowDown": false}"#)
            case 2: .answer(status: 502, body: problem)
            default: .answer(status: 200, body: Self.session)
            }
        }
        let client = try PoolClient(file: pool.file(["alpha": server]), eventLoopGroup: MultiThreadedEventLoopGroup.singleton)
        var codes: [String] = []

        let session = try await client.logInWithProvider { codes.append($0.userCode) }

        #expect(codes == ["WDJB"])
        #expect(session.account == "anna" && session.token == "secret")
        #expect(server.heard.map(\.path) == ["/v1/sso/device"] + [String](repeating: "/v1/sso/device/result", count: 3))
        #expect(server.heard.last?.body == #"{"deviceCode":"d-1"}"#)
        await client.shutdown()
        try await server.stop()
    }

    @Test("a refusal ends the login at once, and a provider that stays away ends it soon", arguments: [(403, 1), (502, 4)])
    func showsFailure(status: Int, questions: Int) async throws {
        let pool = try StandInPool()
        let failure = ProblemDocument(status == 403 ? .forbidden : .providerUnavailable, cause: "It failed.", remedy: "Ask for help.")
        let problem = String(decoding: try APIJSON.encode(failure), as: UTF8.self)
        let server = try await StandInServer(pool) { request, count in
            count == 0 ? .answer(status: 200, body: Self.begun) : .answer(status: status, body: problem)
        }
        let client = try PoolClient(file: pool.file(["alpha": server]), eventLoopGroup: MultiThreadedEventLoopGroup.singleton)

        let error = await #expect(throws: ClientError.self) { try await client.logInWithProvider { _ in } }

        if case .problem(let shown)? = error { #expect(shown.kind == failure.kind) } else { Issue.record("the problem was lost") }
        #expect(server.heard.count == 1 + questions)
        await client.shutdown()
        try await server.stop()
    }
}

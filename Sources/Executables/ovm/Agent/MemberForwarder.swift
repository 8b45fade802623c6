import APIClient
import APIDocuments
import APIServer
import FoundationEssentials
import NIOCore
import NIOHTTP1
import NIOPosix

/// Passes requests on to other members. It shows the token of the client, and no certificate.
struct MemberForwarder: MemberForwarding {
    let pool: String

    /// The other server may wait for the master, for its storage job and for its disk. Its answers are short documents.
    private static let limits: ClientLimits = {
        var limits = ClientLimits()
        (limits.attempt, limits.responseBytes) = (.seconds(30), 65_536)
        return limits
    }()

    func line(to server: MemberDocument, token: String) -> MemberForwarding.Line {
        let file = PoolFile(
            pool: pool, token: token, servers: [PoolFile.Server(name: server.name, query: server.apiAddress, key: server.key)])
        let client: FailoverClient
        do {
            // These connections stay away from the agent's event loop.
            client = try FailoverClient(file: file, eventLoopGroup: MultiThreadedEventLoopGroup.singleton, limits: Self.limits)
        } catch {
            return { _, _, _, _ in nil }
        }
        return { method, path, headers, body in
            var request = ClientRequest(HTTPMethod(rawValue: method), path, headers: headers.map { (name: $0.name, value: $0.value) })
            request.body = body.map { ByteBuffer(bytes: $0) }
            guard let answer = await client.sendOnce(request) else { return nil }
            return APIReply(
                status: answer.status, headers: answer.headers.map { APIReply.Header($0.name, $0.value) },
                content: .bytes([UInt8](answer.body)))
        }
    }
}

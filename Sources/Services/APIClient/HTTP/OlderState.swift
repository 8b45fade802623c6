import APIDocuments
import NIOHTTP1

/// The state that one server had while there was no Server Pool Master. Nobody confirmed that it is the newest.
package struct OlderState: Hashable, Sendable {
    /// The server's name, or its address if the name is unknown.
    package let server: String
    /// The greatest possible age. Nil if the server has found no master since its start.
    package let age: Duration?

    package init(server: String, age: Duration?) {
        self.server = server
        self.age = age
    }

    /// One line for the user.
    package var sentence: String {
        let told =
            age.map { " and is \(Self.text(of: $0)) old." } ?? ". It may be out of date, and may show changes that were never confirmed."
        return "No Server Pool Master can be reached. This output comes from server \(server)\(told)"
    }

    private static func text(of age: Duration) -> String {
        let seconds = age.components.seconds
        switch seconds {
        case ..<120: return "\(seconds) s"
        case ..<7_200: return "\(seconds / 60) min"
        case ..<172_800: return "\(seconds / 3_600) h"
        default: return "\(seconds / 86_400) days"
        }
    }
}

extension ClientRequest {
    /// The same read for the state that a server has, without a question to the master.
    var forOlderState: ClientRequest {
        var request = self
        request.path += (path.contains("?") ? "&" : "?") + "consistency=stale"
        return request
    }
}

// Without a Server Pool Master, each server can still show the state that it has.
extension FailoverClient {
    /// Reads the state that these servers have. If several answer, the youngest state counts. The following reads use the same server, so
    /// that their answers fit together.
    ///
    /// - Returns: nil if the request needs the newest state, if no server answers, or if one of them knows a master again.
    func readOlderState(_ request: ClientRequest, of addresses: [NetworkAddress]) async throws(ClientError) -> ClientResponse? {
        guard let report = request.onOlderState else { return nil }
        olderSource = nil
        var youngest: (address: NetworkAddress, response: ClientResponse, age: Duration?)?
        for address in addresses {
            let response: ClientResponse
            do throws(AttemptFailure) {
                response = try await attempt(request.forOlderState, at: address)
            } catch {
                guard error != .cancelled else { throw .cancelled }
                continue
            }
            // A gateway error is about another server, such as that of a console. It is better than no answer.
            guard response.status < 500 || response.status == 502 else { continue }
            guard !Self.knowsMaster(response.headers) else { return nil }
            let age = Self.age(in: response.headers)
            guard youngest == nil || Self.isYounger(age, than: youngest?.age) else { continue }
            youngest = (address, response, age)
        }
        guard let (address, response, age) = youngest else { return nil }
        olderSource = address
        report(OlderState(server: name(of: address), age: age))
        // This also turns a refusal into an error, for example because the object does not exist.
        var verdict = Attempts(request, timeout: .zero)
        return try verdict.judge(response, from: address)
    }

    /// Opens a stream from the first of these servers that answers.
    ///
    /// - Returns: nil in the same cases as `readOlderState`.
    func openOlderState(
        _ request: ClientRequest, of addresses: [NetworkAddress]
    ) async throws(ClientError) -> (HTTPResponseHead, HTTPConnection)? {
        guard let report = request.onOlderState else { return nil }
        for address in addresses {
            do throws(AttemptFailure) {
                let connection = try await HTTPConnection.open(address, tls: context(for: address), limits: limits, group: group)
                let head = try await connection.begin(requestHead(request.forOlderState, address))
                guard head.status.code == 200 else { continue }
                guard !Self.knowsMaster(head.headers) else { return nil }
                report(OlderState(server: name(of: address), age: Self.age(in: head.headers)))
                return (head, connection)
            } catch {
                guard error != .cancelled else { throw .cancelled }
            }
        }
        return nil
    }

    private func name(of address: NetworkAddress) -> String {
        servers.file?.servers.first { NetworkAddress($0.query) == address }?.name ?? address.description
    }

    private static func knowsMaster(_ headers: HTTPHeaders) -> Bool { !(headers.first(name: APIHeader.master) ?? "").isEmpty }

    private static func age(in headers: HTTPHeaders) -> Duration? {
        headers.first(name: APIHeader.age).flatMap { Int64($0) }.map { Duration.milliseconds($0) }
    }

    /// Whether an age is known and less than the other one. An unknown age counts as the greatest.
    private static func isYounger(_ age: Duration?, than other: Duration?) -> Bool {
        guard let age else { return false }
        return other.map { age < $0 } ?? true
    }
}

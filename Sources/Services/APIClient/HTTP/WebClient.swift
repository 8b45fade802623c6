import APIDocuments
package import FoundationEssentials
package import NIOCore
import NIOHTTP1
import OpenSSLTransport

/// Sends single requests to web servers outside the pool. It follows no redirects, and sends nothing about the pool.
package actor WebClient {
    /// The reason why a request failed, as part of a sentence.
    package struct Failure: Error, Hashable, Sendable {
        /// Only a `temporary` failure can end without a change of the settings.
        package enum Kind: Hashable, Sendable { case temporary, untrusted, authoritiesUnreadable }

        package let cause: String
        package let kind: Kind

        init(_ error: any Error) {
            cause = ConnectionFailureText.text(of: error)
            switch error {
            case AttemptFailure.untrusted: kind = .untrusted
            case TLSError.authoritiesUnreadable: kind = .authoritiesUnreadable
            default: kind = .temporary
            }
        }
    }

    private let authorities: String?
    private let limits: ClientLimits
    private let group: any EventLoopGroup
    /// The TLS context of each host. Reading the system's authorities takes many milliseconds.
    private var contexts: [String: TLSContext] = [:]

    /// - Parameter authorities: the PEM file with the trusted authorities; nil for those of this system.
    package init(authorities: String?, limits: ClientLimits, group: any EventLoopGroup) {
        self.authorities = authorities
        self.limits = limits
        self.group = group
    }

    /// Sends a request and reads the complete answer, whatever its status is.
    ///
    /// - Parameters:
    ///   - form: the body of a POST, as `application/x-www-form-urlencoded`; nil for a GET.
    ///   - authorization: the value of the header; nil for none.
    package func send(
        to address: WebAddress, form: String? = nil, authorization: String? = nil
    ) async throws(Failure) -> (status: Int, body: Data) {
        do {
            let connection = try await HTTPConnection.open(address.server, tls: try context(for: address), limits: limits, group: group)
            var headers: HTTPHeaders = [
                "Host": address.host, "Accept": "application/json", "User-Agent": "ovm", "Connection": "close",
            ]
            if let authorization { headers.add(name: "Authorization", value: authorization) }
            if let form {
                headers.add(name: "Content-Type", value: "application/x-www-form-urlencoded")
                headers.add(name: "Content-Length", value: String(form.utf8.count))
            }
            let head = HTTPRequestHead(version: .http1_1, method: form == nil ? .GET : .POST, uri: address.target, headers: headers)
            let (answer, body) = try await connection.exchange(head, body: form.map { ByteBuffer(string: $0) }, limits: limits)
            return (Int(answer.status.code), body)
        } catch {
            throw Failure(error)
        }
    }
    private func context(for address: WebAddress) throws(TLSError) -> TLSContext? {
        guard address.isEncrypted else { return nil }
        let host = address.server.host
        if let known = contexts[host] { return known }
        let context = try TLSContext(.website(host: host, authorities: authorities))
        contexts[host] = context
        return context
    }
}

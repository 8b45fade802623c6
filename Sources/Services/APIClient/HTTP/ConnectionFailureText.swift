import Glibc
import NIOCore
import NIOPosix
import OpenSSLTransport

/// Describes a network error as part of a sentence.
enum ConnectionFailureText {
    static func text(of error: any Error) -> String {
        switch error {
        case let error as TLSError: error.clause
        case let error as NIOConnectionError: text(of: error)
        case let error as IOError: String(cString: strerror(error.errnoCode))
        case ChannelError.connectTimeout: "no answer arrived in time"
        case let failure as AttemptFailure: text(of: failure)
        default: "\(error)"
        }
    }

    /// Whether a connection failed because its host name has no address.
    static func isUnresolvedHost(_ error: any Error) -> Bool {
        guard let error = error as? NIOConnectionError, error.connectionErrors.isEmpty else { return false }
        return error.dnsAError != nil || error.dnsAAAAError != nil
    }

    private static func text(of failure: AttemptFailure) -> String {
        switch failure {
        case .notSent(let cause), .unresolved(let cause), .untrusted(let cause), .lost(let cause): cause
        case .tooLarge(let limit): "the answer is longer than \(limit) bytes"
        case .cancelled: "the request was cancelled"
        }
    }

    private static func text(of error: NIOConnectionError) -> String {
        if let first = error.connectionErrors.first { return text(of: first.error) }
        return isUnresolvedHost(error) ? "the host name \(error.host) cannot be resolved" : "the connection failed"
    }
}

import Foundation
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

    private static func text(of failure: AttemptFailure) -> String {
        switch failure {
        case .notSent(let cause), .untrusted(let cause), .lost(let cause): cause
        case .tooLarge(let limit): "the answer is longer than \(limit) bytes"
        case .cancelled: "the request was cancelled"
        }
    }

    private static func text(of error: NIOConnectionError) -> String {
        if let first = error.connectionErrors.first { return text(of: first.error) }
        return error.dnsAError == nil && error.dnsAAAAError == nil ? "the connection failed" : "the host name \(error.host) is unknown"
    }
}

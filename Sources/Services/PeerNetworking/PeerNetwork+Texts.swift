import Glibc
import NIOCore
import NIOPosix
import OpenSSLTransport

/// Reading addresses, and describing errors.
extension PeerNetwork {
    /// Splits `HOST:PORT` or `[ADDRESS]:PORT`. Returns nil for any other text.
    static func hostAndPort(_ address: String) -> (String, Int)? {
        guard let colon = address.lastIndex(of: ":"), let port = Int(address[address.index(after: colon)...]) else { return nil }
        var host = address[..<colon]
        if host.hasPrefix("["), host.hasSuffix("]") { host = host.dropFirst().dropLast() }
        guard !host.isEmpty, (1...65_535).contains(port) else { return nil }
        return (String(host), port)
    }

    /// Describes an error as a part of a sentence.
    static func describe(_ error: any Error) -> String {
        switch error {
        case let error as TLSError: error.clause
        case let error as PeerRefusal: error.message
        case let error as NIOConnectionError:
            if let first = error.connectionErrors.first {
                describe(first.error)
            } else {
                "the name \(error.host) could not be resolved"
            }
        case let error as IOError: String(cString: strerror(error.errnoCode))
        case ChannelError.connectTimeout: "the server did not answer in time"
        default: "\(error)"
        }
    }

    /// Returns what failed and why, in whole sentences. A colon introduces only the literal message of the system or of a library.
    ///
    /// - Parameter failure: a sentence without its full stop.
    static func explain(_ failure: String, _ error: any Error) -> String {
        if let first = (error as? NIOConnectionError)?.connectionErrors.first { return explain(failure, first.error) }
        switch error {
        case TLSError.truncated: return "\(failure). Check the servers with `ovm server ls`."
        case is TLSError, is PeerRefusal, is NIOConnectionError, ChannelError.connectTimeout:
            return "\(failure). \(sentence(describe(error)))"
        default: return "\(failure): \(describe(error))."
        }
    }

    /// Makes a sentence of a cause that has no capital letter and no full stop.
    static func sentence(_ cause: String) -> String {
        "\(cause.prefix(1).uppercased())\(cause.dropFirst())\(cause.hasSuffix(".") ? "" : ".")"
    }
}

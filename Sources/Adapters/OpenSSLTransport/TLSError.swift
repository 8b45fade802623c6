internal import COpenSSL

/// The reason why a connection failed or ended.
package enum TLSError: Error, Hashable, Sendable, CustomStringConvertible {
    /// This end rejected the peer's certificate.
    case certificateRefused(CertificateRefusal)
    /// The peer ended the connection with an alert (RFC 8446 section 6). Alerts 42 to 48, 113 and 116 are about our certificate.
    case alertReceived(TLSAlert)
    /// The handshake failed for another reason. The peer does not use TLS, or has no version or cipher in common with us.
    case handshakeFailed(queue: [OpenSSLFailure])
    /// The handshake exceeded this time limit.
    case handshakeTimedOut(after: Duration)
    /// The peer closed the connection during the handshake.
    case closedDuringHandshake
    /// The connection ended without the peer's `close_notify`. The last data may be incomplete.
    case truncated
    /// The peer sent invalid data after the handshake.
    case protocolViolated(queue: [OpenSSLFailure])
    /// More than `limit` bytes were waiting in this process.
    case tooMuchBuffered(limit: Int)
    /// The configuration cannot be used.
    case configurationRefused(CertificateError)
    /// The PEM file with the authorities for a web server cannot be loaded. `cause` has whole sentences.
    case authoritiesUnreadable(cause: String)
    /// OpenSSL failed during `operation`. The causes include a lack of memory and a certificate that OpenSSL finds too weak.
    case libraryFailed(operation: String, queue: [OpenSSLFailure])

    /// One sentence for the cause and one for what to do.
    package var message: String {
        switch self {
        case .certificateRefused(let refusal):
            refusal.message
        case .alertReceived(let alert) where alert.isAboutCertificate:
            """
            The other side refused our certificate (\(alert)). Check with `ovm server ls` that both servers are still members of the pool. \
            Also compare their clocks.
            """
        case .alertReceived(let alert):
            "The other side reported an error (\(alert)). The log on that side may show the cause."
        case .handshakeFailed(let queue):
            "The TLS handshake failed\(queue.clause). Check that the client uses the right port and the same TLS version as the server."
        case .handshakeTimedOut(let time):
            "The other side did not finish the TLS handshake within \(time). Check the network and the agent on the other side."
        case .closedDuringHandshake:
            "The other side closed the connection during the TLS handshake. The log on that side may show the cause."
        case .truncated:
            "The connection was closed unexpectedly."
        case .protocolViolated(let queue):
            "Invalid TLS data arrived\(queue.clause). A proxy or faulty network hardware can cause this."
        case .tooMuchBuffered(let limit):
            """
            The TLS connection was closed, because more than \(limit) received bytes were waiting to be processed. The receiving side may \
            be overloaded.
            """
        case .configurationRefused(let error):
            error.message
        case .authoritiesUnreadable(let cause):
            "The setting `authorities` in sso.json names no usable PEM file. \(cause)"
        case .libraryFailed(let operation, let queue):
            "OpenSSL failed while \(operation)\(queue.clause)."
        }
    }

    package var description: String { message }

    /// The message without its last full stop, to be part of another sentence.
    package var clause: String { message.hasSuffix(".") ? String(message.dropLast()) : message }
}

/// A TLS alert and its number (RFC 8446 section 6).
package struct TLSAlert: Hashable, Sendable, CustomStringConvertible {
    /// The number on the wire, such as 48 for `unknown_ca`.
    package let number: UInt8

    /// Creates an alert from its number on the wire.
    package init(number: UInt8) { self.number = number }

    /// Whether the alert is about our certificate. These are the alerts from bad_certificate to unknown_ca (42 to 48),
    /// bad_certificate_status_response (113) and certificate_required (116). OpenSSL uses handshake_failure (40) if the application rejects
    /// a certificate.
    package var isAboutCertificate: Bool { number == 40 || (42...48).contains(number) || number == 113 || number == 116 }

    package var description: String { "TLS alert \(number), \(String(cString: SSL_alert_desc_string_long(Int32(number))))" }
}

extension TLSError {
    /// The offset that OpenSSL adds to the alert's number to form the reason (`SSL_AD_REASON_OFFSET`).
    private static let alertReasonOffset: Int32 = SSL_AD_REASON_OFFSET

    /// Returns the error for a failed handshake.
    static func handshake(refusal: CertificateRefusal?, queue: [OpenSSLFailure]) -> TLSError {
        if let refusal { return .certificateRefused(refusal) }
        if let alert = alert(in: queue) { return .alertReceived(alert) }
        if queue.contains(where: { $0.reason == SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE }) { return .certificateRefused(.notPresented) }
        if queue.contains(where: { $0.reason == SSL_R_UNEXPECTED_EOF_WHILE_READING }) { return .closedDuringHandshake }
        return .handshakeFailed(queue: queue)
    }

    /// Returns the error for a failure after the handshake.
    static func connection(queue: [OpenSSLFailure]) -> TLSError {
        alert(in: queue).map(TLSError.alertReceived) ?? .protocolViolated(queue: queue)
    }

    private static func alert(in queue: [OpenSSLFailure]) -> TLSAlert? {
        queue.lazy.compactMap { UInt8(exactly: $0.reason - alertReasonOffset).map(TLSAlert.init(number:)) }.first
    }
}

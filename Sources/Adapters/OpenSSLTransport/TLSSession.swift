internal import COpenSSL
internal import NIOCore

/// One TLS connection in OpenSSL, between two memory BIOs. It performs no I/O itself.
///
/// Use it on one event loop only. All connections of a thread share one error queue. So each call clears the queue first, and reads its
/// result before other code can run.
final class TLSSession {
    /// The result of a call to OpenSSL.
    enum Outcome {
        /// Success. The count is in bytes.
        case done(Int)
        /// OpenSSL needs more data from the peer.
        case needsInput
        /// The peer sent `close_notify`.
        case peerFinished
        /// The call failed. The session cannot be used any more.
        case failed(queue: [OpenSSLFailure])
    }

    let context: TLSContext
    /// The reason for rejecting the peer. The verifier sets it during the handshake.
    var refusal: CertificateRefusal?
    /// The identity of the peer. The verifier sets it during the handshake.
    var peer: PeerIdentity?

    private let handle: OpaquePointer
    // `handle` owns both and frees them.
    private let fromNetwork: OpaquePointer
    private let toNetwork: OpaquePointer

    init(context: TLSContext, side: TLSSide) throws(TLSError) {
        ERR_clear_error()
        guard let handle = SSL_new(context.handle) else {
            throw .libraryFailed(operation: "making a TLS session", queue: OpenSSLFailure.takeQueue())
        }
        guard let fromNetwork = BIO_new(BIO_s_mem()), let toNetwork = BIO_new(BIO_s_mem()) else {
            SSL_free(handle)
            throw .libraryFailed(operation: "making a memory buffer", queue: OpenSSLFailure.takeQueue())
        }
        // An empty buffer means "try again later", not the end of the connection.
        _ = ovm_BIO_set_mem_eof_return(fromNetwork, -1)
        _ = ovm_BIO_set_mem_eof_return(toNetwork, -1)
        SSL_set_bio(handle, fromNetwork, toNetwork)
        // One web server can have several certificates, and chooses by this name. An IP address is not allowed here (RFC 6066 §3).
        if case .website(let host, _) = context.configuration.trust, host.contains(where: \.isLetter), !host.contains(":") {
            _ = ovm_SSL_set_tlsext_host_name(handle, host)
        }
        if case .anyServer = context.configuration.trust { _ = ovm_SSL_set_tlsext_host_name(handle, TLSContext.holderName) }
        switch side {
        case .accepting: SSL_set_accept_state(handle)
        case .connecting: SSL_set_connect_state(handle)
        }
        self.context = context
        self.handle = handle
        self.fromNetwork = fromNetwork
        self.toNetwork = toNetwork
        SSL_set_ex_data(handle, 0, Unmanaged.passUnretained(self).toOpaque())
    }

    deinit { SSL_free(handle) }

    /// Returns the session that belongs to an SSL handle. OpenSSL's callbacks need it, and they run only during our own calls.
    static func session(of ssl: OpaquePointer) -> TLSSession? {
        SSL_get_ex_data(ssl, 0).map { Unmanaged<TLSSession>.fromOpaque($0).takeUnretainedValue() }
    }

    /// The negotiated version, in OpenSSL's form.
    var version: String { String(cString: SSL_get_version(handle)) }

    /// The number of bytes from the network that OpenSSL has not read yet.
    var unreadCount: Int { BIO_ctrl_pending(fromNetwork) }
    /// Whether there may be more decrypted bytes, or more records to decrypt.
    var mayHaveMore: Bool { SSL_pending(handle) > 0 || unreadCount > 0 }
    /// The number of bytes for the network that are not taken yet.
    var unsentCount: Int { BIO_ctrl_pending(toNetwork) }

    func shakeHands() -> Outcome {
        ERR_clear_error()
        return outcome(of: SSL_do_handshake(handle))
    }

    /// Passes data from the network to OpenSSL. Returns false if there is not enough memory.
    func receive(_ bytes: ByteBuffer) -> Bool {
        bytes.withUnsafeReadableBytes { source in
            source.isEmpty || BIO_write(fromNetwork, source.baseAddress, Int32(source.count)) == Int32(source.count)
        }
    }

    /// Decrypts available data into `target`, up to its size.
    func decrypt(into target: UnsafeMutableRawBufferPointer) -> Outcome {
        ERR_clear_error()
        return outcome(of: SSL_read(handle, target.baseAddress, Int32(clamping: target.count)))
    }

    /// Encrypts all of `source`. A memory BIO accepts everything, so there are no partial writes.
    func encrypt(_ source: UnsafeRawBufferPointer) -> Outcome {
        ERR_clear_error()
        return outcome(of: SSL_write(handle, source.baseAddress, Int32(source.count)))
    }

    /// Returns and removes the bytes that have to be sent.
    func takeUnsent(allocator: ByteBufferAllocator) -> ByteBuffer? {
        let count = unsentCount
        guard count > 0 else { return nil }
        var buffer = allocator.buffer(capacity: count)
        buffer.writeWithUnsafeMutableBytes(minimumWritableBytes: count) { target in
            Int(max(0, BIO_read(toNetwork, target.baseAddress, Int32(count))))
        }
        return buffer
    }

    /// Prepares `close_notify`. Do not call this after a failure.
    func finish() {
        ERR_clear_error()
        SSL_shutdown(handle)
        ERR_clear_error()
    }

    /// Changes the key for sent data with the next write (RFC 8446 section 4.6.3). TLS 1.2 has no such function.
    func changeKey() {
        ERR_clear_error()
        if SSL_version(handle) == TLS1_3_VERSION { SSL_key_update(handle, SSL_KEY_UPDATE_NOT_REQUESTED) }
        ERR_clear_error()
    }

    private func outcome(of result: Int32) -> Outcome {
        if result > 0 { return .done(Int(result)) }
        switch SSL_get_error(handle, result) {
        case SSL_ERROR_WANT_READ, SSL_ERROR_WANT_WRITE: return .needsInput
        case SSL_ERROR_ZERO_RETURN: return .peerFinished
        default: return .failed(queue: OpenSSLFailure.takeQueue())
        }
    }
}

internal import COpenSSL

/// The settings of OpenSSL for the whole process.
package enum OpenSSLLibrary {
    /// Keeps OpenSSL from freeing its locks when the program exits. An event loop may still close a connection then, and would crash.
    ///
    /// Call this before any other use of OpenSSL. If it fails, that use reports the error.
    package static func disableCleanupAtExit() { _ = OPENSSL_init_crypto(UInt64(OPENSSL_INIT_NO_ATEXIT), nil) }
}

package import PoolModel

/// Creates the pool's certificate authorities, and issues this server's certificate with them.
package protocol AuthorityPort: Sendable {
    /// Creates a new authority. Nil if that failed; the reason is in the agent's log.
    func makeAuthority() async -> PoolAuthority?
    /// Issues this server's certificate with this authority from now on, also after a restart. Failures are retried automatically.
    func useAuthority(_ authority: PoolAuthority) async

    /// Shows this certificate of the organisation on the query port from now on. Nil for none.
    func useCertificate(_ certificate: WebCertificate?) async
}

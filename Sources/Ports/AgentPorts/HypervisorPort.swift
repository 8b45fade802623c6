package import AgentCore
package import PoolModel

/// The hypervisor of this server.
package protocol HypervisorPort: Sendable {
    /// Lists all domains except Domain-0.
    func listDomains() async throws(HypervisorError) -> [DomainReport]

    /// Carries out an operation to its end. Many operations may run at the same time. Sending or receiving a domain needs a stream, and
    /// fails here.
    func perform(_ operation: DomainOperation) async -> DomainOperationResult

    /// Carries out `.sendDomain`: writes the domain's memory to a stream, then suspends its guest. The caller marks the end of the bytes,
    /// and closes the stream.
    ///
    /// A failed write ends the operation soon. The domain then stays running or suspended, as it is. A suspended guest is never resumed
    /// here.
    ///
    /// A `MigrationPacer` steers the transfer. The guest has its own cap again at the end, and the stream has got its pause.
    func send(_ domain: UInt32, _ transfer: DomainTransfer, to stream: any TransferStream) async -> DomainOperationResult

    /// Carries out `.receiveDomain`: builds a domain from a stream, and leaves it paused. The caller closes the stream.
    func receive(
        _ specification: DomainSpecification, _ transfer: DomainTransfer, from stream: any TransferStream
    ) async -> DomainOperationResult

    /// Reads the present resources and features of this server.
    func facts() async throws(HypervisorError) -> ServerFacts

    /// Reads which service would start domains without the pool at the next boot. Nil if none is enabled.
    func domainRestorer() async -> DomainRestorer?

    /// Reads the resources that the domains of pools have used on this server.
    ///
    /// Monitoring waits for this call. So it ends within a few seconds, and also when its task is cancelled. No other call waits for it.
    func usage() async throws(HypervisorError) -> [DomainUsage]

    /// Identifies this boot of the server. Another value proves that all domains of the former boot are gone.
    func bootIdentifier() async throws(HypervisorError) -> UniqueIdentifier

    /// Identifies the mainboard (SMBIOS), with the same value at every boot. Nil if the firmware has no usable identifier.
    func hardwareIdentifier() async throws(HypervisorError) -> UniqueIdentifier?

    /// Yields when domains may have changed. It may miss changes, because the agent also polls. It ends when the hypervisor is gone for
    /// good.
    func changes() -> AsyncStream<Void>
}

/// The reason why the hypervisor gave no answer.
package enum HypervisorError: Error, Hashable, Sendable {
    /// The hypervisor cannot be reached. `reason` says what failed and why, in whole sentences. `advice` is nil if no advice fits.
    case unreachable(reason: String, advice: String? = nil)
    /// The answer of a simulated host was invalid.
    case invalidAnswer(reason: String)

    /// The failure, in whole sentences and without advice.
    package var cause: String {
        switch self {
        case .unreachable(let reason, _): reason
        case .invalidAnswer(let reason): "The simulated host's answer is invalid, because \(reason)."
        }
    }

    /// The cause, then the advice.
    package var message: String {
        switch self {
        case .unreachable(let reason, let advice): advice.map { "\(reason) \($0)" } ?? reason
        case .invalidAnswer: "\(cause) Check that the agent and `ovm simulated-host` have the same version."
        }
    }
}

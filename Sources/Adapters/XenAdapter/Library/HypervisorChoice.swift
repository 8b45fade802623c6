package import ServerEnvironment

/// The hypervisor that a server uses, with the reason for the choice.
package struct HypervisorChoice: Hashable, Sendable {
    package let kind: HypervisorKind
    /// The reason as a sentence for the operator.
    package let reason: String

    /// Chooses the hypervisor.
    ///
    /// - Parameters:
    ///   - asked: the operator's choice. Nil means Xen.
    ///   - probe: asks Xen for its version.
    /// - Throws: the reason why Xen cannot be used. A simulated server is never chosen silently.
    package init(asked: HypervisorKind?, probe: () throws(XenUnavailable) -> String = Self.probe) throws(HypervisorRefusal) {
        if asked == .simulated {
            kind = .simulated
            reason = "The hypervisor is simulated, as requested. No real virtual machine runs."
            return
        }
        if asked == .witness {
            kind = .witness
            reason = "This server is a witness, as requested. It runs no virtual machines, and the pool decides whether it votes."
            return
        }
        let version: String
        do throws(XenUnavailable) { version = try probe() } catch { throw HypervisorRefusal(reason: error) }
        kind = .xen
        reason =
            asked == nil ? "This server runs Xen \(version)." : "The hypervisor is Xen \(version), as requested."
    }

    /// Asks Xen for its version. Blocks until Xen answers.
    package static func probe() throws(XenUnavailable) -> String {
        try XenPresence.version(of: XenPresence.open())
    }
}

/// The reason why a server cannot use Xen.
package struct HypervisorRefusal: Error, Hashable, Sendable {
    package let reason: XenUnavailable

    package init(reason: XenUnavailable) { self.reason = reason }

    /// The cause and the solution, one sentence each.
    package var message: String {
        let remedy = reason.remedy.hasSuffix(".") ? String(reason.remedy.dropLast()) : reason.remedy
        return "\(reason.cause) \(remedy). For a test server without real virtual machines, use --hypervisor simulated."
    }
}

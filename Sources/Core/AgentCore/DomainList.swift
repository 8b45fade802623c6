import PoolModel

/// The newest listing of the domains on this server.
struct DomainList: Sendable {
    /// The listed domains. Nil before the first answer.
    private(set) var domains: [DomainReport]?
    /// The number of the newest listing that was answered.
    private(set) var answered: UInt64 = 0
    private var asked: UInt64 = 0
    private var isListing = false
    private var listedAt: MonotonicInstant?
    /// Whether another listing must follow the present one.
    private var isWanted = false
    /// Whether the hypervisor's silence has been logged.
    private var isSilent = false

    /// The number of the next listing.
    var next: UInt64 { asked + 1 }

    mutating func request(_ effects: inout [AgentEffect]) {
        guard !isListing else {
            isWanted = true
            return
        }
        isListing = true
        isWanted = false
        asked += 1
        effects.append(.listDomains(number: asked))
    }

    /// Lists the domains regularly, because not every change is announced.
    mutating func keep(at now: MonotonicInstant, every interval: Duration, _ effects: inout [AgentEffect]) {
        if let listedAt, now - listedAt < interval { return }
        if !isListing { request(&effects) }
    }

    /// Handles the answer to a listing.
    ///
    /// - Parameter found: the domains, or nil if the hypervisor did not answer.
    /// - Returns: whether there is a new list.
    mutating func listed(_ found: [DomainReport]?, number: UInt64, at now: MonotonicInstant, _ effects: inout [AgentEffect]) -> Bool {
        guard number == asked else { return false }
        isListing = false
        listedAt = now
        if let found {
            domains = found
            answered = number
            isSilent = false
        } else if !isSilent {
            isSilent = true
            effects.append(
                .notice(
                    .error, .domainsNotListed))
        }
        if isWanted { request(&effects) }
        return found != nil
    }
}

package import Leases

/// The server as the lease holder sees it. The calls block, and come from one thread. None may wait for storage or for the agent.
package protocol HolderHost: AnyObject {
    /// The holder's process performs `stopStorageJobs` itself.
    func perform(_ call: HostCall) -> HostAnswer

    /// Called once a second. `hasGuestNetwork` is false only if the guests have networks, and none of them has a link.
    func read() -> (hasWatchdog: Bool, hasGuestNetwork: Bool)
}

package import NetworkPorts
package import PoolModel
import Synchronization
import SystemBasics

/// The networks of a server, made of Linux bridges, VLAN, VXLAN and WireGuard devices, and nftables.
package final class LinuxNetworks: NetworkPort {
    /// No path may contain a single quote.
    package struct Paths: Sendable {
        /// /run forbids programs.
        package var script = "/var/lib/xen/ovm-vif"
        package var rules = "/run/xen/ovm-ports"
        package var dhcp = DHCPFiles.folder
        package var tunnelKey: String = "/var/lib/ovm/tunnel.key"
        package var tunnelFault: String = TunnelPlan.faultFile
        package var bridgeScript = "/etc/xen/scripts/vif-bridge"
        /// The folders with `ip`, `nft`, `wg` and the programs of xenstore.
        package var programs = ["/usr/sbin", "/usr/bin", "/sbin", "/bin", "/usr/local/sbin", "/usr/local/bin"]

        package init() {}
    }

    private struct Tunnels: Sendable {
        var resolver: PeerResolver
        var wireGuard: WireGuardDevice
    }

    private let paths: Paths
    private let barrier: DeviceModelBarrier?
    private let enterThread: @Sendable () -> Void
    // Each duty has its own lock, so the start of a machine waits neither for DNS nor for xenstore.
    private let tunnels: Mutex<Tunnels>
    private let filters: Mutex<PortFilters>
    private let observer: Mutex<PortObserver>
    private let dhcp: Mutex<DHCPServices>

    /// - Parameters:
    ///   - deviceModelUsers: the users that may open no connection. Nil on a server without Xen.
    ///   - grace: how long a stored filter stays although no list has it.
    ///   - readingPause: the time between two readings of the addresses and counters of the ports. A dnsmasq counts as
    ///     hanging if a request waits for it twice as long. The handshakes of the tunnels are read after four such pauses.
    ///   - enterThread: runs first on each thread. A test enters its network namespace there.
    package init(
        paths: Paths = Paths(), deviceModelUsers: ClosedRange<UInt32>? = nil, grace: Duration = .seconds(600),
        readingPause: Duration = .seconds(5), enterThread: @escaping @Sendable () -> Void = {}
    ) {
        self.paths = paths
        barrier = deviceModelUsers.map { DeviceModelBarrier(users: $0) }
        self.enterThread = enterThread
        let resolver: PeerResolver = PeerResolver(programs: Programs(folders: paths.programs))
        tunnels = Mutex(Tunnels(resolver: resolver, wireGuard: WireGuardDevice(paths: paths, pause: readingPause * 4)))
        filters = Mutex(PortFilters(paths: paths, grace: grace))
        observer = Mutex(PortObserver(programs: Programs(folders: paths.programs), pause: readingPause))
        dhcp = Mutex(DHCPServices(paths: paths, queuePause: readingPause * 2))
    }

    package var script: String? { paths.script }
    private var programs: Programs { Programs(folders: paths.programs) }

    package func keep(_ plan: NetworkPlan) async -> [NetworkState] {
        do {
            return try await onThread { () throws(NetworkError) in
                try self.tunnels.withLock { (tunnels) throws(NetworkError) in
                    var devices = try NetworkDevices(programs: self.programs)
                    return try devices.keep(plan, resolver: &tunnels.resolver, wireGuard: &tunnels.wireGuard)
                }
            }
        } catch { return plan.networks.map { _ in .failed(cause: error.message) } }
    }

    package func tunnelKey() async -> [UInt8]? {
        do {
            return try await onThread { () throws(NetworkError) -> [UInt8] in
                try self.tunnels.withLock { (tunnels) throws(NetworkError) in try tunnels.wireGuard.publicKey() }
            }
        } catch { return nil }
    }

    package func prepare(_ ports: [PortFilter]) async throws(NetworkError) {
        guard !ports.isEmpty else { return }
        try await onThread { () throws(NetworkError) in
            try self.filters.withLock { (filters) throws(NetworkError) in try filters.prepare(ports) }
        }
    }

    package func watch(_ ports: [PortFilter]) async throws(NetworkError) -> PortSurvey {
        try await onThread { () throws(NetworkError) in
            try self.observer.withLock { (observer) throws(NetworkError) in
                // This failure must not leave the ports open.
                var barrierFailure: NetworkError?
                do throws(NetworkError) { try self.barrier?.keep(with: self.programs) } catch { barrierFailure = error }
                let links = try LinkReader().links()
                let unhooked = ports.isEmpty ? [:] : observer.findUnhooked(in: links)
                let found = try self.filters.withLock { (filters) throws(NetworkError) in
                    try filters.watch(ports, links: links, unhooked: unhooked)
                }
                let filtered = found.ports.filter { $0.isFiltered }.map { $0.port }
                try self.dhcp.withLock { (dhcp) throws(NetworkError) in try dhcp.keep(ports, ports: filtered, links: links) }
                let listed = Set(ports.map(\.address))
                var survey = PortSurvey()
                survey.ports = try observer.observe(found.ports.filter { listed.contains($0.port.address) })
                try Self.addLeases(to: &survey, of: ports, at: filtered)
                survey.restored = found.restored
                survey.failure = found.failure ?? barrierFailure
                return survey
            }
        }
    }

    private static func addLeases(to survey: inout PortSurvey, of filters: [PortFilter], at ports: [PortFilters.Port]) throws(NetworkError)
    {
        var rules: [UInt64: LeaseRules] = [:]
        for filter in filters { rules[filter.address] = LeaseRules(filter) }
        guard !rules.isEmpty else { return }
        let tables: TableReader = try TableReader()
        let attached: [UInt64: [PortFilters.Port]] = Dictionary(grouping: ports, by: \.address)
        for index in survey.ports.indices {
            let address: UInt64 = survey.ports[index].address
            survey.ports[index].leased = try rules[address]?.learned(at: attached[address] ?? [], tables) ?? []
        }
    }

    package func announce(_ ports: [PortFilter]) async {
        // After a failure, the switches learn the new place from the guest's next frame.
        do { try await onThread { () throws(NetworkError) in try Broadcasts(programs: self.programs).announce(ports) } } catch {}
    }

    package func send(_ probe: NetworkProbe, in network: Network) async throws(NetworkError) {
        try await onThread { () throws(NetworkError) in try Broadcasts(programs: self.programs).send(probe, in: network) }
    }

    package func heard(_ addresses: [UInt64], in network: Network) async throws(NetworkError) -> [UInt64] {
        try await onThread { () throws(NetworkError) in try Broadcasts(programs: self.programs).heard(addresses, in: network) }
    }

    private func onThread<Value: Sendable>(_ work: @escaping @Sendable () throws(NetworkError) -> Value) async throws(NetworkError) -> Value
    {
        let result: Result<Value, NetworkError> = await withCheckedContinuation { continuation in
            let isStarted = SystemThread.start(name: "ovm-networks") {
                self.enterThread()
                continuation.resume(returning: Result(catching: work))
            }
            if !isStarted { continuation.resume(returning: .failure(NetworkError("The agent cannot start a thread. Free some memory."))) }
        }
        return try result.get()
    }
}

extension LinuxNetworks: AddressPort {
    package func probe(_ address: PoolAddress) async -> AddressFault? {
        do { return try await onThread { () throws(NetworkError) in try VirtualAddress(address).probe() } } catch { return .failed(error) }
    }

    package func hold(_ address: PoolAddress, announces: Bool) async -> AddressFault? {
        do {
            return try await onThread { () throws(NetworkError) in try VirtualAddress(address).hold(announces: announces) }
        } catch { return .failed(error) }
    }

    package func release(_ address: PoolAddress) async {
        // After a failure, the lifetime ends the address.
        do { try await onThread { () throws(NetworkError) in try VirtualAddress(address).release() } } catch {}
    }
}

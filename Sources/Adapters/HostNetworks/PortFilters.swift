import Glibc
import NetworkPorts
import PoolModel

/// The rule files, and the tables of the attached ports. The files and the kernel have the whole state: the fields only save work.
struct PortFilters {
    /// A port that is up, with the MAC address of its guest.
    struct Port: Hashable {
        let link: Link
        let address: UInt64

        var table: String { PortRules.prefix + link.name }
    }

    /// The number of ports in one transaction. Each start of `nft` reads the names of all tables, chains and sets.
    private static let batch = 128

    private let paths: LinuxNetworks.Paths
    private let programs: Programs
    private let grace: Duration
    private var stored: [UInt64: (filter: PortFilter?, stamp: String)] = [:]
    /// The stamp that the kernel had for each port, at this generation of nftables. The key is the index of the device.
    private var checked: (generation: UInt64?, stamps: [Int: String]) = (nil, [:])
    private var restored: Set<UInt64> = []

    init(paths: LinuxNetworks.Paths, grace: Duration) {
        self.paths = paths
        self.grace = grace
        programs = Programs(folders: paths.programs)
    }

    mutating func prepare(_ filters: [PortFilter]) throws(NetworkError) {
        try PortHook(paths: paths).install()
        // The new time of the file protects it from `forget`.
        for filter in filters { try store(filter) }
        let addresses = Set(filters.map(\.address))
        let links = try LinkReader().links()
        let ports = Self.ports(in: links, unhooked: [:]).filter { addresses.contains($0.address) }
        if let failure = try connect(ports, links).values.first { throw failure }
        if !ports.isEmpty, let failure = try update(ports).values.first { throw failure }
    }

    /// - Parameter unhooked: the MAC addresses of ports that came without the hook, by the index of the device.
    /// - Returns: the connected ports, the number of interfaces whose filter is back, and the failure of a single port.
    mutating func watch(_ filters: [PortFilter], links: Links, unhooked: [Int: UInt64]) throws(NetworkError) -> (
        ports: [(port: Port, isFiltered: Bool)], restored: Int, failure: NetworkError?
    ) {
        let files = Set(WholeFile.names(in: paths.rules).compactMap { $0.hasSuffix(".nft") ? UInt64(mac: $0.dropLast(4)) : nil })
        stored = stored.filter { files.contains($0.key) }
        // One failure must not leave the other ports open.
        var failure: NetworkError?
        var listed: Set<UInt64> = []
        for filter in filters where listed.insert(filter.address).inserted && stored[filter.address]?.filter != filter {
            do { try store(filter) } catch { failure = error }
        }
        let ports = Self.ports(in: links, unhooked: unhooked.filter { listed.contains($0.value) })
        let closed = try connect(ports, links)
        failure = failure ?? closed.values.first
        let connected = ports.filter { closed[$0.link.index] == nil }
        let failures = try update(connected)
        forget(files.subtracting(listed).subtracting(ports.map(\.address)))
        try deleteLeftovers(links)
        // A guest that reboots needs the script again.
        if !filters.isEmpty { try PortHook(paths: paths).install() }
        defer { restored = [] }
        return (connected.map { ($0, failures[$0.link.index] == nil) }, restored.count, failure)
    }

    private static func ports(in links: Links, unhooked: [Int: UInt64]) -> [Port] {
        links.all.filter { $0.isUp && $0.interface != nil }.compactMap { link in
            (link.guest?.address ?? unhooked[link.index]).map { Port(link: link, address: $0) }
        }
    }

    private func path(_ address: UInt64) -> String { "\(paths.rules)/\(address.macText).nft" }

    private mutating func store(_ filter: PortFilter) throws(NetworkError) {
        guard NetworkName(filter.bridge) != nil else {
            throw NetworkError("A filter has an invalid name of a bridge. Use 1 to 15 letters, digits, dots, hyphens and underscores.")
        }
        let rules = PortRules(filter: filter).rules
        try WholeFile.write(rules.text, to: path(filter.address), mode: 0o600)
        stored[filter.address] = (filter, rules.stamp)
    }

    private mutating func forget(_ addresses: Set<UInt64>) {
        for address in addresses {
            var status = stat()
            guard stat(path(address), &status) == 0, .seconds(abs(time(nil) - status.st_mtim.tv_sec)) >= grace else { continue }
            unlink(path(address))
            stored[address] = nil
        }
    }

    /// Gives each port its bridge and its VLAN devices. Returns the failures by the index of the device. Those ports must stay closed.
    private func connect(_ ports: [Port], _ earlier: Links) throws(NetworkError) -> [Int: NetworkError] {
        var failures: [Int: NetworkError] = [:]
        for port in ports where port.link.guest != nil {
            guard let filter = stored[port.address]?.filter, !PortWiring(port: port.link, filter: filter, links: earlier).isRight else {
                continue
            }
            // The hook may have been at work.
            let links = try LinkReader().links()
            guard let link = links[index: port.link.index], link.isUp else { continue }
            let wiring = PortWiring(port: link, filter: filter, links: links)
            guard !wiring.isRight else { continue }
            do { try wiring.repair(with: programs) } catch { failures[link.index] = error }
        }
        return failures
    }

    /// Loads the rules of each port that has other rules, or none. Returns the failures by the index of the device.
    private mutating func update(_ ports: [Port]) throws(NetworkError) -> [Int: NetworkError] {
        let tables = try TableReader()
        let generation = try tables.generation()
        if generation == nil || generation != checked.generation { checked = (generation, [:]) }
        var stale: [(port: Port, isMissing: Bool)] = []
        for port in ports {
            if stored[port.address] == nil, let text = WholeFile.read(path(port.address)) {
                stored[port.address] = (nil, StampedRules(stored: text).stamp)
            }
            guard let wanted = stored[port.address]?.stamp, checked.stamps[port.link.index] != wanted else { continue }
            var found = [try tables.stamp(table: port.table, chain: "out"), try tables.stamp(table: port.table, chain: "in")]
            let vlans = found == [wanted, wanted] ? stored[port.address]?.filter?.vlans : nil
            for tag in (vlans ?? [:]).keys {
                let table = "\(PortRules.prefix)\(PortWiring.stem(of: port.link)).\(tag)"
                for chain in ["out", "in"] { found.append(try tables.stamp(table: table, chain: chain)) }
            }
            if found.allSatisfy({ $0 == wanted }) {
                checked.stamps[port.link.index] = wanted
            } else {
                stale.append((port, found.contains(nil)))
            }
        }
        guard !stale.isEmpty else { return [:] }
        // The hook sets a port down before it deletes the table. So a port that is still up has lost its table in another way.
        let links = try LinkReader().links()
        stale.removeAll { links[$0.port.link.name]?.index != $0.port.link.index || links[$0.port.link.name]?.isUp != true }
        var failures: [Int: NetworkError] = [:]
        for start in stride(from: 0, to: stale.count, by: Self.batch) {
            let part = stale[start...].prefix(Self.batch).map(\.port)
            guard load(part, links) != nil else { continue }
            for port in part { failures[port.link.index] = load([port], links) }
        }
        restored.formUnion(
            stale.filter { $0.isMissing && $0.port.link.guest != nil && failures[$0.port.link.index] == nil }.map(\.port.address))
        return failures
    }

    /// A port that came without the hook also gets its alias here.
    private func load(_ ports: [Port], _ links: Links) -> NetworkError? {
        do {
            var rules = ""
            for port in ports {
                let text = WholeFile.read(path(port.address)) ?? ""
                rules += text.filling(PortRules.port, with: port.link.name).filling(PortRules.stem, with: PortWiring.stem(of: port.link))
            }
            try programs.load(rules)
            for port in ports where port.link.guest == nil {
                let alias = "ovm \(port.address.macText) \(links[index: port.link.master]?.name ?? "-")"
                try programs.run("ip", ["link", "set", "dev", port.link.name, "alias", alias])
            }
            return nil
        } catch { return error }
    }

    /// Deletes the tables of ports that have gone without the hook.
    private func deleteLeftovers(_ earlier: Links) throws(NetworkError) {
        let names = try TableReader().tables().filter { $0.hasPrefix(PortRules.prefix + "vif") }.map {
            String($0.dropFirst(PortRules.prefix.count))
        }
        guard names.contains(where: { earlier[$0] == nil }) else { return }
        // The hook may have attached a port in the meantime.
        let links = try LinkReader().links()
        let gone = names.filter { links[$0] == nil }
        if !gone.isEmpty { try programs.load(gone.map { Programs.deletion(of: "netdev \(PortRules.prefix)\($0)") }.joined()) }
    }
}

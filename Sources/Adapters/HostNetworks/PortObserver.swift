import NetworkPorts
import PoolModel

/// Collects the addresses that guests use or report, and the kinds of frames that their filters have dropped.
struct PortObserver {
    private static let reportPause = Duration.seconds(30)
    /// The limits for the programs of xenstore in one call, for each of the two purposes.
    private static let budget = (programs: 8, time: Duration.seconds(1))
    private static let reportedValues = 16

    private let programs: Programs
    private let pause: Duration
    private var lastReading: ContinuousClock.Instant?
    /// The key is the index of the device.
    private var readings: [Int: (seen: [IPAddress], dropped: [String])] = [:]
    private var unhooked: [Int: UInt64] = [:]
    private var asked: [Int: ContinuousClock.Instant] = [:]
    /// The key is the domain. The addresses are by the number of the interface.
    private var reports: [UInt32: (time: ContinuousClock.Instant, addresses: [UInt32: [IPAddress]])] = [:]

    init(programs: Programs, pause: Duration) {
        self.programs = programs
        self.pause = pause
    }

    /// Returns the MAC addresses of the ports that joined a bridge without the hook, by the index of the device.
    mutating func findUnhooked(in links: Links) -> [Int: UInt64] {
        let ports = links.all.filter { $0.master != 0 && $0.isUp && $0.alias.isEmpty && $0.interface != nil }
        let (indexes, start) = (Set(ports.map(\.index)), ContinuousClock.now)
        unhooked = unhooked.filter { indexes.contains($0.key) }
        asked = asked.filter { start - $0.value < Self.reportPause }
        for port in ports.filter({ unhooked[$0.index] == nil && asked[$0.index] == nil }).prefix(Self.budget.programs) {
            guard let (domain, number) = port.interface, .now - start < Self.budget.time else { break }
            // The guest cannot write to the folder of the backend.
            let text = programs.attempt("xenstore-read", ["backend/vif/\(domain)/\(number)/mac"], timeout: Self.budget.time)
            unhooked[port.index] = text.flatMap { UInt64(mac: $0.prefix(17)) }
            asked[port.index] = start
        }
        return unhooked
    }

    /// Returns one observation for each MAC address. An emulated card has two ports.
    mutating func observe(_ ports: [(port: PortFilters.Port, isFiltered: Bool)]) throws(NetworkError) -> [PortObservation] {
        if lastReading.map({ .now - $0 >= pause }) ?? true { try read(ports.map(\.port)) }
        readReports(of: Set(ports.compactMap { $0.port.link.interface?.domain }))
        return Dictionary(grouping: ports, by: \.port.address).sorted { $0.key < $1.key }.map { address, ports in
            let found = ports.compactMap { readings[$0.port.link.index] }
            let reported = ports.compactMap(\.port.link.interface).flatMap { reports[$0.domain]?.addresses[$0.number] ?? [] }
            var known: Set<IPAddress> = []
            let seen = (found.flatMap(\.seen).sorted() + reported).filter { $0.isUnicast && !$0.isLinkLocal && known.insert($0).inserted }
            return PortObservation(
                address: address, isFiltered: ports.allSatisfy(\.isFiltered), seen: seen.prefix(NetworkLimits.seenAddresses).sorted(),
                dropped: Forgery.allCases.filter { kind in found.contains { $0.dropped.contains(kind.rawValue) } })
        }
    }

    private mutating func read(_ ports: [PortFilters.Port]) throws(NetworkError) {
        let tables = try TableReader()
        let counters = try tables.usedCounters()
        var fresh: [Int: (seen: [IPAddress], dropped: [String])] = [:]
        for port in ports {
            let seen = try tables.addresses(table: port.table, set: "seen4") + tables.addresses(table: port.table, set: "seen6")
            // A silent guest keeps its last addresses, and a flush does not clear its record.
            let former = readings[port.link.index] ?? ([], [])
            fresh[port.link.index] = (seen.isEmpty ? former.seen : seen, Set(former.dropped + counters[port.table, default: []]).sorted())
        }
        (readings, lastReading) = (fresh, .now)
    }

    /// Reads the domains in turns, the one with the oldest report first.
    private mutating func readReports(of domains: Set<UInt32>) {
        let start = ContinuousClock.now
        reports = reports.filter { domains.contains($0.key) }
        let ages = domains.map { (domain: $0, age: reports[$0].map { start - $0.time } ?? .seconds(Int32.max)) }
        for (domain, _) in ages.filter({ $0.age >= Self.reportPause }).sorted(by: { $0.age > $1.age }).prefix(Self.budget.programs) {
            guard .now - start < Self.budget.time else { break }
            let text = programs.attempt("xenstore-ls", ["-f", "/local/domain/\(domain)/attr/vif"], timeout: Self.budget.time)
            reports[domain] = (start, Self.addresses(in: text ?? ""))
        }
    }

    /// Reads lines such as `/local/domain/3/attr/vif/0/ipv4/0 = "10.0.0.7"`. The guest has written the keys and the values.
    private static func addresses(in listing: String) -> [UInt32: [IPAddress]] {
        var found: [UInt32: [IPAddress]] = [:]
        for line in listing.utf8.split(separator: 10).prefix(512) where line.count < 128 {
            let parts = String(decoding: line, as: UTF8.self).split(separator: "\"")
            let path = parts.first?.split(separator: "/") ?? []
            guard parts.count == 2, path.count == 8, path[6] == "ipv4" || path[6] == "ipv6", let number = UInt32(path[5]),
                let address = IPAddress(parts[1]), found[number, default: []].count < reportedValues
            else { continue }
            found[number, default: []].append(address)
        }
        return found
    }
}

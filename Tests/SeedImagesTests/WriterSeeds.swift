import FoundationEssentials
import NetworkPorts
import PoolModel
import SeedImages
import Testing

/// Tests/System/CloudInit/writers.sh puts the cases into this folder, and gives each image to the programs of guests.
private let folder = ProcessInfo.processInfo.environment["OVM_WRITER_SEEDS"]

private struct WantedInterface: Decodable {
    let addresses: [String]?
    let dhcp: Bool?
    let mtu: Int?
    let servers: [String]?
    let search: [String]?
}

@Test("the images for `make test-all SUITES=cloud-writers` are written", .enabled(if: folder != nil))
func writeGuestSeedsForWriters() async throws {
    let folder = try #require(folder)
    let cases = try JSONDecoder().decode([String: [WantedInterface]].self, from: Data(contentsOf: URL(filePath: "\(folder)/writers.json")))

    for (name, interfaces) in cases {
        var seed = Seed(machine: UniqueIdentifier(high: 1, low: 1), hostName: "\(name).example.org", user: "alice")
        for (index, wanted) in interfaces.enumerated() {
            var interface = try Seed.Interface.sample(UInt64(index), wanted.addresses ?? [], usesDHCP: wanted.dhcp == true, mtu: wanted.mtu)
            interface.nameServers = (wanted.servers ?? []).compactMap { IPAddress($0) }
            interface.searchDomains = wanted.search ?? []
            seed.interfaces.append(interface)
        }
        seed.userData = Array("#!/bin/sh\necho run >>/var/runs\n".utf8)
        _ = try await SeedFolder(folder: "\(folder)/\(name)").write(seed)
        seed.userData = Array("#ps1\nexit\n".utf8)
        _ = try await SeedFolder(folder: "\(folder)/\(name)-windows").write(seed)
    }
}

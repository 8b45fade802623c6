import FoundationEssentials
import NetworkPorts
import PoolModel
import SeedImages
import Testing

/// Tests/System/CloudInit/test.sh puts keys and user data into this folder, and boots a guest with each image.
private let folder = ProcessInfo.processInfo.environment["OVM_GUEST_SEEDS"]

@Test("the images for `make test-all SUITES=cloud-init` are written", .enabled(if: folder != nil))
func writeGuestSeeds() async throws {
    let folder = try #require(folder)
    func bytes(_ name: String) throws -> [UInt8] { Array(try Data(contentsOf: URL(filePath: "\(folder)/\(name)"))) }
    func key(_ name: String) throws -> String { String(decoding: try bytes("\(name).pub").dropLast(), as: UTF8.self) }
    func write(_ seed: Seed, _ name: String) async throws { _ = try await SeedFolder(folder: "\(folder)/\(name)").write(seed) }

    var seed = Seed(machine: UniqueIdentifier(high: 1, low: 1), hostName: "no", user: "alice")
    seed.keys = [try key("one") + #" "], "local-hostname": "evil", 'x' $(reboot) \ "# + "\u{85}😀", try key("two")]
    seed.userData = try bytes("config")
    seed.interfaces = [
        try .sample(0, ["10.1.0.7/24 10.1.0.1", "fd00:1::7/64 fe80::1"], mtu: 1_400),
        try .sample(1, ["10.2.0.7/32 10.2.9.1", "fd00:2::7/64 fd00:9::1"], mtu: 9_000), try .sample(2), try .sample(3, usesDHCP: true),
    ]
    seed.interfaces[0].nameServers = [try #require(IPAddress("10.1.0.53"))]
    seed.interfaces[0].searchDomains = ["example.org"]
    try await write(seed, "first")

    seed.hostName = "shop.example.org"
    seed.user = "bob"
    seed.interfaces[0] = try .sample(0, ["10.1.0.8/24 10.1.0.1"], mtu: 1_300)
    try await write(seed, "settings")

    seed.keys = [try key("two"), try key("three")]
    seed.userData = try bytes("mime.gz")
    try await write(seed, "data")

    seed = Seed(machine: UniqueIdentifier(high: 2, low: 2), hostName: "clone", user: "bob")
    seed.keys = [try key("one")]
    seed.userData = try bytes("script")
    seed.interfaces = [try .sample(0x10, usesDHCP: true), try .sample(0x11, ["10.1.0.9/24 10.1.0.1"])]
    try await write(seed, "clone")
}

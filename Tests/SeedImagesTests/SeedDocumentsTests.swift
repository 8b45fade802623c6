import NetworkPorts
import PoolModel
import Testing

@testable import SeedImages

struct SeedDocumentsTests {
    private let seed = Seed(machine: UniqueIdentifier(high: 1, low: 2), hostName: "web", user: "alice")

    @Test("only the machine and the user data decide the instance's folder, and its formula never changes")
    func instance() {
        var changed = Seed(machine: seed.machine, hostName: "shop", user: "bob")
        changed.keys = ["ssh-ed25519 AAAA"]
        changed.interfaces = [Seed.Interface(address: 1)]

        #expect(SeedDocuments(changed).instance == SeedDocuments(seed).instance)
        changed.userData = Array("a".utf8)
        #expect(
            SeedDocuments(changed).instance == "00000000-0000-0001-0000-000000000002-af63dc4c8601ec8c" + String(repeating: "_", count: 32))
    }

    private func text(_ name: String, of seed: Seed) -> String {
        String(decoding: SeedDocuments(seed).files.first { $0.name == name }?.bytes ?? [], as: UTF8.self)
    }

    @Test("an own network-config is written unchanged, and gives only cloud-init a new ID", arguments: [false, true])
    func ownNetwork(isForWindows: Bool) {
        var former = seed
        former.isForWindows = isForWindows
        var changed = former
        changed.networkConfig = Array("version: 2".utf8)

        #expect(text("network-config", of: changed) == "version: 2")
        #expect((text("meta-data", of: changed) == text("meta-data", of: former)) == isForWindows)
        #expect(text("meta-data", of: changed).replacing("/", with: "_").contains(SeedDocuments(former).instance))
    }

    @Test("the first gateway for IPv6 is no route, and a second one is left out")
    func gateway6() throws {
        let config = NetworkConfig(interfaces: [try .sample(0, ["fd00:1::7/64 fe80::1"]), try .sample(1, ["fd00:2::7/64 fd00:2::1"])])

        let written = config.version2.text

        #expect(written.contains(#""gateway6": "fe80::1""#))
        #expect(!written.contains("routes") && !written.contains("fd00:2::1"))
    }

    @Test(
        "Ignition, Talos and cloudbase-init get version 1 of the network-config, and no boot hook",
        arguments: [#"{"ignition": {}}"#, "machine: {}\r\nversion: v1alpha1 # x\r\n", "#ps1_sysnative\n", "rem cmd\n"])
    func otherPrograms(userData: String) {
        var seed = seed
        seed.userData = Array(userData.utf8)

        #expect(text("network-config", of: seed) == #"{"config": [], "version": 1}"#)
        #expect(text("vendor-data", of: seed) == "#cloud-config\n{}")
    }

    @Test("a text cannot leave its quotes")
    func quoting() {
        #expect(YAML.string("a\"\\\n\r\u{85}é😀: #").text == #""a\"\\\n\U0000000d\U00000085\U000000e9\U0001f600: #""#)
    }

    @Test("the boot hook gets only the Base64 part of a key, and the user's name in quotes")
    func hook() {
        let material = "AAAA" + String(repeating: "b+/", count: 22)
        var seed = Seed(machine: seed.machine, hostName: "web", user: "a'; reboot")
        seed.keys = ["command=\"x AAAA y\" ssh-ed25519 \(material) '$(reboot)", "ssh-rsa \(material)'"]

        let lines = BootHook.script(for: seed, instance: "i").split(separator: "\n")

        #expect(lines[1...2] == [#"machine=\#(seed.machine) instance=i user='a'\''; reboot'"#, "keys='\(material)'"])
    }

    @Test(
        "the boot waits for fixed addresses and for DHCP on the first interface, and always for one interface",
        arguments: [("fdu", "+--"), ("dd", "+-"), ("uf", "-+"), ("u", "+"), ("ud", "+-"), ("df", "++")])
    func waiting(kinds: String, expected: String) throws {
        var seed = seed
        seed.interfaces = try kinds.map { try .sample(1, $0 == "f" ? ["10.0.0.7/24"] : [], usesDHCP: $0 == "d") }

        let entries = String(decoding: SeedDocuments(seed).files[1].bytes, as: UTF8.self).split(separator: "\"eth").dropFirst(2)

        #expect(String(entries.map { $0.contains("optional") ? "-" : "+" }) == expected)
    }
}

extension Seed.Interface {
    /// - Parameter addresses: texts of the form `ADDRESS/PREFIX` or `ADDRESS/PREFIX GATEWAY`.
    static func sample(_ number: UInt64, _ addresses: [String] = [], usesDHCP: Bool = false, mtu: Int? = nil) throws -> Self {
        // YAML reads such a MAC address as a number, unless it has quotes.
        var interface = Self(address: 0x1200_0000_0000 + number)
        interface.addresses = try addresses.map { text in
            let words = text.split(separator: " ")
            var address = try #require(StaticAddress(words[0]))
            address.gateway = words.dropFirst().first.flatMap { IPAddress($0) }
            return address
        }
        interface.usesDHCP = usesDHCP
        interface.mtu = mtu
        return interface
    }
}

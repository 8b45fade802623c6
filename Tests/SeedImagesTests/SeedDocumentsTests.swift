import NetworkPorts
import PoolModel
import Testing

@testable import SeedImages

struct SeedDocumentsTests {
    private let seed = Seed(machine: UniqueIdentifier(high: 1, low: 2), hostName: "web", user: "alice")

    @Test("only the machine and the user data decide the instance-id, and its formula never changes")
    func instance() {
        var changed = Seed(machine: seed.machine, hostName: "shop", user: "bob")
        changed.keys = ["ssh-ed25519 AAAA"]
        changed.interfaces = [Seed.Interface(address: 1)]

        #expect(SeedDocuments(changed).instance == SeedDocuments(seed).instance)
        changed.userData = Array("a".utf8)
        #expect(SeedDocuments(changed).instance == "00000000-0000-0001-0000-000000000002-af63dc4c8601ec8c")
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

        let entries = String(decoding: SeedDocuments(seed).files[1].bytes, as: UTF8.self).split(separator: "\"nic").dropFirst()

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
